/** Settings that the schema accepts and the embedded backend refuses or ignores. */
import type { MemberTarget, UnsupportedSetting } from '../backend.ts'
import { EMBEDDED_VERSION, gitVersion } from './git-version.ts'

/** Kubernetes supports three minor versions at a time. Their APIs are too close for a warning to help. */
const OLDER_SUPPORTED_RELEASES = 2

export function unsupportedSettings({ cluster: { version } }: Pick<MemberTarget, 'cluster'>): UnsupportedSetting[] {
  if (gitVersion(version) !== undefined) return []
  const what = `version ${JSON.stringify(version)}, which is not a Kubernetes version such as ${EMBEDDED_VERSION}`
  return [{ path: 'spec.cluster.version', what }]
}

export function ignoredSettings({ cluster, resources }: Pick<MemberTarget, 'cluster' | 'resources'>): string[] {
  const { version, servers, ...rest } = cluster
  const paths = Object.entries({ servers: servers > 1, ...rest })
    .filter(([, value]) => (Array.isArray(value) ? value.length > 0 : Boolean(value)))
    .map(([key]) => `spec.cluster.${key}`)
  if (resources !== undefined) paths.push('spec.resources')
  const ignored =
    paths.length === 0 ? [] : [`backend embedded ignores ${paths.join(', ')}; remove or choose another backend`]
  const behind = releaseOf(EMBEDDED_VERSION) - releaseOf(version)
  if (behind < 0 || behind > OLDER_SUPPORTED_RELEASES)
    ignored.push(
      `spec.cluster.version ${version} only sets what /version reports: embedded members serve the API of ${EMBEDDED_VERSION}`,
    )
  return ignored
}

/** Major and minor version as one comparable number. An invalid version is reported by `unsupportedSettings`. */
function releaseOf(version: string): number {
  const [major, minor] = (gitVersion(version) ?? EMBEDDED_VERSION).slice(1).split('.')
  return Number(major) * 1000 + Number(minor)
}
