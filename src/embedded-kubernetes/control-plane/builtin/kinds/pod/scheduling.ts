/** Validates a pod's affinities, tolerations, topology spread constraints and scheduling gates. */

import { type Field, unique } from '../../validation/field.ts'
import { validateExpression, validateSelector } from '../../validation/labels.ts'
import { dnsLabel, labelValue, matching, qualifiedName, subdomain } from '../../validation/syntax.ts'

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution'

export function validateScheduling(spec: Field): void {
  spec.get('affinity').ifSet(validateAffinity)
  const gates = spec.items('schedulingGates').map((gate) => gate.with(gate.get('name').text))
  for (const gate of gates) gate.is(qualifiedName)
  unique(gates)
  spec.items('tolerations').forEach(validateToleration)
  const constraints = spec.items('topologySpreadConstraints')
  constraints.forEach(validateSpread)
  const pairOf = (one: Field) => `{${one.get('topologyKey').text}, ${one.get('whenUnsatisfiable').text}}`
  unique(constraints.map((one) => one.get('{topologyKey, whenUnsatisfiable}').with(pairOf(one))).reverse())
}

function validateAffinity(affinity: Field): void {
  affinity.get('nodeAffinity').get(REQUIRED).ifSet(validateNodeSelector)
  for (const kind of affinity.present('nodeAffinity', 'podAffinity', 'podAntiAffinity')) {
    kind.items(REQUIRED).forEach(validatePodTerm)
    for (const preferred of kind.items(PREFERRED)) {
      preferred.get('weight').between(1, 100, 'must be in the range 1-100')
      preferred.get('preference').ifSet(validateNodeTerm)
      preferred.get('podAffinityTerm').ifSet(validatePodTerm)
    }
  }
}

export function validateNodeSelector(selector: Field): void {
  selector.get('nodeSelectorTerms').required('must have at least one node selector term')
  for (const term of selector.items('nodeSelectorTerms')) {
    validateNodeTerm(term)
    for (const value of term.items('matchExpressions').flatMap((one) => one.items('values'))) value.is(labelValue)
  }
}

function validateNodeTerm(term: Field): void {
  for (const expression of term.items('matchExpressions')) {
    if (['Gt', 'Lt'].includes(expression.get('operator').text)) {
      expression.get('key').is(qualifiedName)
      requireOneValue(expression, "must be specified single value when `operator` is 'Lt' or 'Gt'")
    } else validateExpression(expression)
  }
  for (const expression of term.items('matchFields')) {
    expression.get('operator').is(matching([/^(Not)?In$/, 'not a valid selector operator']))
    requireOneValue(expression, "must be only one value when `operator` is 'In' or 'NotIn' for node field selector")
    expression.get('key').is(matching([/^metadata\.name$/, 'not a valid field selector key']))
    for (const value of expression.items('values')) value.is(subdomain)
  }
}

function requireOneValue(expression: Field, detail: string): void {
  if (expression.items('values').length !== 1) expression.get('values').missing(detail)
}

function validatePodTerm(term: Field): void {
  validatePodSelection(term)
  for (const { value } of term.items('namespaces')) term.get('namespace').with(value).is(dnsLabel)
  term.get('topologyKey').required('can not be empty')?.is(qualifiedName)
}

function validatePodSelection(owner: Field): void {
  owner.present('labelSelector', 'namespaceSelector').forEach(validateSelector)
  for (const key of owner.items('matchLabelKeys', 'mismatchLabelKeys')) key.is(qualifiedName)
  validateLabelKeys(owner.onWrite)
  if (owner.get('labelSelector').isSet) return
  for (const keys of owner.present('matchLabelKeys', 'mismatchLabelKeys'))
    keys.forbidden('must not be specified when labelSelector is not set')
}

export function validateToleration(toleration: Field): void {
  const key = toleration.get('key')
  const operator = toleration.get('operator')
  const effect = toleration.get('effect')
  const value = operator.with(toleration.get('value').value)
  key.is(qualifiedName)
  if (key.isEmpty && operator.text !== 'Exists')
    operator.invalid('operator must be Exists when `key` is empty, which means "match all values and all keys"')
  if (toleration.get('tolerationSeconds').isSet && effect.text !== 'NoExecute')
    effect.invalid("effect must be 'NoExecute' when `tolerationSeconds` is set")
  if (operator.text === 'Exists' && value.isSet) value.invalid("value must be empty when `operator` is 'Exists'")
  else value.is(labelValue)
  operator.oneOf('Equal', 'Exists')
  effect.oneOf('NoSchedule', 'PreferNoSchedule', 'NoExecute')
}

function validateSpread(constraint: Field): void {
  const action = constraint.get('whenUnsatisfiable')
  const minDomains = constraint.get('minDomains')
  for (const count of constraint.present('maxSkew', 'minDomains')) count.atLeast(1, 'must be greater than zero')
  constraint.get('topologyKey').required('can not be empty')
  action.oneOf('DoNotSchedule', 'ScheduleAnyway')
  if (minDomains.isSet && action.text !== 'DoNotSchedule')
    minDomains.invalid(`can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${action.text}`)
  for (const policy of constraint.present('nodeAffinityPolicy', 'nodeTaintsPolicy')) policy.oneOf('Honor', 'Ignore')
  validatePodSelection(constraint)
}

/**
 * Rejects a key of `matchLabelKeys` that the user has also put in `mismatchLabelKeys` or `labelSelector`. Creating a
 * pod adds each such key to the selector once, so only a second occurrence there counts as the user's.
 */
function validateLabelKeys(term: Field): void {
  const seen = new Set(term.get('labelSelector.matchLabels').keys())
  const repeated = new Set<string>()
  for (const { text } of term.items('labelSelector.matchExpressions').map((one) => one.get('key')))
    (seen.has(text) ? repeated : seen).add(text)
  const mismatched = new Set(term.texts('mismatchLabelKeys'))
  for (const [index, key] of term.items('matchLabelKeys').entries()) {
    if (repeated.has(key.text))
      term.entry(String(index)).with(key.text).invalid('exists in both matchLabelKeys and labelSelector')
    if (mismatched.has(key.text)) key.invalid('exists in both matchLabelKeys and mismatchLabelKeys')
  }
}
