/** Pool settings for pods and nodes on the host, which do not apply to embedded members. */
import type { MemberTarget } from '../backend.ts'
import { EMBEDDED_VERSION, gitVersion } from './git-version.ts'

export function ignoredSettings({ cluster, resources }: Pick<MemberTarget, 'cluster' | 'resources'>): string[] {
  const { version, servers, ...rest } = cluster
  const paths = Object.entries({ servers: servers > 1, ...rest })
    .filter(([, value]) => (Array.isArray(value) ? value.length > 0 : Boolean(value)))
    .map(([key]) => `spec.cluster.${key}`)
  if (resources !== undefined) paths.push('spec.resources')
  const ignored =
    paths.length === 0 ? [] : [`backend embedded ignores ${paths.join(', ')}; remove or choose another backend`]
  if (releaseOf(version) > releaseOf(EMBEDDED_VERSION))
    ignored.push(
      `spec.cluster.version ${version} only sets what /version reports: embedded members serve the API of ${EMBEDDED_VERSION}`,
    )
  return ignored
}

/** Major and minor version as one comparable number. */
function releaseOf(version: string): number {
  const [major, minor] = (gitVersion(version) ?? 'v0.0').slice(1).split('.')
  return Number(major) * 1000 + Number(minor)
}
