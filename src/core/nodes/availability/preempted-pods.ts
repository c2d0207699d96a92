/**
 * Finds the Ready pods that will be preempted by the replacements of evicted pods. The scheduler deletes them without
 * an eviction, so a drain must not count on them.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { priorityOf } from '../../placement/find-place.ts'
import { victimsOfPod } from '../../placement/preemption.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { unsettledPods } from './evicted-pods.ts'
import { createdAt } from './pod-health.ts'
import { podState } from './pod-state.ts'
import { healthOfPod, SCHEDULING_MS } from './workload-health.ts'
import { isReadyPod, nodeNameOf } from './workloads.ts'

export function readyVictimsOf(facts: RunFacts, pod: TrimmedPod): TrimmedPod[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined) return []
  return victimsOfPod(scheduling, pod, facts.entries.keys()).filter((victim) => isReadyPod(facts, victim))
}

/** Returns the Ready pods that the scheduler is expected to preempt for the replacements of already evicted pods. */
export function pendingVictims(facts: RunFacts): TrimmedPod[] {
  const mayStillPreempt = (pod: TrimmedPod): boolean => {
    const { kind, isDisplaced } = podState(facts, pod)
    if (kind === 'Terminating') return facts.entries.has(nodeNameOf(pod)) && !!healthOfPod(facts, pod)?.uncreated
    // If the scheduler has nominated no node within `SCHEDULING_MS`, it is assumed to have decided against preemption.
    return !!isDisplaced && (!!pod.status?.nominatedNodeName || facts.now < createdAt(pod) + SCHEDULING_MS)
  }
  return unsettledPods(facts)
    .filter((pod) => priorityOf(pod) > 0 && mayStillPreempt(pod))
    .flatMap((pod) => readyVictimsOf(facts, pod))
}
