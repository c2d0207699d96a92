/**
 * What was Ready before the operation touched it must be Ready again before the next batch starts, a drained machine is terminated, or
 * the operation succeeds. The most specific cause is reported: no node, a crash, too few Ready pods, a DaemonSet.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { podName } from '../../drain/pod.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import { someOf } from '../../some-of.ts'
import { podsGivenUp } from '../limits/local-data.ts'
import { overridesOf } from '../state/overrides.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { momentOf } from '../state/run-facts.ts'
import { daemonsProblem } from './daemons.ts'
import { displacedPods, excusedPods, failingProblem, pendingProblem } from './evicted-pods.ts'
import { failureOf } from './pod-health.ts'
import type { Workload } from './workloads.ts'
import {
  availableCount,
  creationRefusal,
  findWorkload,
  isLive,
  isReadyPod,
  readyPods,
  shortfall,
  storedNumber,
  unreadableWorkloads,
} from './workloads.ts'

export function recoveryProblem(facts: RunFacts, excused = excusedPods(facts)): Problem | undefined {
  if (overridesOf(facts.observed).allowPendingPods) return undefined
  return (
    unreadableWorkloads(facts) ??
    pendingProblem(facts, excused) ??
    failingProblem(facts) ??
    shortageProblem(facts, excused) ??
    daemonsProblem(facts)
  )
}

/** Checked before the operation ends or terminates a drained machine. With `allowNoRoom`, pods without a node are expected then. */
export const strandedProblem = (facts: RunFacts): Problem | undefined =>
  recoveryProblem(facts, overridesOf(facts.observed).allowNoRoom ? new Set(displacedPods(facts)) : undefined)

/** A pod without a readiness probe is Ready until its first crash, so the first successors are watched for a moment. */
export function soakProblem({ lock: { soakUntil }, now }: RunFacts): Problem | undefined {
  if (now >= momentOf(soakUntil, 0)) return undefined
  return { reason: NodeReason.Baking, message: `the pods of the first batch must stay Ready until ${soakUntil}` }
}

export function shortWorkloads(facts: RunFacts, excused = excusedPods(facts)): { workload: Workload; ready: number }[] {
  const givenUp = podsGivenUp(facts.observed)
  const isExcused = (pod: TrimmedPod): boolean => excused.has(pod) || givenUp.has(podName(pod))
  return (facts.lock.workloads ?? []).flatMap(({ uid }) => {
    const workload = findWorkload(facts, uid)
    const ready = workload === undefined ? 0 : storedNumber(facts, workload)
    return workload !== undefined && shortfall(facts, workload, ready, isExcused) > 0 ? { workload, ready } : []
  })
}

function shortageProblem(facts: RunFacts, excused: ReadonlySet<TrimmedPod>): Problem | undefined {
  const short = shortWorkloads(facts, excused).map(({ workload, ready }) => describeShortage(facts, workload, ready))
  return short.length === 0 ? undefined : { reason: NodeReason.PodsNotReady, message: someOf(short) }
}

export function describeShortage(facts: RunFacts, workload: Workload, before: number): string {
  const count = `${readyPods(facts, workload).length} of ${plural(Math.min(before, workload.wanted), 'pod')}`
  return `${workload.name} has ${count} Ready (${causeOfShortage(facts, workload).message})`
}

/** Why the workload's successors are not Ready. */
export function causeOfShortage(facts: RunFacts, workload: Workload): Problem {
  const live = workload.pods.filter(isLive)
  const unready = live.filter((pod) => !isReadyPod(facts, pod))
  const notReady = (message: string): Problem => ({ reason: NodeReason.PodsNotReady, message })
  if (availableCount(facts, workload) < Math.min(live.length - unready.length, workload.wanted))
    return notReady('its minReadySeconds have not passed')
  const refusal = unready.length === 0 || live.length < workload.wanted ? creationRefusal(facts, workload) : undefined
  if (refusal !== undefined) return notReady(`its pods cannot be created: ${refusal}`)
  for (const pod of unready) {
    const [unschedulable, failure] = [schedulingFailureOf(pod), failureOf(pod, facts.now)]
    if (unschedulable)
      return { reason: NodeReason.PodsPending, message: `${podName(pod)} has no node: ${unschedulable}` }
    if (failure) return { reason: NodeReason.PodsFailing, message: `${podName(pod)} fails: ${failure}` }
  }
  return notReady(
    unready.length === 0 ? 'a successor has yet to be created' : `not Ready: ${someOf(unready.map(podName))}`,
  )
}
