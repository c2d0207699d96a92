/** Finds the Ready pods that successors are going to preempt. The scheduler takes them without an eviction, so a drain must not rely on them. */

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

/** Returns the victims of earlier evictions that the scheduler has yet to delete. */
export function pendingVictims(facts: RunFacts): TrimmedPod[] {
  const mayStillPreempt = (pod: TrimmedPod): boolean => {
    const { kind, isDisplaced } = podState(facts, pod)
    if (kind === 'Terminating') return facts.entries.has(nodeNameOf(pod)) && !!healthOfPod(facts, pod)?.uncreated
    // A scheduler that has nominated no node in time has decided against a preemption.
    return !!isDisplaced && (!!pod.status?.nominatedNodeName || facts.now < createdAt(pod) + SCHEDULING_MS)
  }
  return unsettledPods(facts)
    .filter((pod) => priorityOf(pod) > 0 && mayStillPreempt(pod))
    .flatMap((pod) => readyVictimsOf(facts, pod))
}
