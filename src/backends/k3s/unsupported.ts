/** Settings that the schema accepts and the k3s backend refuses or ignores. */
import type { MemberTarget, UnsupportedSetting } from '../backend.ts'

/** Pods of a StatefulSet carry a label `<name>-server-<10 characters>`, and labels end at 63. */
const MAX_NAME_LENGTH = 45
const SERVICE_TYPES = ['ClusterIP', 'NodePort', 'LoadBalancer']

export function unsupportedSettings({
  name,
  backend,
  cluster,
}: Pick<MemberTarget, 'name' | 'backend' | 'cluster'>): UnsupportedSetting[] {
  const { servers, expose } = cluster
  const settings: UnsupportedSetting[] = []
  if (name.length > MAX_NAME_LENGTH) {
    settings.push({
      path: 'metadata.name',
      what: `a name this long; it must be ${name.length - MAX_NAME_LENGTH} shorter`,
    })
  }
  if (servers > 1 && backend.datastore === undefined) {
    settings.push({ path: 'spec.cluster.servers', what: `${servers} servers without spec.backend.datastore` })
  }
  if (expose !== undefined && !SERVICE_TYPES.includes(expose.exposeType)) {
    const what = `exposure by ${expose.exposeType}, only by ${SERVICE_TYPES.join(', ')}`
    settings.push({ path: 'spec.cluster.expose.exposeType', what })
  }
  return settings
}

export function ignoredSettings({ backend, cluster }: Pick<MemberTarget, 'backend' | 'cluster'>): string[] {
  const ignored: string[] = []
  if (backend.datastore?.goldenTemplates) {
    ignored.push('spec.backend.datastore.goldenTemplates has no effect: every database starts empty')
  }
  if (cluster.expose?.ingressClassName)
    ignored.push('spec.cluster.expose.ingressClassName has no effect: no Ingress is made')
  return ignored
}
