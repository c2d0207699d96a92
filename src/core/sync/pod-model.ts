/** Finds the ConfigMaps, Secrets and claims that a pod refers to. */

import type { VolumeProjection } from '../../api/builtin/generated/types.ts'
import type { Pod, PodSpec, Volume } from '../../api/builtin/pod.ts'

/** A volume, or one source of a projected volume. */
export type FileSource = VolumeProjection & Pick<Volume, 'secret'>

export const fileSourcesOf = ({ volumes = [] }: PodSpec): FileSource[] =>
  volumes.flatMap((volume): readonly FileSource[] => volume.projected?.sources ?? [volume])

/** Returns the names of the ConfigMaps, Secrets and claims that a pod refers to, including optional and missing ones. */
export function referencesOf(pod: Pod): Record<'configMaps' | 'secrets' | 'claims', string[]> {
  const { spec } = pod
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
