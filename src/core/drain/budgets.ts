/** PodDisruptionBudgets, as far as a drain has to know them. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { selectorMatches } from '../../base/label-selector.ts'
import { memoize } from '../../base/memoize.ts'

/** Each budget under its namespace and one label that it requires, so that a pod is not matched against all of them. */
const byLabel = memoize((budgets: readonly DisruptionBudget[]) =>
  Map.groupBy(
    budgets,
    ({ metadata, spec }) => `${metadata.namespace}/${Object.entries(spec?.selector?.matchLabels ?? {}).at(-1) ?? ''}`,
  ),
)

/** Returns the budgets that cover the pod. The eviction API refuses to evict a pod that has more than one. */
export function budgetsOf(pod: TrimmedPod, budgets: readonly DisruptionBudget[]): readonly DisruptionBudget[] {
  const { namespace, labels } = pod.metadata
  if (budgets.length === 0) return []
  return ['', ...Object.entries(labels ?? {})]
    .flatMap((label) => byLabel(budgets).get(`${namespace}/${label}`) ?? [])
    .filter(({ spec }) => selectorMatches(spec?.selector, labels))
}

export function budgetName({ metadata }: DisruptionBudget): string {
  return `${metadata.namespace ?? ''}/${metadata.name}`
}

/** Why Kubernetes cannot compute the budget, which then allows no eviction. The usual cause is an owner without a scale subresource. */
export function budgetFailure({ status }: DisruptionBudget): string | undefined {
  const failure = status?.conditions?.find(({ reason }) => reason === 'SyncFailed')
  return failure && `the budget cannot be computed (${failure.message}): give it a whole number as minAvailable`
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
