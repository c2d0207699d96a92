/** Defines the input from which a k3s member's objects are rendered, and helpers that read it. */
import { K3S_DEFAULTS } from '../../../api/v1alpha1/backend-k3s.ts'
import type { Backend, Resources } from '../../../api/v1alpha1/cluster-pool.ts'
import { usesClaim } from '../../parts/render/claim.ts'
import type { PodInput, RenderTarget } from '../../parts/render/manifest.ts'

export interface K3sInput extends PodInput {
  readonly backend: Backend
  readonly resources?: Resources | undefined
  readonly leased?: boolean
  /** The connection URL of the member's database. Only its host, its port and whether it has a CA affect the rendered objects. */
  readonly datastoreEndpoint?: string | undefined
}

export const K3S_ROLES = { server: 'server', agent: 'agent' } as const
export type K3sRole = keyof typeof K3S_ROLES

export const API_PORT = 6443

export const settingsOf = ({ backend }: K3sInput) => ({ ...K3S_DEFAULTS, ...backend.k3s })

export function networkOf(input: K3sInput): { serviceCidr: string; clusterCidr: string } {
  const { serviceCidr, clusterCidr } = settingsOf(input)
  return { serviceCidr, clusterCidr }
}

export const serverHost = ({ name, namespace }: RenderTarget): string => `${name}-server.${namespace}.svc`

export const serverFqdn = (input: K3sInput): string =>
  `${serverHost(input)}.${input.cluster.clusterDomain ?? 'cluster.local'}`

export const usesDatastore = ({ backend }: K3sInput): boolean => backend.datastore !== undefined

/**
 * Reports whether the cluster's data is lost with its server pod, because it has neither an external datastore nor a
 * PersistentVolumeClaim.
 */
export const isEphemeral = (input: K3sInput): boolean => !usesDatastore(input) && !usesClaim(input)

export const hasRegistries = ({ backend }: K3sInput): boolean => (backend.k3s?.registries?.length ?? 0) > 0

/** Returns the `mirrors` section of k3s's `registries.yaml`. */
export const mirrorsOf = ({ cluster }: K3sInput): Record<string, { endpoint: readonly string[] }> =>
  Object.fromEntries(
    Object.entries(cluster.registryMirrors ?? {}).map(([registry, endpoint]) => [registry, { endpoint }]),
  )

/** Reports whether the image is `rancher/k3s` or a mirror of it, whose tags name k3s releases. Other images may be tagged in any way. */
export const isUpstreamImage = ({ backend }: Pick<K3sInput, 'backend'>): boolean =>
  /(^|\/)rancher\/k3s$/.test(backend.k3s?.image ?? K3S_DEFAULTS.image)

export const hasMirrors = ({ cluster }: K3sInput): boolean => Object.keys(cluster.registryMirrors ?? {}).length > 0

/**
 * Matches the server argument `--kubelet-arg=cgroups-per-qos=false`. The value may be a separate argument and may start
 * with dashes, and Go accepts several spellings of false.
 */
const NO_POD_CGROUPS = /(^| )--?kubelet-arg[= ](--)?cgroups-per-qos=(false|f|0)( |$)/i

/**
 * Reports whether the pool's `serverArgs` turn off the kubelet's `cgroups-per-qos`. The guest's pods would then have no
 * parent cgroup, and on cgroup v2 they would run outside the member's resource limits.
 */
export const disablesPodCgroups = ({ cluster }: Pick<K3sInput, 'cluster'>): boolean =>
  NO_POD_CGROUPS.test(cluster.serverArgs.join(' '))
