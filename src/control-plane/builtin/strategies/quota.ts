/** Validates the amounts and scopes of ResourceQuotas [k8s core/v1 ResourceQuota]. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { invalidError } from '../../schema/field-error.ts'
import { equalJson, own } from '../../schema/json.ts'
import type { FieldError } from '../../schema/schema.ts'
import { at, fieldsAt, listAt } from '../fields.ts'
import { errorsOf } from '../validation/field.ts'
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

/** The resources that a quota may limit for each scope. Other scopes are unrestricted. */
const LIMITED_BY: Readonly<Record<string, readonly string[]>> = {
  BestEffort: PODS,
  NotBestEffort: PODS_AND_COMPUTE,
  Terminating: PODS_AND_COMPUTE,
  NotTerminating: PODS_AND_COMPUTE,
}

const SCOPES = [...Object.keys(LIMITED_BY), 'PriorityClass', 'CrossNamespacePodAffinity', 'VolumeAttributesClass']

const OPPOSITES = [
  ['BestEffort', 'NotBestEffort'],
  ['Terminating', 'NotTerminating'],
] as const

export const resourceQuotaStrategy: Strategy = {
  validate: (quota) => [...validateHard(quota), ...validateScopes(quota)],
  validateUpdate: (quota, old) =>
    equalJson(sorted(quota), sorted(old))
      ? []
      : [invalidError('spec.scopes', listAt(quota, 'spec.scopes'), 'field is immutable')],
}

function sorted(quota: StoredObject): string[] {
  return listAt(quota, 'spec.scopes').map(String).sort()
}

function validateHard(quota: StoredObject): FieldError[] {
  return errorsOf((field) => validateAmounts(field.get('spec.hard'), quotaResource), quota)
}

function validateScopes(quota: StoredObject): FieldError[] {
  if (at(quota, 'spec.scopes') === undefined) return []
  const scopes = listAt(quota, 'spec.scopes').map(String)
  const hard = Object.keys(fieldsAt(quota, 'spec.hard')).filter(isStandardQuotaResource)
  const misplaced = scopes.flatMap((scope) => hard.filter((name) => own(LIMITED_BY, scope)?.includes(name) === false))
  const isContradicting = OPPOSITES.some((pair) => pair.every((scope) => scopes.includes(scope)))
  return [
    ...scopes
      .filter((scope) => !SCOPES.includes(scope))
      .map(() => invalidError('spec.scopes', scopes, 'unsupported scope')),
    ...misplaced.map(() => invalidError('spec.scopes', scopes, 'unsupported scope applied to resource')),
    ...(isContradicting ? [invalidError('spec.scopes', scopes, 'conflicting scopes')] : []),
  ]
}
