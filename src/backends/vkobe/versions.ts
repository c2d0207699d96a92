/** Which images of the control plane a pool's version stands for. */
import { VKOBE_DEFAULTS } from '../../api/v1alpha1/backend-vkobe.ts'
import type { Backend, ClusterTemplate } from '../../api/v1alpha1/cluster-pool.ts'

/** Image tags. */
export interface Release {
  readonly kubernetes: string
  readonly etcd: string
}

/** By minor version, oldest first. IMPORTANT: a changed row rolls every pool of that version. */
export const RELEASES: Readonly<Record<string, Release>> = {
  '1.31': { kubernetes: 'v1.31.14', etcd: '3.5.24-0' },
  '1.32': { kubernetes: 'v1.32.10', etcd: '3.5.24-0' },
  '1.33': { kubernetes: 'v1.33.4', etcd: '3.5.24-0' },
  '1.34': { kubernetes: 'v1.34.3', etcd: '3.6.5-0' },
  '1.35': { kubernetes: 'v1.35.0', etcd: '3.6.6-0' },
  '1.36': { kubernetes: 'v1.36.3', etcd: '3.6.8-0' },
  // Pools that name a patch release of 1.37 already run this etcd.
  '1.37': { kubernetes: 'v1.37.3', etcd: '3.6.8-0' },
}

const OLDEST_MINOR = 31

/** Stored pools may hold a `vkobe.version` that an earlier CRD set as its default, so that value counts as unset. */
export function versionOf({ vkobe }: Backend, cluster: ClusterTemplate): { path: string; version: string } {
  return vkobe?.version === undefined || vkobe.version === VKOBE_DEFAULTS.version
    ? { path: 'spec.cluster.version', version: cluster.version }
    : { path: 'spec.backend.vkobe.version', version: vkobe.version }
}

/** A patch release is taken as it is, also of a minor version that is newer than the table. A suffix such as `+k3s1` is dropped. */
export function releaseOf(version: string): Release | undefined {
  const [, minor, patch] = /^v?1\.(\d+)(\.\d+(?:-(?:alpha|beta|rc)\.\d+)?)?(?:\+.*)?$/.exec(version) ?? []
  if (minor === undefined || Number(minor) < OLDEST_MINOR) return undefined
  const known = RELEASES[`1.${minor}`]
  if (patch === undefined) return known
  const base = known ?? Object.values(RELEASES).at(-1)
  return base && { kubernetes: `v1.${minor}${patch}`, etcd: base.etcd }
}
