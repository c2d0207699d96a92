/** Validates Roles and ClusterRoles [k8s rbac/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import type { Field } from '../validation/field.ts'
import { validateSelector } from '../validation/labels.ts'

export const roleStrategy: Strategy = {
  validate(role) {
    for (const rule of role.items('rules')) validateRule(rule, true)
  },
}

export const clusterRoleStrategy: Strategy = {
  validate(role) {
    for (const rule of role.items('rules')) validateRule(rule, false)
    role.get('aggregationRule').ifSet((rule) => {
      rule
        .get('clusterRoleSelectors')
        .required('at least one clusterRoleSelector required if aggregationRule is non-nil')
      rule.items('clusterRoleSelectors').forEach(validateSelector)
    })
  },
}

function validateRule(rule: Field, namespaced: boolean): void {
  rule.get('verbs').ifSet((verbs) => verbs.required('verbs must contain at least one value'))
  const urls = rule.get('nonResourceURLs')
  if (urls.isEmpty) {
    rule.get('apiGroups').required('resource rules must supply at least one api group')
    rule.get('resources').required('resource rules must supply at least one resource')
    return
  }
  if (namespaced) urls.invalid('namespaced rules cannot apply to non-resource URLs')
  if (rule.items('apiGroups', 'resources', 'resourceNames').length > 0)
    urls.invalid('rules cannot apply to both regular resources and non-resource URLs')
}
