/**
 * Checks that what was Ready before the operation is Ready again, which must be so before the next batch starts, a
 * drained machine is terminated, or the operation succeeds. The most specific cause is reported, in this order: pods
 * without a node, crashing pods, too few Ready pods, DaemonSets.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { podName } from '../../drain/pod.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import type { TimedProblem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { daemonsProblem } from './daemons.ts'
import { byController, displacedPods } from './evicted-pods.ts'
import { failureOf } from './pod-health.ts'
import { podState } from './pod-state.ts'
import { excusedPods, failingOnTargets } from './proof/moved-pods.ts'
import { describeShortage, disturbedWorkloads, healthOfPod, shortfall, type WorkloadHealth } from './workload-health.ts'
import { nodeNameOf, unreadableWorkloads } from './workloads.ts'

export function recoveryProblem(
  facts: RunFacts,
  acceptsNoRoom = false,
  waiting: readonly TrimmedPod[] = [],
): TimedProblem | undefined {
  if (!facts.requires.readyPods) return undefined
  return (
    unreadableWorkloads(facts) ??
    (acceptsNoRoom ? undefined : pendingProblem(facts, waiting)) ??
    failingProblem(facts) ??
    failingOnTargets(facts) ??
    shortageProblem(facts, acceptsNoRoom, waiting) ??
    daemonsProblem(facts)
  )
}

/**
 * Returns what has not recovered yet, for the check before the operation ends or terminates a drained machine. With
 * `allowNoRoom`, pods without a node are accepted. So are the pods in `waiting`, and what their workloads lack for them.
 */
export const strandedProblem = (facts: RunFacts, waiting: readonly TrimmedPod[] = []): TimedProblem | undefined =>
  recoveryProblem(facts, !facts.requires.room, waiting)

export function pendingProblem(facts: RunFacts, waiting: readonly TrimmedPod[] = []): TimedProblem | undefined {
  const pods = displacedPods(facts).filter((pod) => podState(facts, pod).excuse === undefined && !waiting.includes(pod))
  if (pods.length === 0) return undefined
  const [why = 'the scheduler has not placed them yet'] = pods.flatMap((pod) => schedulingFailureOf(pod) ?? [])
  const message = `evicted pods have no node: ${someOf(pods.map(podName))} (${facts.observed.autoscalerEvent ?? why})`
  return { reason: NodeReason.PodsPending, message, since: oldest(pods.map((pod) => healthOfPod(facts, pod))) }
}

/**
 * Returns a problem if replacements of evicted pods are scheduled but fail, which is often the only sign of a bad node
 * image. They are ignored while their workload has as many Ready pods as before the eviction, unless it opts out of
 * that count.
 */
function failingProblem(facts: RunFacts): TimedProblem | undefined {
  if (facts.lock.evicted === undefined) return undefined
  const failing = byController(facts, (pod) => {
    const { kind, excuse } = podState(facts, pod)
    return kind === 'Failing' && excuse === undefined
  })
  // Each controller may have as many failing pods as it had pending or unready ones before the eviction.
  const added = facts.lock.evicted.flatMap(({ uid }) => failing.get(uid)?.slice(excusedPods(facts, uid)) ?? [])
  const pods = added.filter((pod) => {
    const health = healthOfPod(facts, pod)
    return health === undefined || health.workload.optsOut || health.shortage !== undefined
  })
  if (pods[0] === undefined) return undefined
  const message = `evicted pods fail on their new nodes: ${someOf(pods.map(podName))} (${failureOf(pods[0], facts.now)} on ${nodeNameOf(pods[0])})`
  return { reason: NodeReason.PodsFailing, message, since: oldest(pods.map((pod) => healthOfPod(facts, pod))) }
}

function shortageProblem(
  facts: RunFacts,
  acceptsNoRoom: boolean,
  waiting: readonly TrimmedPod[],
): TimedProblem | undefined {
  const isWaiting = (pod: TrimmedPod): boolean => waiting.includes(pod)
  const onlyWaits = (health: WorkloadHealth): boolean =>
    health.unready.some(isWaiting) && shortfall(health, health.baseline, isWaiting) === 0
  const short = disturbedWorkloads(facts).filter(
    (health) => health.shortage && !(acceptsNoRoom && health.shortage.isForRoom) && !onlyWaits(health),
  )
  if (short.length === 0) return undefined
  return {
    reason: NodeReason.PodsNotReady,
    message: someOf(short.map((health) => describeShortage(facts, health))),
    since: oldest(short),
  }
}

/**
 * Returns when the oldest of these shortages of Ready pods began. Each is timed separately, so that a series of brief
 * ones never adds up to a timeout.
 */
const oldest = (short: readonly (WorkloadHealth | undefined)[]): number =>
  short.reduce((first, health) => Math.min(first, health?.shortage?.since ?? 0), Number.POSITIVE_INFINITY)
