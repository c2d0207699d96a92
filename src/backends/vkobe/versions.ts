/** Maps a pool's Kubernetes version to the image tags of a vkobe member's control plane. */
import { KUBERNETES_RELEASES, minorOf } from '../../api/kubernetes-versions.ts'

/** The image tags of the Kubernetes components and of etcd. */
export interface Release {
  readonly kubernetes: string
  readonly etcd: string
}

/** The image tags for each minor version, oldest first. */
export const RELEASES: Readonly<Record<string, Release>> = Object.fromEntries(
  KUBERNETES_RELEASES.flatMap(({ patch, vkobePatch = patch, etcd }) =>
    etcd === undefined ? [] : [[minorOf(patch), { kubernetes: vkobePatch, etcd }]],
  ),
)

const OLDEST_MINOR = 31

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
