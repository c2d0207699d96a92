/**
 * Detects pods that their controller recreates on the node being drained, because they tolerate the cordon or set
 * `nodeName`. Evicting them would never end. Once they have come back, the drain leaves them there if their
 * PodDisruptionBudgets allow it.
 */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf } from '../../api/resource.ts'
import { budgetsOf } from './budgets.ts'
import type { DrainObserved, EvictionHistory } from './model.ts'
import { podName, toleratesCordon } from './pod.ts'

export const workloadOf = (pod: TrimmedPod): string => controllerOf(pod)?.uid ?? podName(pod)

/** Returns 0 for a pod that was on the node before its workload's first eviction, 1 for the replacement of such a pod, and so on. */
const generationOf = (pod: TrimmedPod, history: EvictionHistory | undefined): number =>
  history?.generations.get(pod.metadata.uid) ?? history?.nextGeneration.get(workloadOf(pod)) ?? 0

/**
 * Returns the eviction history after a reconcile. `pods` were observed before that reconcile's evictions, and `memory`
 * has the responses to them.
 */
export function recordEvictions({
  pods,
  memory,
  history,
}: Pick<DrainObserved, 'pods' | 'memory' | 'history'>): EvictionHistory {
  const nextGeneration = new Map(history?.nextGeneration)
  for (const pod of pods) {
    if (isFinished(pod) || memory.get(pod.metadata.uid)?.last.answer !== 'Accepted') continue
    const workload = workloadOf(pod)
    nextGeneration.set(workload, Math.max(nextGeneration.get(workload) ?? 0, generationOf(pod, history) + 1))
  }
  return { nextGeneration, generations: new Map(pods.map((pod) => [pod.metadata.uid, generationOf(pod, history)])) }
}

/**
 * Returns true if the pod has been recreated on the drained node after an eviction. A pod that does not tolerate the
 * cordon counts only the second time, because the first replacement may have been scheduled just before the cordon.
 */
export const hasReturned = (pod: TrimmedPod, history: EvictionHistory | undefined): boolean =>
  generationOf(pod, history) >= (toleratesCordon(pod) ? 1 : 2)

/**
 * Returns true if the pod's PodDisruptionBudgets allow it to go down with the node, together with the other pods that
 * were recreated there.
 */
export function budgetsAllowStaying(
  pod: TrimmedPod,
  { pods, budgets, history }: Pick<DrainObserved, 'pods' | 'budgets' | 'history'>,
): boolean {
  return budgetsOf(pod, budgets).every((budget) => {
    const lost = pods.filter(
      (one) => hasReadyCondition(one) && hasReturned(one, history) && budgetsOf(one, [budget]).length > 0,
    )
    return lost.length <= (budget.status?.disruptionsAllowed ?? 0)
  })
}
