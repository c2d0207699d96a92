/** Names and labels the host copies of a guest's objects. On the host, all guest namespaces share one namespace. */
import type { DraftObject, ObjectMeta, OwnerReference } from '../../api/resource.ts'
import { sha256Hex } from '../../base/sha256.ts'

const PREFIX = 'vkobe.kobe.kunobi.ninja'

/** The label by which the syncer recognizes its own objects: the host copies, and guest objects such as mirrored nodes. */
export const SYNCED_LABEL = `${PREFIX}/synced`
/** The label of a host object that names the namespace of its guest object. */
export const NAMESPACE_LABEL = `${PREFIX}/namespace`
/** The annotations of a host object that record the name and the UID of its guest object. */
const NAME_ANNOTATION = `${PREFIX}/name`
const UID_ANNOTATION = `${PREFIX}/uid`

export const syncerKey = (name: string): string => `${PREFIX}/${name}`

/** The one readiness gate of a host pod, which represents all readiness gates of the guest's pod. */
export const HOST_GATE = syncerKey('guest-gates')
/** An annotation on the guest's `kube-system` namespace that tells the operator why the syncer cannot use the host's API or DNS. */
export const HOST_PROBLEM = syncerKey('host-problem')

/** The host namespace in which a guest's objects are created, and the owner reference that they get. */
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

/**
 * Returns the name of a guest object's host copy. The name does not depend on the UID, so that a recreated pod has to
 * wait for its predecessor and never runs beside it.
 */
export const hostName = (namespace: string, name: string): string => hashedName(name, `${namespace}/${name}`)

export const hostNameOf = ({ metadata: { namespace = '', name = '' } }: DraftObject): string =>
  hostName(namespace, name)

/** Returns the metadata of a guest object's host copy. It includes none of the guest object's own labels and annotations. */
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

/** Returns the guest object that a host object is a copy of, or undefined if the syncer did not create it. */
export function guestOf(host: DraftObject): GuestRef | undefined {
  const { labels = {}, annotations = {} } = host.metadata
  const namespace = labels[NAMESPACE_LABEL]
  const name = annotations[NAME_ANNOTATION]
  if (!isSynced(host) || namespace === undefined || name === undefined) return undefined
  return { namespace, name, uid: annotations[UID_ANNOTATION] ?? '' }
}
