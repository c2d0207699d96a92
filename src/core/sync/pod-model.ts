/** The parts of a pod that the syncer translates, and that the rest of Kobe only passes on. */
import type { Container, Pod, PodSpec, Volume } from '../../api/builtin/pod.ts'

interface Named {
  readonly name?: string
}

export interface FieldSource {
  readonly fieldRef?: { readonly fieldPath: string }
}

export interface EnvVar {
  readonly name: string
  readonly value?: string
  readonly valueFrom?: FieldSource & { readonly configMapKeyRef?: Named; readonly secretKeyRef?: Named }
}

export interface FullContainer extends Container {
  readonly env?: readonly EnvVar[]
  readonly envFrom?: readonly { readonly prefix?: string; readonly configMapRef?: Named; readonly secretRef?: Named }[]
}

export interface TokenSource {
  readonly audience?: string
  readonly expirationSeconds?: number
  readonly path: string
}

/** A volume, or one source of a projected volume. */
export interface FileSource {
  readonly configMap?: Named
  readonly secret?: Named & { readonly secretName?: string }
  readonly downwardAPI?: { readonly items?: readonly FieldSource[] }
  readonly serviceAccountToken?: TokenSource
}

export interface FullVolume extends Volume, FileSource {
  readonly projected?: { readonly sources?: readonly FileSource[] }
  readonly image?: object
}

export interface FullSpec extends PodSpec {
  readonly containers: readonly FullContainer[]
  readonly initContainers?: readonly FullContainer[]
  readonly ephemeralContainers?: readonly FullContainer[]
  readonly volumes?: readonly FullVolume[]
  readonly imagePullSecrets?: readonly Named[]
  readonly serviceAccountName?: string
  readonly enableServiceLinks?: boolean
  readonly runtimeClassName?: string
  readonly activeDeadlineSeconds?: number
  readonly readinessGates?: readonly { readonly conditionType: string }[]
  readonly hostAliases?: readonly object[]
  readonly dnsPolicy?: string
  readonly dnsConfig?: {
    readonly nameservers?: readonly string[]
    readonly searches?: readonly string[]
    readonly options?: readonly { readonly name?: string; readonly value?: string }[]
  }
}

export const specOf = (pod: Pod): FullSpec => pod.spec as FullSpec

export const fileSourcesOf = ({ volumes = [] }: FullSpec): FileSource[] =>
  volumes.flatMap((volume): readonly FileSource[] => volume.projected?.sources ?? [volume])

/** The names of what a pod refers to in its namespace, whether or not it is optional or exists. */
export function referencesOf(pod: Pod): Record<'configMaps' | 'secrets' | 'claims', string[]> {
  const spec = specOf(pod)
  const containers = [...spec.containers, ...(spec.initContainers ?? []), ...(spec.ephemeralContainers ?? [])]
  const values = containers.flatMap(({ env = [] }) => env.map(({ valueFrom }) => valueFrom))
  const whole = containers.flatMap(({ envFrom = [] }) => envFrom)
  const files = fileSourcesOf(spec)
  return {
    configMaps: distinct([
      ...values.map((from) => from?.configMapKeyRef?.name),
      ...whole.map(({ configMapRef }) => configMapRef?.name),
      ...files.map(({ configMap }) => configMap?.name),
    ]),
    secrets: distinct([
      ...values.map((from) => from?.secretKeyRef?.name),
      ...whole.map(({ secretRef }) => secretRef?.name),
      ...files.map(({ secret }) => secret?.secretName ?? secret?.name),
      ...(spec.imagePullSecrets ?? []).map(({ name }) => name),
    ]),
    claims: distinct((spec.volumes ?? []).map((volume) => claimNameOf(pod, volume))),
  }
}

export const claimNameOf = (pod: Pod, volume: Volume): string | undefined =>
  volume.ephemeral === undefined ? volume.persistentVolumeClaim?.claimName : `${pod.metadata.name}-${volume.name}`

const distinct = (names: readonly (string | undefined)[]): string[] => [
  ...new Set(names.filter((name): name is string => Boolean(name))),
]
