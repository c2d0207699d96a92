/**
 * Manages the parts of a vkobe member that lie outside the namespace of its own pod, and so cannot have an owner
 * reference to the member:
 * - the guest namespace, in which the guest's pods run on the host
 * - the syncer's ClusterRoleBindings, which are named after the guest namespace
 * - the volumes of the guest's claims
 */

import { CONFIG_MAPS, NAMESPACES } from '../../api/builtin/core.ts'
import { HTTP_ROUTES } from '../../api/builtin/gateway.ts'
import { INGRESSES } from '../../api/builtin/networking.ts'
import { CLUSTER_ROLE_BINDINGS } from '../../api/builtin/rbac.ts'
import { PERSISTENT_VOLUMES, type PersistentVolume } from '../../api/builtin/storage.ts'
import { type KubeObject, ownerReference } from '../../api/resource.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { isKubeError } from '../../kube/errors.ts'
import { createIfMissing, getIfPresent } from '../../kube/get-if-present.ts'
import type { MemberProblem, MemberTarget } from '../backend.ts'
import { failed, held } from '../parts/pods/causes.ts'
import { instanceUidOf } from '../parts/pods/host-namespace.ts'
import { typeOf } from '../parts/pods/kinds.ts'
import { type HostMember, MemberProblemError, recorded } from '../parts/pods/member.ts'
import { describeNamespace, describeVolume } from '../parts/pods/teardown.ts'
import type { Manifest } from '../parts/render/manifest.ts'
import { metricsBindingOf } from './render/features.ts'
import { guestNamespaceOf, settingsOf, type VkobeInput } from './render/input.ts'
import { guestIsolation } from './render/isolation.ts'
import { guestAccess } from './render/manifests.ts'

/**
 * How long after the guest namespace's creation a Forbidden error is treated as temporary. The host's authorizer learns
 * of a new RoleBinding only a moment after it is stored.
 */
const BINDING_DELAY_MS = 30_000
/**
 * The grace period for deleting the guest's pods. Their own grace periods could delay the deletion of the namespace for
 * any length of time.
 */
const GRACE_SECONDS = 2

export async function createGuestNamespace({ host, clock }: HostMember, input: VkobeInput): Promise<void> {
  const [manifest, ...bindings] = guestAccess(input)
  await createIfMissing(host.client, typeOf(manifest), manifest)
  const { metadata } = await host.client.get(NAMESPACES, { name: input.guestNamespace })
  const ownerReferences = [ownerReference(NAMESPACES, metadata)]
  for (const binding of bindings) {
    await createIfMissing(host.client, typeOf(binding), {
      ...binding,
      metadata: { ...binding.metadata, ownerReferences },
    }).catch((error: unknown) => {
      throw explainBinding(binding, error)
    })
  }
  try {
    for (const limit of guestIsolation(input)) await createIfMissing(host.client, typeOf(limit), limit)
  } catch (error) {
    const isNew = clock.now() - Date.parse(metadata.creationTimestamp ?? '') < BINDING_DELAY_MS
    if (!isNew || !isKubeError(error, 'Forbidden')) throw error
    throw new MemberProblemError({ state: 'Provisioning', message: `waiting for rights in namespace ${metadata.name}` })
  }
}

function explainBinding({ metadata: { name } }: Manifest, error: unknown): unknown {
  const feature = /-(ingress|gateway|metrics)$/.exec(name)?.[1]
  if (feature === undefined || !isKubeError(error, 'Forbidden', 'NotFound')) return error
  const field = feature === 'metrics' ? 'metricsApi' : feature
  const setting = feature === 'gateway' ? 'ingress.gateway' : field
  const fix = `Set the chart's value vkobe.${field} to true, or apply deploy/rbac/vkobe-${feature}.yaml`
  const message = `the operator lacks the rights for spec.backend.vkobe.${setting}. ${fix}. The host says: ${error.message}`
  return new MemberProblemError(held(Reason.HostRefused, message))
}

/**
 * Deletes the member's Ingresses or HTTPRoutes right away, so that its URL stops working. The guest namespace is
 * deleted only after the member's pod, which may be stuck on a lost node.
 */
