/** Defines the Kubernetes versions that members with upstream's control plane can run, in containers or under vkobe. */

export interface KubernetesRelease {
  /** The patch release that a pool gets if it names only the minor version. */
  readonly patch: string
  /** The tag of the etcd image under vkobe, which does not offer a version without one. */
  readonly etcd?: string
  /** The patch release under vkobe, if it is another one. */
  readonly vkobePatch?: string
  /** No test runs this version. */
  readonly isUntested?: true
}

/**
 * One row for each minor version, oldest first. To offer the next version, add its row.
 * IMPORTANT: the patches and tags enter the spec hash, so changing one replaces the members of the pools that use it.
 * A vkobe pool that names a patch release beyond this table runs the etcd of the last row, so a new row keeps that tag.
 */
export const KUBERNETES_RELEASES: readonly KubernetesRelease[] = [
  { patch: 'v1.29.4' },
  { patch: 'v1.30.3' },
  { patch: 'v1.31.4', etcd: '3.5.24-0', vkobePatch: 'v1.31.14' },
  { patch: 'v1.32.3', etcd: '3.5.24-0', vkobePatch: 'v1.32.10' },
  { patch: 'v1.33.4', etcd: '3.5.24-0' },
  { patch: 'v1.34.3', etcd: '3.6.5-0' },
  { patch: 'v1.35.12', etcd: '3.6.6-0', vkobePatch: 'v1.35.0', isUntested: true },
  { patch: 'v1.36.3', etcd: '3.6.8-0' },
  { patch: 'v1.37.3', etcd: '3.6.8-0' },
  { patch: 'v1.38.0', etcd: '3.6.8-0' },
]

/** Upstream has ended its support of every minor version before this one. */
const OLDEST_SUPPORTED_MINOR = 35

/**
 * The maximum number of nodes in a member with containers, including the control node. Each node uses some of the
 * machine's inotify instances, and many systems allow only 128 of those.
 */
export const MAX_REAL_NODES = 5

/** Turns `v1.36.3` into `1.36`. */
export const minorOf = (version = ''): string => /\d+\.\d+/.exec(version)?.[0] ?? ''

const patchOf = (minor: string): string | undefined =>
  KUBERNETES_RELEASES.find(({ patch }) => minorOf(patch) === minor)?.patch

/** The Kubernetes version whose programs are built into the node image. */
export const DEFAULT_KUBERNETES = patchOf('1.36') ?? ''

const TESTED_KUBERNETES: readonly string[] = KUBERNETES_RELEASES.filter(({ isUntested }) => !isUntested).map(
  ({ patch }) => patch,
)

const NEWEST = minorOf(KUBERNETES_RELEASES.at(-1)?.patch)

export const KUBERNETES_FORMS = `a minor version from ${minorOf(KUBERNETES_RELEASES[0]?.patch)} to ${NEWEST}, or any exact version such as ${DEFAULT_KUBERNETES.slice(1)}`

/** Turns `1.37` into `v1.37.3`. Returns undefined unless the text has one of `KUBERNETES_FORMS`. */
export function exactKubernetes(text: string): string | undefined {
  const version = text.trim().replace(/^v/, '')
  return /^1\.\d{1,3}\.\d{1,3}(-(alpha|beta|rc)\.\d{1,3})?$/.test(version) ? `v${version}` : patchOf(version)
}

export function untestedNotice(text: string): string | undefined {
  const version = exactKubernetes(text)
  if (version === undefined || TESTED_KUBERNETES.includes(version)) return undefined
  return `Kubernetes ${version} is not tested with this Kobe; the tested versions are ${TESTED_KUBERNETES.join(', ')}`
}

export function endedNotice(version: string): string | undefined {
  const [major, minor] = minorOf(version).split('.')
  if (major !== '1' || Number(minor) >= OLDEST_SUPPORTED_MINOR) return undefined
  return `Kubernetes 1.${minor} has reached its end of life, and gets no more security fixes; the supported versions are 1.${OLDEST_SUPPORTED_MINOR} to ${NEWEST}`
}
