/** Decides whether Pod Security admission applies to a write, without loading the checks themselves. */
import { PREFIX } from '../../../../base/pod-security/pod.ts'
import { storageName } from '../../registry/kind-traits.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'
import type { Store } from '../../store/store.ts'
import type { Change } from '../plugin.ts'

/** The path of the pod template in each workload resource. */
export const TEMPLATES: ReadonlyMap<string, string> = new Map([
  ['podtemplates', 'template'],
  ['replicationcontrollers', 'spec.template'],
  ['daemonsets.apps', 'spec.template'],
  ['deployments.apps', 'spec.template'],
  ['replicasets.apps', 'spec.template'],
  ['statefulsets.apps', 'spec.template'],
  ['jobs.batch', 'spec.template'],
  ['cronjobs.batch', 'spec.jobTemplate.spec.template'],
])

export function concernsPodSecurity(store: Store, change: Change): boolean {
  const { operation, definition, subresource, namespace, object } = change
  if (definition.origin !== 'builtin' || (operation !== 'CREATE' && operation !== 'UPDATE')) return false
  const resource = storageName(definition)
  if (subresource !== '' && !(resource === 'pods' && subresource === 'ephemeralcontainers')) return false
  if (resource === 'namespaces') return object === undefined || hasLabels(object)
  return (resource === 'pods' || TEMPLATES.has(resource)) && hasLabels(store.get('namespaces', namespace)?.object)
}

function hasLabels(namespace: StoredObject | undefined): boolean {
  return Object.keys(namespace?.metadata.labels ?? {}).some((label) => label.startsWith(PREFIX))
}
