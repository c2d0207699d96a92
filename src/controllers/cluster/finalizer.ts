/** Adds and removes the finalizer of a ManagedCluster, and carries out the cleanup that must precede its deletion. */

import { Finalizer } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import { plural } from '../../base/plural.ts'
import type { ManagedClusterObserved } from '../../core/nodes/model.ts'
import {
  cleanUpNodes,
  cleanUpObstacle,
  isDestroyed,
  needsFinalizer,
  type Obstacle,
  stuck,
} from '../../core/nodes/neighbours/unregistration.ts'
import { momentOf } from '../../core/nodes/state/run-facts.ts'
import { note } from '../../core/nodes/state/step.ts'
import { isKubeError } from '../../kube/errors.ts'
import { addFinalizer, hasFinalizer, removeFinalizer } from '../../kube/finalizers.ts'
import { isProviderError } from '../../providers/provider.ts'
import type { ControllerDeps } from '../deps.ts'
import { recordEvent } from '../note-publisher.ts'
import { getOutboxMap, parseOutbox } from '../notifications/outbox-store.ts'
import { hooksOf, removeHooks } from './hooks.ts'
import { marksOf } from './node-mark.ts'
import type { ObservedCluster } from './observe-cluster.ts'
import { changeOf, patchNode } from './write-node.ts'

/**
 * How long after the last operation's end a deletion waits for unsent notifications. They are stored in a ConfigMap
 * that is deleted with the cluster.
 */
const NOTIFY_MS = 30_000

export async function holdCluster(
  { client, caches }: ControllerDeps,
  cluster: ManagedCluster,
): Promise<ManagedCluster> {
  const held = await addFinalizer(client, MANAGED_CLUSTERS, cluster, Finalizer.managedCluster)
  if (held !== cluster) caches.clusters.record(held)
  return held
}

/**
 * Adds or removes the finalizer as needed, and runs the cleanup of a cluster that is being deleted. Returns `changed`
 * if it wrote the finalizer, the obstacle if the deletion has to wait, and otherwise undefined.
 */
export async function reconcileFinalizer(
  deps: ControllerDeps,
  observed: ManagedClusterObserved,
  seen: ObservedCluster,
): Promise<'changed' | Obstacle | undefined> {
  const { cluster } = observed
  const isHeld = hasFinalizer(cluster, Finalizer.managedCluster)
  if (cluster.metadata.deletionTimestamp !== undefined) return isHeld ? await finalize(deps, observed, seen) : undefined
  const footprint = seen.link?.provider.footprint?.(seen.target) ?? hooksOf(cluster, seen)
  const needed = needsFinalizer(observed, footprint !== undefined) ?? isHeld
  if (needed === isHeld) return undefined
  await (needed ? holdCluster(deps, cluster) : releaseCluster(deps, cluster))
  return 'changed'
}

const releaseCluster = ({ client }: ControllerDeps, cluster: ManagedCluster): Promise<void> =>
  removeFinalizer(client, MANAGED_CLUSTERS, cluster, Finalizer.managedCluster)

async function finalize(
  deps: ControllerDeps,
  observed: ManagedClusterObserved,
  seen: ObservedCluster,
): Promise<'changed' | Obstacle> {
  const obstacle = isDestroyed(observed)
    ? undefined
    : (cleanUpObstacle(observed) ?? (await cleanUp(deps, observed, seen)))
  if (obstacle !== undefined && deps.clock.now() < (obstacle.giveUpAt ?? Number.POSITIVE_INFINITY)) return obstacle
  const hooked = await removeHooks(observed.cluster, seen)
  if (hooked !== undefined) return hooked
  if (obstacle !== undefined) reportLeftovers(deps, observed.cluster, seen)
  await releaseCluster(deps, observed.cluster)
  return 'changed'
}

async function cleanUp(
  deps: ControllerDeps,
  observed: ManagedClusterObserved,
  { session, link, target }: ObservedCluster,
): Promise<Obstacle | undefined> {
  const { cluster } = observed
  const writes = cleanUpNodes(observed)
  try {
    if (session !== undefined && writes.length > 0) {
      for (const write of writes) await patchNode(session, write, changeOf(marksOf(cluster), write, deps.clock.now()))
      return { message: `releasing ${plural(writes.length, 'node')}` }
    }
    await link?.provider.footprint?.(target)?.remove()
  } catch (error) {
    if (isKubeError(error, 'Conflict') || !(isKubeError(error) || isProviderError(error))) throw error
    return stuck(observed, `the cleanup failed: ${error.message}`)
  }
  return (await hasUnsentNotifications(deps, cluster)) ? { message: 'notifications are being sent' } : undefined
}

async function hasUnsentNotifications(
  { client, clock }: ControllerDeps,
  { metadata, spec, status }: ManagedCluster,
): Promise<boolean> {
  const last = status?.lastOperation
  if (!spec.notifications?.length || clock.now() >= momentOf(last?.finishedAt, 0) + NOTIFY_MS) return false
  const outbox = parseOutbox(await getOutboxMap(client, { ...metadata, namespace: metadata.namespace ?? '' }))
  return !outbox?.seen.some(({ uid, ended }) => uid === last?.uid && ended) || outbox.pending.length > 0
}

function reportLeftovers(
  { recorder, log }: ControllerDeps,
  cluster: ManagedCluster,
  { link, target }: ObservedCluster,
): void {
  const footprint = link?.provider.footprint?.(target)?.description
  const message = `deleted without cleaning up: check its nodes for cordons, taints and labels of Kobe${footprint === undefined ? '' : `, and delete ${footprint}`}`
  recordEvent(recorder, cluster, note(NodeReason.Unregistering, message, 'Warning'))
  log.warn({ ManagedCluster: cluster.metadata.name }, message)
}
