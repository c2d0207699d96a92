/** Maps a pool's Kubernetes version to the image tags of a vkobe member's control plane. */
import { VKOBE_DEFAULTS } from '../../api/v1alpha1/backend-vkobe.ts'
import type { Backend, ClusterTemplate } from '../../api/v1alpha1/cluster-pool.ts'

/** The image tags of the Kubernetes components and of etcd. */
export interface Release {
  readonly kubernetes: string
  readonly etcd: string
}

/**
 * The image tags for each minor version, oldest first.
 * IMPORTANT: the tags enter the spec hash, so changing one replaces the members of the pools that use it.
 */
export const RELEASES: Readonly<Record<string, Release>> = {
  '1.31': { kubernetes: 'v1.31.14', etcd: '3.5.24-0' },
  '1.32': { kubernetes: 'v1.32.10', etcd: '3.5.24-0' },
  '1.33': { kubernetes: 'v1.33.4', etcd: '3.5.24-0' },
  '1.34': { kubernetes: 'v1.34.3', etcd: '3.6.5-0' },
  '1.35': { kubernetes: 'v1.35.0', etcd: '3.6.6-0' },
  '1.36': { kubernetes: 'v1.36.3', etcd: '3.6.8-0' },
  // 1.37 keeps the etcd of 1.36, because pools that name a patch release of 1.37 already run it, and a change would replace their members.
  '1.37': { kubernetes: 'v1.37.3', etcd: '3.6.8-0' },
}

const OLDEST_MINOR = 31

/**
 * Returns the pool's version and the path of the field that sets it. A `vkobe.version` with the default value counts as
 * unset, because an earlier CRD filled that default into stored pools.
 */
export function versionOf({ vkobe }: Backend, cluster: ClusterTemplate): { path: string; version: string } {
  return vkobe?.version === undefined || vkobe.version === VKOBE_DEFAULTS.version
    ? { path: 'spec.cluster.version', version: cluster.version }
    : { path: 'spec.backend.vkobe.version', version: vkobe.version }
}

/**
 * Returns the image tags for a version, or undefined if it is not supported. A patch release is used as given, even if
 * its minor version is newer than `RELEASES`. A suffix such as `+k3s1` is dropped.
 */
export function releaseOf(version: string): Release | undefined {
  const [, minor, patch] = /^v?1\.(\d+)(\.\d+(?:-(?:alpha|beta|rc)\.\d+)?)?(?:\+.*)?$/.exec(version) ?? []
  if (minor === undefined || Number(minor) < OLDEST_MINOR) return undefined
  const known = RELEASES[`1.${minor}`]
  if (patch === undefined) return known
  const base = known ?? Object.values(RELEASES).at(-1)
  return base && { kubernetes: `v1.${minor}${patch}`, etcd: base.etcd }
}
