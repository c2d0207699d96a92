/** PodDisruptionBudgets, as far as a drain has to know them. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { selectorMatches } from '../../api/label-selector.ts'

/** Returns the budgets that cover the pod. The eviction API refuses to evict a pod that has more than one. */
export function budgetsOf(pod: TrimmedPod, budgets: readonly DisruptionBudget[]): readonly DisruptionBudget[] {
  const { namespace, labels } = pod.metadata
  return budgets.filter(
    ({ metadata, spec }) => metadata.namespace === namespace && selectorMatches(spec?.selector, labels),
  )
}

export function budgetName({ metadata }: DisruptionBudget): string {
  return `${metadata.namespace ?? ''}/${metadata.name}`
}

/**
 * `open`: allows an eviction now. `closed`: will once more pods are healthy. `never`: requires all of its pods. `unknown`: its
 * status is not current.
 */
export function budgetState({ metadata, status }: DisruptionBudget): 'open' | 'closed' | 'never' | 'unknown' {
  const { disruptionsAllowed, expectedPods = 0, desiredHealthy = 0, observedGeneration = 0 } = status ?? {}
  if (disruptionsAllowed === undefined || observedGeneration < (metadata.generation ?? 0)) return 'unknown'
  if (disruptionsAllowed > 0) return 'open'
  return expectedPods <= desiredHealthy ? 'never' : 'closed'
}
