/** Settings that the schema accepts and the embedded backend refuses or ignores. */
import { quantityOf } from '../../api/quantity.ts'
import type { MemberTarget, UnsupportedSetting } from '../backend.ts'
import { EMBEDDED_VERSION, gitVersion, versionNotice } from './git-version.ts'

export function unsupportedSettings({
  cluster: { version },
  backend,
}: Pick<MemberTarget, 'cluster'> & Partial<Pick<MemberTarget, 'backend'>>): UnsupportedSetting[] {
  const amounts = Object.entries(backend?.embedded?.nodeResources ?? {})
    .filter(([, amount]) => !(quantityOf(String(amount)) > 0))
    .map(([name, amount]) => ({
      path: `spec.backend.embedded.nodeResources.${name}`,
      what: `${JSON.stringify(amount)}, which is not a positive quantity such as 4 or 16Gi`,
    }))
  if (gitVersion(version) !== undefined) return amounts
  const what = `version ${JSON.stringify(version)}, which is not a Kubernetes version such as ${EMBEDDED_VERSION}`
  return [{ path: 'spec.cluster.version', what }, ...amounts]
}

export function ignoredSettings({ cluster, resources }: Pick<MemberTarget, 'cluster' | 'resources'>): string[] {
  const { version, servers, ...rest } = cluster
  const paths = Object.entries({ servers: servers > 1, ...rest })
    .filter(([, value]) => (Array.isArray(value) ? value.length > 0 : Boolean(value)))
    .map(([key]) => `spec.cluster.${key}`)
  if (resources !== undefined) paths.push('spec.resources')
  const ignored =
    paths.length === 0 ? [] : [`backend embedded ignores ${paths.join(', ')}; remove or choose another backend`]
  const notice = versionNotice(version)
  return notice === undefined ? ignored : [...ignored, notice]
}
