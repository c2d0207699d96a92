/** Keeps serving pods on draining nodes until the targets have shown that they can run pods, and each workload in particular. */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { needsNewPlace } from '../../../drain/filters.ts'
import { belongsToNode } from '../../../drain/pod.ts'
import type { Problem } from '../../state/problem.ts'
import { isForced, podsOn, type RunFacts } from '../../state/run-facts.ts'
import type { Kept } from '../eviction-rules.ts'
import { evictionOrderIn } from '../kept-by-sets.ts'
import { causeOfShortage, workloadHealth } from '../workload-health.ts'
import { isEndpoint, leavingWorkloads, nodeNameOf, type Workload } from '../workloads.ts'
import { failingOnTargets } from './moved-pods.ts'
import { hasPodsWaitingForBatch, isTrialOverdue, nodesAwaitingProof, openTrialProblem, proofProblem } from './proof.ts'
import { serviceSoakProblem } from './service-soak.ts'
import { fitsOnTarget, isUntried, witnessesOf } from './untried.ts'

const isMovable = (pod: TrimmedPod): boolean => isEndpoint(pod) && !belongsToNode(pod)

/**
 * Returns the pods that must stay because moved pods fail on targets, or the first has not been Ready there for the
 * soak time. A forced drain does not wait for the soak, because at its deadline it would delete pods that it never
 * tried to evict.
 */
export function keptForProof(facts: RunFacts): Kept[] {
  const isFirst = !isForced(facts) && !facts.lock.proven
  const unproven = isFirst ? (serviceSoakProblem(facts, 'Trial') ?? proofProblem(facts)) : undefined
  const problem = failingOnTargets(facts) ?? unproven
  if (problem === undefined) return []
  return nodesAwaitingProof(facts)
    .flatMap(({ name }) => podsOn(facts, name))
    .filter(isMovable)
    .map((pod) => ({ pod, problem }))
}

/**
 * Lets each untried workload move one pod at a time, and none while one of its pods is on trial. The pod that goes is
 * the first that the other rules have let go, so they still decide the order.
 */
export function keptWhileUntried(facts: RunFacts, keptEarlier: readonly Kept[]): Kept[] {
  if (!facts.lock.proven || isForced(facts) || isTrialOverdue(facts) || hasPodsWaitingForBatch(facts)) return []
  const from = new Set(nodesAwaitingProof(facts).map(({ name }) => name))
  const staying = new Set(keptEarlier.map(({ pod }) => pod))
  return leavingWorkloads(facts)
    .filter((workload) => isUntried(facts, workload))
    .flatMap((workload): Kept[] => {
      const pods = workload.pods
        .filter((pod) => from.has(nodeNameOf(pod)) && isMovable(pod) && needsNewPlace(pod) && !staying.has(pod))
        .toSorted(evictionOrderIn(facts))
      const problem = untriedProblem(facts, workload)
      if (problem !== undefined) return pods.map((pod) => ({ pod, problem }))
      return pods.length > 1 && pods[0] && fitsOnTarget(facts, pods[0])
        ? pods.slice(1).map((pod) => ({ pod, problem: undefined }))
        : []
    })
}

/** Returns why no further pod of an untried workload may move now: one is on trial, or on its way. */
function untriedProblem(facts: RunFacts, workload: Workload): Problem | undefined {
  if (witnessesOf(facts, workload).length > 0) return serviceSoakProblem(facts, 'Trial') ?? openTrialProblem(facts)
  if (workloadHealth(facts, workload).awaitedSuccessors === 0) return undefined
  const { reason, message } = causeOfShortage(facts, workload)
  return { reason, message: `${workload.name} moves one pod at a time until it is tried (${message})` }
}
