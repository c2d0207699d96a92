/** Defaults and validates RoleBindings and ClusterRoleBindings [k8s rbac/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { ensureFields, isFields, listAt, setDefault, textAt } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { pathSegment, subdomain } from '../validation/syntax.ts'

const GROUP = 'rbac.authorization.k8s.io'

export const roleBindingStrategy = bindingStrategy(['Role', 'ClusterRole'], true)
export const clusterRoleBindingStrategy = bindingStrategy(['ClusterRole'], false)

function bindingStrategy(kinds: readonly string[], namespaced: boolean): Strategy {
  return {
    defaults(binding) {
      const role = ensureFields(binding, 'roleRef')
      if (textAt(role, 'apiGroup') === '') role['apiGroup'] = GROUP
      for (const subject of listAt(binding, 'subjects').filter(isFields)) {
        if (subject['kind'] === 'User' || subject['kind'] === 'Group') setDefault(subject, 'apiGroup', GROUP)
      }
    },
    validate(binding) {
      const role = binding.get('roleRef')
      role.get('apiGroup').oneOf(GROUP)
      role
        .get('kind')
        .or('')
        .oneOf(...kinds)
      role.get('name').required()?.is(pathSegment)
      for (const subject of binding.items('subjects')) validateSubject(subject, namespaced)
    },
    validateUpdate(binding, old) {
      if (binding.differs(old, 'roleRef'))
        binding.get('roleRef').asStruct('APIGroup', 'Kind', 'Name').invalid('cannot change roleRef')
    },
  }
}

function validateSubject(subject: Field, namespaced: boolean): void {
  const kind = subject.get('kind').or('')
  const group = subject.get('apiGroup').or('')
  const name = subject.get('name').required()
  kind.oneOf('ServiceAccount', 'User', 'Group')
  if (kind.text === 'User' || kind.text === 'Group') group.oneOf(GROUP)
  if (kind.text !== 'ServiceAccount') return
  name?.is(subdomain)
  group.oneOf('')
  if (!namespaced) subject.get('namespace').required()
}
