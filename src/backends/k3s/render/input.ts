/** What a k3s member is rendered from. */
import { K3S_DEFAULTS } from '../../../api/v1alpha1/backend-k3s.ts'
import type { Backend, Resources } from '../../../api/v1alpha1/cluster-pool.ts'
import { usesClaim } from '../../parts/render/claim.ts'
import type { PodInput, RenderTarget } from '../../parts/render/manifest.ts'

export interface K3sInput extends PodInput {
  readonly backend: Backend
  readonly resources?: Resources | undefined
  readonly leased?: boolean
  /** Connection URL of the member's database. Only its host, its port and whether it has a CA are rendered. */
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

/** The cluster's data lives only as long as its server pod. */
export const isEphemeral = (input: K3sInput): boolean => !usesDatastore(input) && !usesClaim(input)

export const hasRegistries = ({ backend }: K3sInput): boolean => (backend.k3s?.registries?.length ?? 0) > 0

/** The `mirrors` of `registries.yaml`. */
export const mirrorsOf = ({ cluster }: K3sInput): Record<string, { endpoint: readonly string[] }> =>
  Object.fromEntries(
    Object.entries(cluster.registryMirrors ?? {}).map(([registry, endpoint]) => [registry, { endpoint }]),
  )

/** The tags of `rancher/k3s`, and so of its mirrors, name a release of k3s. Other images may be tagged in any way. */
export const isUpstreamImage = ({ backend }: Pick<K3sInput, 'backend'>): boolean =>
  /(^|\/)rancher\/k3s$/.test(backend.k3s?.image ?? K3S_DEFAULTS.image)

export const hasMirrors = ({ cluster }: K3sInput): boolean => Object.keys(cluster.registryMirrors ?? {}).length > 0

/** The value may be an argument of its own, k3s accepts it with dashes, and Go has several spellings of false. */
const NO_POD_CGROUPS = /(^| )--?kubelet-arg[= ](--)?cgroups-per-qos=(false|f|0)( |$)/i

/** A kubelet with that argument gives pods no parent cgroup. On cgroup v2, they would run outside of the member's limits. */
export const disablesPodCgroups = ({ cluster }: Pick<K3sInput, 'cluster'>): boolean =>
  NO_POD_CGROUPS.test(cluster.serverArgs.join(' '))
