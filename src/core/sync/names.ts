/** How an object of the guest is named and marked on the host, where all guest namespaces share one namespace. */
import type { DraftObject, ObjectMeta, OwnerReference } from '../../api/resource.ts'
import { sha256Hex } from '../../base/sha256.ts'

const PREFIX = 'vkobe.kobe.kunobi.ninja'

/** Label of all that the syncer creates, on either side. It changes and deletes nothing without it. */
export const SYNCED_LABEL = `${PREFIX}/synced`
/** Label of a host object: the namespace of its guest object. */
export const NAMESPACE_LABEL = `${PREFIX}/namespace`
/** Annotations of a host object: the name and the UID of its guest object. */
const NAME_ANNOTATION = `${PREFIX}/name`
const UID_ANNOTATION = `${PREFIX}/uid`

export const syncerKey = (name: string): string => `${PREFIX}/${name}`

/** The readiness gate of a host pod. */
export const HOST_GATE = syncerKey('guest-gates')
/** Annotation of the guest's `kube-system`: why the syncer cannot use the host's API or DNS. The operator reads it. */
export const HOST_PROBLEM = syncerKey('host-problem')

/** Where host objects go, and what owns them. */
export interface HostPlace {
  readonly namespace: string
  readonly owner: OwnerReference
}

export interface GuestRef {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

/** Returns a DNS label of at most 63 characters that begins like `readable` and is unique for `identity`. */
export function hashedName(readable: string, identity: string): string {
  const plain = readable.toLowerCase().replaceAll(/[^a-z0-9]/g, '-')
  const start = (/^[a-z]/.test(plain) ? plain : `x${plain}`).slice(0, 50).replace(/-+$/, '')
  return `${start}-${sha256Hex(identity).slice(0, 12)}`
}

/** The name has no UID in it, so that a pod that is created again waits for its predecessor and never runs beside it. */
export const hostName = (namespace: string, name: string): string => hashedName(name, `${namespace}/${name}`)

export const hostNameOf = ({ metadata: { namespace = '', name = '' } }: DraftObject): string =>
  hostName(namespace, name)

/** The metadata of a guest object's host host copy. Labels and annotations of the guest are not part of it. */
export function hostMetadata(guest: DraftObject, place: HostPlace): ObjectMeta & { name: string } {
  const { namespace = '', name = '', uid = '' } = guest.metadata
  return {
    name: hostName(namespace, name),
    namespace: place.namespace,
    labels: { [SYNCED_LABEL]: 'true', [NAMESPACE_LABEL]: namespace },
    annotations: { [NAME_ANNOTATION]: name, [UID_ANNOTATION]: uid },
    ownerReferences: [place.owner],
  }
}

export const isSynced = ({ metadata }: DraftObject): boolean => metadata.labels?.[SYNCED_LABEL] === 'true'

/** The guest object that a host object stands for. Undefined if the syncer did not create it. */
export function guestOf(host: DraftObject): GuestRef | undefined {
  const { labels = {}, annotations = {} } = host.metadata
  const namespace = labels[NAMESPACE_LABEL]
  const name = annotations[NAME_ANNOTATION]
  if (!isSynced(host) || namespace === undefined || name === undefined) return undefined
  return { namespace, name, uid: annotations[UID_ANNOTATION] ?? '' }
}
