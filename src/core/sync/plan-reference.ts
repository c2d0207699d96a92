/** A ConfigMap or Secret has a host copy on the host while a pod refers to it. */
import { type ConfigMap, SECRETS, type Secret } from '../../api/builtin/core.ts'
import type { ResourceType } from '../../api/resource.ts'
import { guestOf, type HostPlace, hostMetadata, syncerKey } from './names.ts'
import { type Action, type Pair, removeFromHost } from './plan.ts'

export type Reference = ConfigMap & Secret

/** The version of the guest's object that the host copy holds. */
const VERSION = syncerKey('version')

/** The kubelet needs these types. Others become Opaque: the host would fill a token Secret with a token of its own. */
const PULL_SECRETS = ['kubernetes.io/dockerconfigjson', 'kubernetes.io/dockercfg']

/** Pass no guest object if no pod refers to it. */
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
  // The type of a Secret cannot be changed.
  if (type === SECRETS && host.type !== secretType) return [...removeFromHost(type, host), create]
  return [{ kind: 'Patch', side: 'host', type, object: host, metadata: { annotations }, fields }]
}
