/**
 * Lists the RBAC permissions without which a run would stop half way. Optional permissions, which only give the plan
 * more information, are named in the plan instead.
 */

import { NODE_LEASE_NAMESPACE } from '../../../api/builtin/coordination.ts'
import type { MakeRoom } from '../../../api/v1alpha1/make-room.ts'
import { type Grant, type Right, rightsIn, rightsOf } from '../../doctor/rights.ts'
import { RUN_OBJECT } from '../record/record.ts'

const grant = (group: string, resource: string, verbs: readonly string[], more: Partial<Grant> = {}): Grant => ({
  role: RUN_OBJECT.name,
  namespaced: false,
  apiGroups: [group],
  resources: [resource],
  verbs,
  ...more,
})

const ownObject = (group: string, resource: string): Grant[] => [
  grant(group, resource, ['create'], { namespaced: true }),
  grant(group, resource, ['get', 'update', 'delete'], { namespaced: true, resourceNames: [RUN_OBJECT.name] }),
]

export const RUN_RIGHTS: readonly Right[] = rightsIn(
  [
    grant('', 'nodes', ['list', 'watch', 'patch']),
    grant('', 'pods', ['get', 'list', 'watch']),
    grant('', 'pods/eviction', ['create']),
    grant('policy', 'poddisruptionbudgets', ['list', 'watch']),
    grant('apps', 'daemonsets', ['list', 'watch']),
    grant('storage.k8s.io', 'volumeattachments', ['list']),
    grant('', 'persistentvolumes', ['list']),
    ...ownObject('', 'configmaps'),
    ...ownObject('coordination.k8s.io', 'leases'),
    grant('coordination.k8s.io', 'leases', ['get'], { namespaced: true, namespace: NODE_LEASE_NAMESPACE }),
  ],
  RUN_OBJECT.namespace,
)

/** Returns the further permissions of a run with `--make-room`, in the namespace of its placeholders. */
export const roomRights = ({ namespace }: MakeRoom): Right[] => rightsOf({ set: 'make-room', namespace })

export function describeRight({ verb, target, access }: Right): string {
  const namespace = 'resourceAttributes' in access ? access.resourceAttributes['namespace'] : undefined
  return `${verb} ${target}${namespace === undefined ? '' : ` in ${namespace}`}`
}
