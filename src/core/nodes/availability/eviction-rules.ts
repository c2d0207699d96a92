/**
 * Implements four of the rules that keep pods on a node that is being drained: for admission webhooks, for rolling
 * updates, for the order of a StatefulSet, and for closed PodDisruptionBudgets. `index.ts` lists all rules.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { memoize } from '../../../base/memoize.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { podName } from '../../drain/pod.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { irreplaceableMembers } from './blocking-pods.ts'
import { closedDuringDrain } from './closed-budgets.ts'
import { groupOf } from './groups.ts'
import { hasUnbudgetedMembers } from './pod-sets.ts'
import { awaitingRestart } from './start-first.ts'
import { webhookOrder } from './webhook-order.ts'
import { causeOfShortage, workloadHealth } from './workload-health.ts'
import { isLeaving, leavingWorkloads, type Workload } from './workloads.ts'

export interface Kept {
  readonly pod: TrimmedPod
  /** What the pod waits for, or undefined if the pod only lets another pod be evicted first. */
  readonly problem: Problem | undefined
}

/**
 * Returns the pods that must not be evicted yet. A rule receives the pods that earlier rules keep, because those still
 * count as available. A rule for drains judges the pods on the batch's nodes, and any other rule judges `pods`.
 */
export type Rule = (facts: RunFacts, keptEarlier: readonly Kept[], pods: readonly TrimmedPod[]) => readonly Kept[]

export function notKept(pods: readonly TrimmedPod[], kept: readonly Kept[]): TrimmedPod[] {
  const staying = new Set(kept.map(({ pod }) => pod))
  return pods.filter((pod) => !staying.has(pod))
}

export function untilSuccessor(facts: RunFacts, pod: TrimmedPod, workload: Workload, more = ''): Problem {
  const { reason, message } = causeOfShortage(facts, workload)
  return { reason, message: `${podName(pod)} stays until ${workload.name} has a Ready successor (${message})${more}` }
}

/** Returns the workload's Ready pods that the drains of the batch have to move. */
const podsToMove = (facts: RunFacts, workload: Workload): TrimmedPod[] =>
  workloadHealth(facts, workload)
    .ready.flatMap((pod) => groupOf(facts, pod))
    .filter((pod) => isLeaving(facts, pod) && needsNewPlace(pod))

/** Returns true if the batch would evict a pod that its StatefulSet would not recreate, and the StatefulSet has no PodDisruptionBudget. */
function wouldLoseMember(facts: RunFacts, workload: Workload): boolean {
  if (!hasUnbudgetedMembers(facts, workload)) return false
  const moving = podsToMove(facts, workload)
  return irreplaceableMembers(facts, workload).some((pod) => moving.includes(pod))
}

/**
 * Returns the Ready pods that the batch has to evict. It leaves out workloads whose pods are all kept anyway: those
 * that a rolling update moves, and StatefulSets that would not recreate a pod.
 */
export const evictionCandidates = memoize((facts: RunFacts): readonly TrimmedPod[] =>
  leavingWorkloads(facts)
    .filter((workload) => awaitingRestart(facts, workload) === undefined && !wouldLoseMember(facts, workload))
    .flatMap((workload) => podsToMove(facts, workload)),
)

/** Keeps a pod whose replacement would be created while its admission webhook is down, and the webhook's own pod if that must go last. */
export function keptForWebhooks(facts: RunFacts): Kept[] {
  return webhookOrder(facts).kept.map(({ pod, awaited }) => ({
    pod,
    problem: awaited && untilSuccessor(facts, pod, awaited, '; it serves a webhook for this pod'),
  }))
}

/** Keeps the pods that a rolling update replaces, because an eviction would stop them before the new pod is Ready. */
export function keptForRollingUpdates(facts: RunFacts): Kept[] {
  return leavingWorkloads(facts).flatMap((workload) => {
    const pods = awaitingRestart(facts, workload) ?? []
    return pods.map((pod) => ({ pod, problem: untilSuccessor(facts, pod, workload, '; its rollout is unfinished') }))
  })
}

/** Keeps the pods of a StatefulSet that would not recreate them, because a pod with a lower ordinal is not Ready. */
export function keptForEarlierMembers(facts: RunFacts): Kept[] {
  return leavingWorkloads(facts)
    .filter((workload) => wouldLoseMember(facts, workload))
    .flatMap((workload) =>
      podsToMove(facts, workload).map((pod) => ({ pod, problem: untilSuccessor(facts, pod, workload) })),
    )
}

/**
 * Keeps the pods whose PodDisruptionBudget has temporarily stopped allowing evictions, because the refused evictions
 * would fail the drain.
 */
export function keptByClosedBudgets(facts: RunFacts): Kept[] {
  return evictionCandidates(facts).flatMap((pod) => {
    const problem = closedDuringDrain(facts, pod)
    return problem === undefined ? [] : { pod, problem }
  })
}
