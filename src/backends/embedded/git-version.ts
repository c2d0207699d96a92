/** Derives the version that a member reports at `/version` from the version that its pool requests. */

/** The Kubernetes version whose API Kobe's own API server implements, whichever version a member reports. */
export const EMBEDDED_VERSION = 'v1.36.3'

/** The regular expression for a valid Kubernetes version. It has no backslashes, because the CRD also embeds it in a CEL string. */
export const VERSION_PATTERN = '^ *v?([0-9]+)[.]([0-9]+)(?:[.]([0-9]+))?([-+][0-9A-Za-z.+-]+)? *$'
const pattern = new RegExp(VERSION_PATTERN)

/** Normalizes a version: `1.35` becomes `v1.35.0`, and `v1.31.3+k3s1` is kept. Returns undefined for an invalid version. */
export function gitVersion(version: string): string | undefined {
  const match = pattern.exec(version.trim())
  if (match === null) return undefined
  const [, major, minor, patch = '0', suffix = ''] = match
  return `v${major}.${minor}.${patch}${suffix}`
}

/**
 * How many minor versions a pool may be behind `EMBEDDED_VERSION` without a warning. Kubernetes supports three minor
 * versions at a time, and their APIs are too similar for a warning to help.
 */
const OLDER_SUPPORTED_RELEASES = 2

export function versionNotice(version: string, toleratedReleases = OLDER_SUPPORTED_RELEASES): string | undefined {
  const behind = releaseOf(EMBEDDED_VERSION) - releaseOf(version)
  if (behind >= 0 && behind <= toleratedReleases) return undefined
  return `spec.cluster.version ${version} only sets what /version reports: embedded members serve the API of ${EMBEDDED_VERSION}`
}

/**
 * Returns the major and minor version as one comparable number. An invalid version counts as `EMBEDDED_VERSION` here,
 * because `unsupportedSettings` reports it.
 */
function releaseOf(version: string): number {
  const [major, minor] = (gitVersion(version) ?? EMBEDDED_VERSION).slice(1).split('.')
  return Number(major) * 1000 + Number(minor)
}
