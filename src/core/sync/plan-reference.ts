/** Copies a guest's ConfigMap or Secret to the host for as long as a pod refers to it. */
import { type ConfigMap, SECRETS, type Secret } from '../../api/builtin/core.ts'
import type { ResourceType } from '../../api/resource.ts'
import { guestOf, type HostPlace, hostMetadata, syncerKey } from './names.ts'
import { type Action, type Pair, removeFromHost } from './plan.ts'

export type Reference = ConfigMap & Secret

/** The annotation of a host copy that records the UID and resourceVersion of the guest's object when it was copied. */
const VERSION = syncerKey('version')

/**
 * The Secret types that a host copy keeps, because the kubelet needs them to pull images. All others become Opaque.
 * Otherwise the host would fill a service account token Secret with a token of its own.
 */
const PULL_SECRETS = ['kubernetes.io/dockerconfigjson', 'kubernetes.io/dockercfg']

/**
 * Returns the actions that create, update or delete the host copy. If no pod refers to the object, pass no `guest`, and
 * the copy is deleted.
 */
export function planReference(type: ResourceType, { guest, host }: Pair<Reference>, place: HostPlace): Action[] {
  if (guest === undefined) return removeFromHost(type, host)
  const version = `${guest.metadata.uid}/${guest.metadata.resourceVersion}`
  if (host !== undefined && (guestOf(host) === undefined || host.metadata.annotations?.[VERSION] === version)) return []
  const own = hostMetadata(guest, place)
  const annotations = { ...host?.metadata.annotations, ...own.annotations, [VERSION]: version }
  const secretType = PULL_SECRETS.find((one) => one === guest.type) ?? 'Opaque'
  const fields = { data: guest.data, ...(type === SECRETS ? { type: secretType } : { binaryData: guest.binaryData }) }
  const create = {
    kind: 'Create',
    side: 'host',
    type,
    object: { metadata: { ...own, annotations }, ...fields },
  } as const
  if (host === undefined) return [create]
  // The host copy is recreated, because the type of a Secret cannot be changed.
  if (type === SECRETS && host.type !== secretType) return [...removeFromHost(type, host), create]
  return [{ kind: 'Patch', side: 'host', type, object: host, metadata: { annotations }, fields }]
}
