/** Creates and deletes the ConfigMaps that freeze a cluster. While a cluster is frozen, no further node is taken down. */

import { type Static, Type } from '@sinclair/typebox'
import { CONFIG_MAPS } from '../../api/builtin/core.ts'
import { choice, object, optional, text } from '../../api/field.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { Principal } from '../../core/access/principal.ts'
import {
  freezeObjects,
  freezesFor,
  ownFreezes,
  renderFreeze,
  requestedFreezeName,
} from '../../core/nodes/state/freeze.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { applyTrigger, listTriggers } from '../../kube/triggers.ts'
import { ClusterView } from '../clusters/cluster-schema.ts'
import { clusterView } from '../clusters/cluster-view.ts'
import { ApiError } from '../errors.ts'
import { array } from '../server/schema.ts'
import { FreezeView } from './rotation-view.ts'

export const UnfreezeQuery = Type.Object({
  all: optional(
    choice(['true', 'false'], 'Also lift the freezes of other requesters, and those that were created as ConfigMaps.'),
  ),
  shown: optional(
    text(
      'The freezes that you have seen, as `NAME@SINCE` with commas between them. If the request would lift another one, it is refused.',
    ),
  ),
})
export type UnfreezeQuery = Static<typeof UnfreezeQuery>

export const UnfrozenView = object('The cluster, with the freezes that still hold.', {
  ...ClusterView.properties,
  lifted: optional(array('The freezes that were lifted.', FreezeView)),
})

export async function freeze(
  client: KubeClient,
  cluster: ManagedCluster,
  caller: Principal,
  reason = `requested by ${caller.identity}`,
): Promise<ClusterView> {
  const requestedBy = caller.identity
  const name = requestedFreezeName(cluster, await listTriggers(client, cluster), requestedBy)
  await applyTrigger(client, renderFreeze(cluster, { name, reason, requestedBy }))
  return await viewWithFreezes(client, cluster, caller)
}

/**
 * Lifts the caller's own freeze and the one that Kobe set after a failure, or every freeze with `all`. It refuses while
 * `spec.policy.freeze` is set, because that field belongs to the owner of the manifest, and GitOps would put it back.
 */
export async function unfreeze(
  client: KubeClient,
  cluster: ManagedCluster,
  caller: Principal,
  { all, shown }: UnfreezeQuery,
): Promise<Static<typeof UnfrozenView>> {
  const { freeze: byPolicy } = cluster.spec.policy
  if (byPolicy !== undefined) {
    const detail = `spec.policy.freeze is set (${byPolicy.reason}): remove it from the ManagedCluster first`
    throw new ApiError('frozen_by_policy', { detail, field: 'name' })
  }
  const triggers = await listTriggers(client, cluster)
  const objects = all === 'true' ? freezeObjects(cluster, triggers) : ownFreezes(cluster, triggers, caller.identity)
  const lifted = freezesFor(cluster, objects)
  const unseen = lifted.filter(({ name, since }) => shown?.split(',').includes(`${name}@${since}`) === false)
  if (unseen.length > 0) {
    const detail = `No freeze was lifted, because you have not seen this one: ${unseen[0]?.reason}. To lift it too, unfreeze the cluster again`
    throw new ApiError('freezes_changed', { detail, field: 'shown' })
  }
  for (const object of objects) await deleteExact(client, CONFIG_MAPS, refOf(object), object.metadata.uid)
  return { ...(await viewWithFreezes(client, cluster, caller)), lifted }
}

/**
 * Returns the cluster's view with the freezes read from their ConfigMaps. The cluster's status shows a change only a
 * moment later, and only while an operator is the leader.
 */
async function viewWithFreezes(client: KubeClient, cluster: ManagedCluster, viewer: Principal): Promise<ClusterView> {
  const freezes = freezesFor(cluster, await listTriggers(client, cluster))
  return clusterView({ ...cluster, status: { ...cluster.status, freezes } }, viewer)
}
