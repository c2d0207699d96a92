/** Finds the Secrets and ConfigMaps that a pod reads through its environment variables and volumes. */
import type { Container, Pod, Volume } from '../../../api/builtin/pod.ts'
import { containersOf, type Missing, type SourceKind } from './obstacle.ts'

export interface Reference {
  readonly kind: SourceKind
  readonly name: string
  readonly keys: readonly string[]
  readonly optional: boolean
}

export interface Source {
  readonly data?: Readonly<Record<string, string>>
  readonly binaryData?: Readonly<Record<string, string>>
}

/** Returns the Secret or ConfigMap of that name in the pod's namespace, or undefined if it does not exist. */
export type SourceOf = (reference: Pick<Reference, 'kind' | 'name'>) => Source | undefined

interface Selector {
  readonly name?: string
  readonly secretName?: string
  readonly key?: string
  readonly items?: readonly { readonly key: string }[]
  readonly optional?: boolean
}

function referenceTo(kind: SourceKind, selector: Selector | undefined): Reference[] {
  if (selector === undefined) return []
  const { secretName = '', name = secretName, key, items = [], optional = false } = selector
  return [{ kind, name, optional, keys: key === undefined ? items.map((item) => item.key) : [key] }]
}

export const volumeReferences = (volume: Volume): Reference[] =>
  [volume, ...(volume.projected?.sources ?? [])].flatMap(({ secret, configMap }) => [
    ...referenceTo('Secret', secret),
    ...referenceTo('ConfigMap', configMap),
  ])

export const importReferences = (from: NonNullable<Container['envFrom']>[number]): Reference[] => [
  ...referenceTo('ConfigMap', from.configMapRef),
  ...referenceTo('Secret', from.secretRef),
]

export const variableReferences = ({ valueFrom }: NonNullable<Container['env']>[number]): Reference[] => [
  ...referenceTo('ConfigMap', valueFrom?.configMapKeyRef),
  ...referenceTo('Secret', valueFrom?.secretKeyRef),
]

/** Returns the Secrets and ConfigMaps that a container's environment refers to, in the order in which the kubelet reads them. */
export const environmentReferences = ({ envFrom = [], env = [] }: Container): Reference[] => [
  ...envFrom.flatMap(importReferences),
  ...env.flatMap(variableReferences),
]

/** Returns the volumes that at least one container uses. The kubelet does not set up the others. */
export function usedVolumes(pod: Pod): Volume[] {
  const uses = containersOf(pod).flatMap(({ volumeMounts = [], volumeDevices = [] }) => [
    ...volumeMounts,
    ...volumeDevices,
  ])
  return (pod.spec.volumes ?? []).filter((volume) => uses.some(({ name }) => name === volume.name))
}

export const referencesOf = (pod: Pod): Reference[] => [
  ...usedVolumes(pod).flatMap(volumeReferences),
  ...containersOf(pod).flatMap(environmentReferences),
]

/**
 * Returns a problem if the referenced Secret or ConfigMap is missing, or one for each key that it lacks. An optional
 * reference has no problems.
 */
export function unmet(
  { kind, name, keys, optional }: Reference,
  source: Source | undefined,
  { readsBinary, noKey }: { readonly readsBinary: boolean; readonly noKey: (key: string) => string },
): { readonly message: string; readonly missing: Missing }[] {
  if (optional) return []
  if (source === undefined)
    return [{ message: `${kind.toLowerCase()} "${name}" not found`, missing: { kind, name, lacks: 'object' } }]
  const all = { ...source.data, ...source.binaryData }
  const readable = readsBinary ? all : (source.data ?? {})
  const lacks = Object.keys(all).length === 0 ? 'content' : 'key'
  return keys
    .filter((key) => !Object.hasOwn(readable, key))
    .map((key) => ({ message: noKey(key), missing: { kind, name, lacks } }))
}