export async function removeIngresses(client: KubeClient, target: MemberTarget): Promise<void> {
  const { ingress } = settingsOf(target)
  if (ingress === undefined) return
  const { group, version, plural } = ingress.gateway ? HTTP_ROUTES : INGRESSES
  await removeAll(client, `/apis/${group}/${version}/namespaces/${guestNamespaceOf(target)}/${plural}`)
}

/**
 * Deletes a collection in the guest namespace. Forbidden is ignored: if the operator's RoleBinding there is gone, the
 * objects are deleted with the namespace.
 */
async function removeAll(client: KubeClient, path: string): Promise<void> {
  await client.raw('DELETE', path).catch((error: unknown) => {
    if (!isKubeError(error, 'Forbidden')) throw error
  })
}

export async function guestNamespaceLoss(member: HostMember): Promise<MemberProblem | undefined> {
  const [entry] = recorded(member, NAMESPACES.kind)
  if (entry === undefined) return undefined
  const found = await getIfPresent(member.host.client, NAMESPACES, { name: entry.name })
  if (found?.metadata.uid === entry.uid && found.metadata.deletionTimestamp === undefined) return undefined
  return failed(
    Reason.DataLost,
    `namespace ${entry.name} was deleted from the host, and the guest's pods and claims with it`,
  )
}

async function findScope({ host, target }: HostMember): Promise<KubeObject[]> {
  const name = guestNamespaceOf(target)
  const bindings = settingsOf(target).metricsApi ? [name, metricsBindingOf(name)] : [name]
  const found = await Promise.all([
    getIfPresent(host.client, NAMESPACES, { name }),
    ...bindings.map((binding) => getIfPresent(host.client, CLUSTER_ROLE_BINDINGS, { name: binding })),
  ])
  return found.filter((object) => object !== undefined)
}

async function findVolumes({ host, target }: HostMember): Promise<PersistentVolume[]> {
  const { items } = await host.client.list(PERSISTENT_VOLUMES)
  return items.filter(({ spec }) => spec.claimRef?.namespace === guestNamespaceOf(target))
}

/**
 * Returns the member's guest namespace, ClusterRoleBindings and volumes. The guest's pods and claims are not listed,
 * because Kubernetes removes a namespace only after everything in it.
 */
export const findGuestObjects = async (member: HostMember): Promise<KubeObject[]> => [
  ...(await findScope(member)),
  ...(await findVolumes(member)),
]

/**
 * Deletes the guest namespace and the ClusterRoleBindings, and describes what remains. A volume with the reclaim policy
 * Retain is meant to stay, and is not listed.
 */
export async function removeGuestNamespace(member: HostMember): Promise<string[]> {
  const scope = await findScope(member)
  for (const object of scope) await remove(member.host.client, object)
  if (scope.length > 0) return scope.map(describeNamespace)
  return (await findVolumes(member))
    .filter(({ spec }) => spec.persistentVolumeReclaimPolicy === 'Delete')
    .map(describeVolume)
}

async function remove(client: KubeClient, object: KubeObject): Promise<void> {
  const { name, uid, deletionTimestamp } = object.metadata
  if (deletionTimestamp !== undefined) return
  if (object.kind === NAMESPACES.kind)
    await removeAll(client, `/api/v1/namespaces/${name}/pods?gracePeriodSeconds=${GRACE_SECONDS}`)
  await deleteExact(client, typeOf(object), refOf(object), uid)
}

/**
 * Deletes the guest namespaces of members that were removed without running their finalizer. A namespace is orphaned if
 * its member's anchor ConfigMap is missing, because the anchor is created before the namespace and deleted after it.
 */
export async function sweepGuestNamespaces(client: KubeClient, namespace: string): Promise<void> {
  const guests = await client.list(NAMESPACES, { labelSelector: `${Label.memberNamespace}=${namespace}` })
  if (guests.items.length === 0) return
  const anchors = await client.list(CONFIG_MAPS, { namespace, labelSelector: Label.instanceUid })
  const living = new Set(anchors.items.map(instanceUidOf))
  for (const guest of guests.items) if (!living.has(instanceUidOf(guest))) await remove(client, guest)
}
