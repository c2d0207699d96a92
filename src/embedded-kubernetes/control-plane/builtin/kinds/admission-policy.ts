/** Defaults and validates admission policies and their bindings [k8s admissionregistration/v1]. */

import { policyValidation } from '../../admission/policy/load.ts'
import type { Strategy } from '../../registry/resource-definition.ts'
import { at, ensureFields, type Fields, isFields, listAt, setDefault } from '../fields.ts'
import { defaultRules } from '../validation/admission-rule.ts'
import { validateConditions } from '../validation/status.ts'

export const validatingPolicyStrategy: Strategy = {
  defaults: defaultPolicy,
  validateStatus: validateConditions,
  validate: (policy) => policyValidation().validateValidatingPolicy(policy),
}

export const mutatingPolicyStrategy: Strategy = {
  defaults: defaultPolicy,
  validate: (policy) => policyValidation().validateMutatingPolicy(policy),
}

export const validatingBindingStrategy: Strategy = {
  defaults: defaultBinding,
  validate: (binding) => policyValidation().validateValidatingBinding(binding),
}

export const mutatingBindingStrategy: Strategy = {
  defaults: defaultBinding,
  validate: (binding) => policyValidation().validateMutatingBinding(binding),
}

function defaultPolicy(policy: Fields): void {
  const spec = ensureFields(policy, 'spec')
  setDefault(spec, 'failurePolicy', 'Fail')
  defaultMatch(spec['matchConstraints'])
}

function defaultBinding(binding: Fields): void {
  defaultMatch(at(binding, 'spec.matchResources'))
}

function defaultMatch(match: unknown): void {
  if (!isFields(match)) return
  setDefault(match, 'matchPolicy', 'Equivalent')
  setDefault(match, 'namespaceSelector', {})
  setDefault(match, 'objectSelector', {})
  defaultRules(listAt(match, 'resourceRules'))
  defaultRules(listAt(match, 'excludeResourceRules'))
}
