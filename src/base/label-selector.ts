/** Matches labels against Kubernetes label selectors. */
import type { LabelSelector, LabelSelectorRequirement } from '../api/builtin/generated/types.ts'

export type { LabelSelector }

type Labels = Readonly<Record<string, string>>

/** Reports whether the labels match the selector. An undefined selector matches nothing, and an empty one matches everything. */
export function selectorMatches(selector: LabelSelector | undefined, labels: Labels = {}): boolean {
  if (selector === undefined) return false
  return (
    labelsMatch(selector.matchLabels, labels) && (selector.matchExpressions ?? []).every((one) => isMet(one, labels))
  )
}

/** Reports whether `labels` has every label in `wanted` with the same value. An undefined `wanted` matches everything. */
export function labelsMatch(wanted: Labels = {}, labels: Labels = {}): boolean {
  for (const key in wanted) if (labels[key] !== wanted[key]) return false
  return true
}

/** Reports whether the labels meet one requirement of `matchExpressions`. A requirement with an unknown operator is never met. */
export function isMet({ key, operator, values = [] }: LabelSelectorRequirement, labels: Labels): boolean {
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value)
    case 'NotIn':
      return value === undefined || !values.includes(value)
    case 'Exists':
      return value !== undefined
    case 'DoesNotExist':
      return value === undefined
    case 'Gt':
      return Number(value) > Number(values[0])
    case 'Lt':
      return Number(value) < Number(values[0])
    default:
      return false
  }
}
