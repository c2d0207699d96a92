/** Defines the Kubernetes versions and the node limit of embedded members with `controlPlane: upstream`. */

/** The Kubernetes version whose programs are built into the node image. It is the newest version in `TESTED_KUBERNETES`. */
export const DEFAULT_KUBERNETES = 'v1.34.3'

/**
 * The tested patch release of each minor version. A pool that asks for `1.33` gets the patch that is listed here, so
 * changing an entry replaces the members of such pools.
 */
export const TESTED_KUBERNETES: readonly string[] = [
  'v1.29.4',
  'v1.30.3',
  'v1.31.4',
  'v1.32.3',
  'v1.33.4',
  DEFAULT_KUBERNETES,
]

/**
 * The maximum number of nodes in a member with containers, including the control node. Each node uses some of the
 * machine's inotify instances, and many systems allow only 128 of those.
 */
export const MAX_REAL_NODES = 5

const minorOf = (version = ''): string => version.replace(/^v|\.\d+$/g, '')

export const KUBERNETES_FORMS = `a minor version from ${minorOf(TESTED_KUBERNETES[0])} to ${minorOf(DEFAULT_KUBERNETES)}, or any exact version such as ${DEFAULT_KUBERNETES.slice(1)}`

/** Turns `1.33` into `v1.33.4`. Returns undefined unless the text has one of `KUBERNETES_FORMS`. */
export function exactKubernetes(text: string): string | undefined {
  const version = text.trim().replace(/^v/, '')
  if (/^1\.\d{1,3}\.\d{1,3}(-(alpha|beta|rc)\.\d{1,3})?$/.test(version)) return `v${version}`
  return TESTED_KUBERNETES.find((tested) => minorOf(tested) === version)
}

export function untestedNotice(text: string): string | undefined {
  const version = exactKubernetes(text)
  if (version === undefined || TESTED_KUBERNETES.includes(version)) return undefined
  return `Kubernetes ${version} is not tested with this Kobe; the tested versions are ${TESTED_KUBERNETES.join(', ')}`
}
