/** Creates and removes the objects that Velero needs inside a member. The bucket's keys are never put into a member. */
import { DEPLOYMENTS } from '../../../api/builtin/apps.ts'
import { CONFIG_MAPS, SECRETS, SERVICE_ACCOUNTS, SERVICES } from '../../../api/builtin/core.ts'
import { CUSTOM_RESOURCE_DEFINITIONS } from '../../../api/builtin/extensions.ts'
import { CLUSTER_ROLE_BINDINGS } from '../../../api/builtin/rbac.ts'
import { apiVersionOf, type DraftObject, type ResourceType } from '../../../api/resource.ts'
import type { KubeClient, ObjectRef } from '../../../kube/client/client.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import { getIfPresent, ignoreNotFound } from '../../../kube/get-if-present.ts'
import { requestToken } from '../../../kube/request-token.ts'
import { BACKUPS, RESTORES, SnapshotError } from './model.ts'
import { GUEST_NAMESPACE, HELPER, HELPER_LABELS, UNBIND_CLAIMS } from './requests.ts'

export const inGuest = (name: string): Required<ObjectRef> => ({ namespace: GUEST_NAMESPACE, name })

export const helperMetadata = (name: string): DraftObject['metadata'] => ({ ...inGuest(name), labels: HELPER_LABELS })

export async function apply<T extends DraftObject>(guest: KubeClient, type: ResourceType, object: T): Promise<void> {
  const body = { ...object, apiVersion: apiVersionOf(type), kind: type.kind }
  await guest.patch(type, refOf(object), { type: 'apply', body }, { force: true })
}

/**
 * Objects that contain a cluster's own CA or addresses, and must stay out of a backup. They are listed by name, because
 * no label identifies them.
 */
export const OWN_OBJECTS = [
  [CONFIG_MAPS, inGuest('extension-apiserver-authentication')],
  [CONFIG_MAPS, inGuest('kube-apiserver-legacy-service-account-token-tracking')],
  [CONFIG_MAPS, inGuest('cluster-dns')],
  [SERVICES, inGuest('kube-dns')],
  [SERVICES, { namespace: 'default', name: 'kubernetes' }],
] as const

/**
 * Prepares the golden member, from which a snapshot is saved. Objects that contain this member's own CA or addresses
 * get a label that makes Velero leave them out of the backup.
 * @throws SnapshotError if the member already has Velero's CRDs.
 */
export async function prepareGolden(guest: KubeClient): Promise<void> {
  if (await getIfPresent(guest, CUSTOM_RESOURCE_DEFINITIONS, { name: `${BACKUPS.plural}.${BACKUPS.group}` }))
    throw new SnapshotError(
      "its addons or bootstraps install Velero's CRDs, which Kobe needs for itself. Install them with the last bootstrap, and set its everyMember",
    )
  const { items } = await guest.list(CONFIG_MAPS, { fieldSelector: 'metadata.name=kube-root-ca.crt' })
  const body = { metadata: { labels: { 'velero.io/exclude-from-backup': 'true' } } }
  for (const [type, ref] of [...OWN_OBJECTS, ...items.map((item) => [CONFIG_MAPS, refOf(item)] as const)])
    await ignoreNotFound(guest.patch(type as ResourceType, ref, { type: 'merge', body }))
}

/**
 * Creates a cluster-admin ServiceAccount in the member, and returns its token for Velero's pod. The token is valid for
 * `seconds`, or until `removeHelper` deletes the account.
 */
export async function installHelper(guest: KubeClient, seconds: number): Promise<string> {
  await apply(guest, SERVICE_ACCOUNTS, { metadata: helperMetadata(HELPER) })
  await apply(guest, CLUSTER_ROLE_BINDINGS, {
    metadata: { name: HELPER, labels: HELPER_LABELS },
    roleRef: { apiGroup: CLUSTER_ROLE_BINDINGS.group, kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: SERVICE_ACCOUNTS.kind, ...inGuest(HELPER) }],
  })
  return await requestToken(guest, inGuest(HELPER), { expirationSeconds: seconds })
}

export async function prepareRestore(guest: KubeClient, image: string): Promise<void> {
  await apply(guest, CONFIG_MAPS, { metadata: helperMetadata(HELPER), data: { 'rules.yaml': UNBIND_CLAIMS } })
  // Velero restores nothing unless it finds its own Deployment, so this creates a placeholder. It is paused, so it gets no ReplicaSet.
  const template = { metadata: { labels: HELPER_LABELS }, spec: { containers: [{ name: 'velero', image }] } }
  const spec = { replicas: 0, paused: true, selector: { matchLabels: HELPER_LABELS }, template }
  await apply(guest, DEPLOYMENTS, { metadata: helperMetadata('velero'), spec })
}

const HELPER_OBJECTS: readonly (readonly [ResourceType, ObjectRef])[] = [
  [CLUSTER_ROLE_BINDINGS, { name: HELPER }],
  [SERVICE_ACCOUNTS, inGuest(HELPER)],
  [CONFIG_MAPS, inGuest(HELPER)],
  [DEPLOYMENTS, inGuest('velero')],
  // Velero itself creates this Secret at every start.
  [SECRETS, inGuest('velero-repo-credentials')],
]

/**
 * Removes Velero's CRDs and helper objects from the member, and returns true once the CRDs are gone. Call it only after
 * Velero's pod has stopped.
 */
export async function removeHelper(guest: KubeClient, restore: string): Promise<boolean> {
  await ignoreNotFound(
    guest.patch(RESTORES, inGuest(restore), { type: 'merge', body: { metadata: { finalizers: [] } } }),
  )
  for (const [type, ref] of HELPER_OBJECTS) await ignoreNotFound(guest.delete(type, ref))
  const labelSelector = `component=${HELPER_LABELS.component}`
  const { items } = await guest.list(CUSTOM_RESOURCE_DEFINITIONS, { labelSelector })
  const due = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
  for (const crd of due) await ignoreNotFound(guest.delete(CUSTOM_RESOURCE_DEFINITIONS, refOf(crd)))
  return items.length === 0
}
