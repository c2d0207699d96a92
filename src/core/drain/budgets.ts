/** Finds the PodDisruptionBudgets that cover a pod, and interprets their status for a drain. */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { isDeleting } from '../../api/resource.ts'
import { selectorMatches } from '../../base/label-selector.ts'
import { memoize, memoizePair } from '../../base/memoize.ts'

/** Indexes the budgets by namespace and one label of their selector, so that a pod is not matched against every budget. */
const byLabel = memoize((budgets: readonly DisruptionBudget[]) =>
  Map.groupBy(
    budgets,
    ({ metadata, spec }) => `${metadata.namespace}/${Object.entries(spec?.selector?.matchLabels ?? {}).at(-1) ?? ''}`,
  ),
)

/** Returns the budgets that cover the pod. The eviction API refuses to evict a pod that has more than one. */
export function budgetsOf(pod: TrimmedPod, budgets: readonly DisruptionBudget[]): readonly DisruptionBudget[] {
  const { namespace, labels = NO_LABELS } = pod.metadata
  return budgets.length === 0 ? [] : byLabels(budgets)(labels, namespace)
}

const NO_LABELS = {}

/** The replicas of a workload share their labels, so only the first is matched against the budgets. */
const byLabels = memoize((budgets: readonly DisruptionBudget[]) =>
  memoizePair((labels: Readonly<Record<string, string>>, namespace: string | undefined): readonly DisruptionBudget[] =>
    ['', ...Object.entries(labels)]
      .flatMap((label) => byLabel(budgets).get(`${namespace}/${label}`) ?? [])
      .filter(({ spec }) => selectorMatches(spec?.selector, labels)),
  ),
)

export function budgetName({ metadata }: DisruptionBudget): string {
  return `${metadata.namespace ?? ''}/${metadata.name}`
}

/**
 * Returns a message if Kubernetes cannot compute the budget, which then allows no eviction. The usual cause is that the
 * pods' owner has no scale subresource.
 */
export function budgetFailure({ status }: DisruptionBudget): string | undefined {
  const failure = status?.conditions?.find(({ reason }) => reason === 'SyncFailed')
  return failure && `the budget cannot be computed (${failure.message}): give it a whole number as minAvailable`
}

/**
 * Classifies a PodDisruptionBudget by its status:
 * - `open`: it allows an eviction now.
 * - `closed`: it will allow an eviction once more of its pods are healthy.
 * - `never`: it requires all of its pods to be healthy.
 * - `unknown`: its status is missing or out of date.
 */
export function budgetState({ metadata, status }: DisruptionBudget): 'open' | 'closed' | 'never' | 'unknown' {
  const { disruptionsAllowed, expectedPods = 0, desiredHealthy = 0, observedGeneration = 0 } = status ?? {}
  if (disruptionsAllowed === undefined || observedGeneration < (metadata.generation ?? 0)) return 'unknown'
  if (disruptionsAllowed > 0) return 'open'
  return expectedPods <= desiredHealthy ? 'never' : 'closed'
}

/**
 * Returns true if the pod is not Ready and the budget's `unhealthyPodEvictionPolicy` lets it be evicted, even when the
 * budget allows no disruptions.
 */
export function exemptsUnready({ spec, status }: DisruptionBudget, pod: TrimmedPod): boolean {
  if (hasReadyCondition(pod)) return false
  const { currentHealthy = 0, desiredHealthy = 0 } = status ?? {}
  return spec?.unhealthyPodEvictionPolicy === 'AlwaysAllow' || (desiredHealthy > 0 && currentHealthy >= desiredHealthy)
}

/**
 * Returns the budgets that deleting `pod` would violate, if all pods in `leaving` are deleted at once. If a budget
 * allows one eviction and two of its pods are deleted, it is returned for both pods, because either could be the one
 * too many.
 */
export function overriddenBudgets(
  pod: TrimmedPod,
  leaving: readonly TrimmedPod[],
  budgets: readonly DisruptionBudget[],
): readonly DisruptionBudget[] {
  const protecting = (one: TrimmedPod): readonly DisruptionBudget[] =>
    isFinished(one) || isDeleting(one) || one.status?.phase === 'Pending'
      ? []
      : budgetsOf(one, budgets).filter((budget) => !exemptsUnready(budget, one))
  return protecting(pod).filter((budget) => {
    if (budgetState(budget) !== 'open') return true
    const lost = leaving.filter((one) => protecting(one).includes(budget))
    return lost.length > (budget.status?.disruptionsAllowed ?? 0)
  })
}
