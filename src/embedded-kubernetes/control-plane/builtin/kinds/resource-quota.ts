/** Validates the amounts and scopes of ResourceQuotas [k8s core/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { equalJson, own } from '../../schema/json.ts'
import { type Field, IMMUTABLE } from '../validation/field.ts'
import { isStandardQuotaResource, quotaResource, validateAmounts } from '../validation/resources.ts'

const PODS = ['pods']
const PODS_AND_COMPUTE = [
  ...PODS,
  'cpu',
  'memory',
  'limits.cpu',
  'limits.memory',
  'requests.cpu',
  'requests.memory',
] as const

/** The standard resources that a quota with each scope may limit. */
const LIMITED_BY: Readonly<Record<string, readonly string[]>> = {
  BestEffort: PODS,
  NotBestEffort: PODS_AND_COMPUTE,
  Terminating: PODS_AND_COMPUTE,
  NotTerminating: PODS_AND_COMPUTE,
  CrossNamespacePodAffinity: PODS_AND_COMPUTE,
  PriorityClass: PODS_AND_COMPUTE,
  VolumeAttributesClass: ['persistentvolumeclaims', 'requests.storage'],
}

const ONLY_EXISTS =
  "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity"

const OPPOSITES = [
  ['BestEffort', 'NotBestEffort'],
  ['Terminating', 'NotTerminating'],
] as const

export const resourceQuotaStrategy: Strategy = {
  validate: (quota) => validateSpec(quota.get('spec')),
  validateUpdate(quota, old) {
    const path = 'spec.scopes'
    if (!equalJson(quota.texts(path).sort(), old.texts(path).sort())) quota.get(path).invalid(IMMUTABLE, [])
  },
}

function validateSpec(spec: Field): void {
  validateAmounts(spec.get('hard'), quotaResource)
  const hard = spec.get('hard').keys().filter(isStandardQuotaResource)
  const scopes = spec.get('scopes')
  const names = spec.texts('scopes')
  for (const name of names) validateScope(name, hard, scopes, scopes)
  if (areConflicting(names)) scopes.invalid('conflicting scopes')

  // kube-apiserver leaves the list index out of the path of an error in `matchExpressions`.
  const list = spec.get('scopeSelector.matchExpressions')
  const requirements = spec.items('scopeSelector.matchExpressions').map(({ value }) => list.with(value))
  for (const requirement of requirements) {
    const name = requirement.get('scopeName')
    validateScope(name.text, hard, name, list.with(spec.get('scopeSelector').value))
    validateOperator(requirement)
  }
  if (areConflicting(requirements.map((one) => one.get('scopeName').text)))
    list.with(scopes.value).invalid('conflicting scopes', null)
}

function validateScope(name: string, hard: readonly string[], ifUnknown: Field, ifMisplaced: Field): void {
  const allowed = own(LIMITED_BY, name)
  if (allowed === undefined) ifUnknown.invalid('unsupported scope')
  else if (hard.some((resource) => !allowed.includes(resource)))
    ifMisplaced.invalid('unsupported scope applied to resource')
}

function areConflicting(scopes: readonly string[]): boolean {
  return OPPOSITES.some((pair) => pair.every((scope) => scopes.includes(scope)))
}

function validateOperator(requirement: Field): void {
  const scope = requirement.get('scopeName').text
  const operator = requirement.get('operator')
  const values = requirement.get('values')
  const isFlag = Object.hasOwn(LIMITED_BY, scope) && !scope.endsWith('Class')
  if (isFlag && operator.text !== 'Exists') operator.invalid(ONLY_EXISTS)
  if (['In', 'NotIn'].includes(operator.text)) {
    if (values.isEmpty)
      values.missing("must be at least one value when `operator` is 'In' or 'NotIn' for scope selector")
  } else if (!['Exists', 'DoesNotExist'].includes(operator.text)) operator.invalid('not a valid selector operator')
  else if (!values.isEmpty)
    values.invalid("must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector")
}
