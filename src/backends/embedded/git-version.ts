/** Derives the version that a member reports from the one that its pool requests. */

/** The Kubernetes version whose API embedded members serve, whichever version they report. */
export const EMBEDDED_VERSION = 'v1.36.3'

/** Without backslashes, because the CRD uses it in a CEL string too. */
export const VERSION_PATTERN = '^ *v?([0-9]+)[.]([0-9]+)(?:[.]([0-9]+))?([-+][0-9A-Za-z.+-]+)? *$'
const pattern = new RegExp(VERSION_PATTERN)

/** Turns `1.35` into `v1.35.0` and keeps `v1.31.3+k3s1`. Returns undefined for an invalid version. */
export function gitVersion(version: string): string | undefined {
  const match = pattern.exec(version.trim())
  if (match === null) return undefined
  const [, major, minor, patch = '0', suffix = ''] = match
  return `v${major}.${minor}.${patch}${suffix}`
}

/** Kubernetes supports three minor versions at a time. Their APIs are too close for a warning to help. */
const OLDER_SUPPORTED_RELEASES = 2

export function versionNotice(version: string, toleratedReleases = OLDER_SUPPORTED_RELEASES): string | undefined {
  const behind = releaseOf(EMBEDDED_VERSION) - releaseOf(version)
  if (behind >= 0 && behind <= toleratedReleases) return undefined
  return `spec.cluster.version ${version} only sets what /version reports: embedded members serve the API of ${EMBEDDED_VERSION}`
}

/** Major and minor version as one comparable number. An invalid version is reported by `unsupportedSettings`. */
function releaseOf(version: string): number {
  const [major, minor] = (gitVersion(version) ?? EMBEDDED_VERSION).slice(1).split('.')
  return Number(major) * 1000 + Number(minor)
}
