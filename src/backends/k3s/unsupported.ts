/** Settings that the schema accepts and the k3s backend refuses or ignores. */
import type { MemberTarget, UnsupportedSetting } from '../backend.ts'
import { ignoredForPods, unsupportedForPods } from '../host/unsupported.ts'

export function unsupportedSettings(
  template: Pick<MemberTarget, 'name' | 'backend' | 'cluster'>,
): UnsupportedSetting[] {
  const { servers } = template.cluster
  const settings = unsupportedForPods(template)
  if (servers > 1 && template.backend.datastore === undefined) {
    settings.push({ path: 'spec.cluster.servers', what: `${servers} servers without spec.backend.datastore` })
  }
  return settings
}

export function ignoredSettings(template: Pick<MemberTarget, 'backend' | 'cluster'>): string[] {
  const ignored = template.backend.datastore?.goldenTemplates
    ? ['spec.backend.datastore.goldenTemplates has no effect: every database starts empty']
    : []
  return [...ignored, ...ignoredForPods(template)]
}
