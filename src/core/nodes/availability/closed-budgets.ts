/**
 * Decides when an operation waits for a closed PodDisruptionBudget, which is one that allows no eviction.
 *
 * An operator may close its budget after each move, as Elasticsearch's does while it rebalances. Kobe therefore records
 * the budgets that are open when a batch begins, and waits for those. Other operators move their primary and open their
 * budget only when they see a cordon. Such a budget is closed when a batch begins, so it is never recorded or waited
 * for.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../../api/builtin/policy.ts'
import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoizePair } from '../../../base/memoize.ts'
import { budgetName, budgetState } from '../../drain/budgets.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { podName } from '../../drain/pod.ts'
import { judgePod, schedulingFailureOf } from '../../placement/pending-pods.ts'
import { drainPolicyOf } from '../limits/drain-policy.ts'
import type { ClusterNode } from '../model.ts'
import type { Problem } from '../state/problem.ts'
import { isForced, podsOn, type RunFacts } from '../state/run-facts.ts'
import { hasForeignCordon } from '../state/step.ts'
import { unsettledPods } from './evicted-pods.ts'
import { isUnready } from './pod-health.ts'
import { startsFirst } from './start-first.ts'
import { budgetsCovering, isReadyPod, nodeNameOf } from './workloads.ts'

const evictablePods = (facts: RunFacts, members: readonly ClusterNode[]): TrimmedPod[] =>
  members.flatMap(({ name }) => podsOn(facts, name)).filter((pod) => needsNewPlace(pod) && isReadyPod(facts, pod))

const openBudgets = ({ lock, observed }: RunFacts): string[] | undefined =>
  lock.openBudgets ?? observed.cluster.status?.openBudgets

/**
 * Returns the recorded PodDisruptionBudgets that the next attempt of a failed operation should also wait for. There are
 * none if this attempt failed waiting for one, because that budget may open only after a cordon, so the next attempt
 * cordons first.
 */
export const openBudgetsAfter = (facts: RunFacts, { phase, reason }: Outcome): string[] | undefined =>
  phase === 'Succeeded' || reason === NodeReason.BudgetClosed ? undefined : openBudgets(facts)

/**
 * Returns `status.operation.openBudgets` for a new batch of these nodes: the recorded budgets, plus those of their pods
 * that are open now.
 */
export function openBudgetsWith(facts: RunFacts, members: readonly ClusterNode[]): string[] {
  const open = evictablePods(facts, members)
    .flatMap((pod) => budgetsCovering(facts, pod))
    .filter((budget) => budgetState(budget) === 'open')
  return [...new Set([...open.map(budgetName).sort(), ...(openBudgets(facts) ?? [])])]
}

/**
 * Returns true if the operation waits for this PodDisruptionBudget to allow evictions again. It does not wait if the
 * user has chosen to skip or force blocked drains.
 */
export const isAwaitedBudget = (facts: RunFacts, name: string): boolean =>
  facts.spec.drain.onTimeout === 'Fail' &&
  !isForced(facts) &&
  !facts.profile.drainsPlainly &&
  openBudgets(facts)?.includes(name) === true

const closedOver = (facts: RunFacts, pod: TrimmedPod): DisruptionBudget[] =>
  budgetsCovering(facts, pod).filter(
    (budget) =>
      ['never', 'closed'].includes(budgetState(budget)) &&
      isAwaitedBudget(facts, budgetName(budget)) &&
      !startsFirst(facts, pod),
  )

const problemOf = (budget: DisruptionBudget, pod: TrimmedPod): Problem => ({
  reason: NodeReason.BudgetClosed,
  message: `PodDisruptionBudget ${budgetName(budget)} has closed since it allowed an eviction, so ${podName(pod)} stays on ${nodeNameOf(pod)} until it opens again`,
})

/**
 * Returns the closed PodDisruptionBudget that delays cordoning these nodes, as a problem. A budget is ignored if one of
 * its pods is unschedulable or is not Ready on these nodes, because going ahead may repair that pod.
 */
export function closedBudgetProblem(facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined {
  if (openBudgets(facts) === undefined) return undefined
  const mayBeMended = (budget: DisruptionBudget): boolean =>
    (facts.observed.scheduling?.pods ?? []).some(
      (pod) =>
        (schedulingFailureOf(pod) ||
          (isUnready(pod, facts.now) && going.some(({ name }) => name === nodeNameOf(pod)))) &&
        budgetsCovering(facts, pod).includes(budget),
    )
  for (const pod of evictablePods(facts, going)) {
    const budget = closedOver(facts, pod).find((one) => !mayBeMended(one))
    if (budget !== undefined) return problemOf(budget, pod)
  }
  return undefined
}

/**
 * Returns a problem if the pod's PodDisruptionBudget was open earlier and now allows no disruption at all. The pod then
 * waits for the budget. There is no problem if the user has changed the drain timeout.
 */
export function closedDuringDrain(facts: RunFacts, pod: TrimmedPod): Problem | undefined {
  const budget = closedOver(facts, pod).find((one) => budgetState(one) === 'never')
  return budget && drainPolicyOf(facts.observed).maxTimeoutMs ? problemOf(budget, pod) : undefined
}

/** The most Pending pods of one budget for which Kobe looks for a cordoned node. Each search checks every node. */
const MAX_JUDGED_PODS = 5

/**
 * Returns advice if a pod of the budget is Pending only because somebody else has cordoned a node. The budget then does
 * its job, and relaxing it would take down the pods that are left.
 */
export const cordonAdvice = memoizePair((facts: RunFacts, name: string): string | undefined => {
  const { scheduling, members } = facts.observed
  const uncordoned = new Set(members.flatMap((one) => (hasForeignCordon(one.node) ? one.name : [])))
  if (scheduling === undefined || uncordoned.size === 0) return undefined
  const pending = unsettledPods(facts).filter(
    (pod) => schedulingFailureOf(pod) && budgetsCovering(facts, pod).some((budget) => budgetName(budget) === name),
  )
  for (const pod of pending.slice(0, MAX_JUDGED_PODS)) {
    const { to = '' } = judgePod(scheduling, pod, { uncordoned })
    if (uncordoned.has(to) && judgePod(scheduling, pod).verdict === 'DoesNotFit')
      return `${podName(pod)} is Pending because somebody else has cordoned ${to}, so run \`kubectl uncordon ${to}\` once they are done`
  }
  return undefined
})
