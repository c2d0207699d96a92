/** Validates labels and label selectors. */

import { type LabelSelector, selectorMatches } from '../../../../base/label-selector.ts'
import type { Field } from './field.ts'
import { labelValue, qualifiedName } from './syntax.ts'

export function validateLabels(labels: Field): void {
  for (const key of labels.keys()) {
    labels.with(key).is(qualifiedName)
    labels.with(labels.entry(key).value).is(labelValue)
  }
}

export function validateSelector(selector: Field): void {
  validateLabels(selector.get('matchLabels'))
  for (const expression of selector.items('matchExpressions')) {
    validateExpression(expression)
    for (const value of expression.items('values')) value.is(labelValue)
  }
}

export function validateExpression(expression: Field): void {
  const operator = expression.get('operator')
  const values = expression.get('values')
  if (['In', 'NotIn'].includes(operator.text)) values.required("must be specified when `operator` is 'In' or 'NotIn'")
  else if (!['Exists', 'DoesNotExist'].includes(operator.text)) operator.invalid('not a valid selector operator')
  else if (!values.isEmpty) values.refuse("may not be specified when `operator` is 'Exists' or 'DoesNotExist'")
  expression.get('key').or('').is(qualifiedName)
}

export const selects = (selector: unknown, labels: unknown): boolean =>
  selectorMatches(selector as LabelSelector | undefined, labels as Record<string, string> | undefined)

/** Checks that a workload's selector matches the labels of its own pod template. */
export function validateTemplateLabels(spec: Field, selector = spec.get('selector').value): void {
  const labels = spec.get('template.metadata.labels')
  if (!selects(selector, labels.value)) labels.invalid('`selector` does not match template `labels`', {})
}
