/** Plans the drain as one step of a node. Restarts, upgrades, rotations and scale-downs all use it. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { IS_BLOCKING } from '../../drain/model.ts'
import { podName } from '../../drain/pod.ts'
import { mustStay } from '../availability/blocking-pods.ts'
import { cordonAdvice } from '../availability/closed-budgets.ts'
import { keptProblem } from '../availability/index.ts'
import { nodesAwaitingProof, proofProblem } from '../availability/proof/proof.ts'
import { serviceSoakProblem } from '../availability/proof/service-soak.ts'
import { dueTrialProblem } from '../availability/proof/trial-pod.ts'
import { healthOfPod } from '../availability/workload-health.ts'
import { leavingNodes, nodeNameOf } from '../availability/workloads.ts'
import { describeIfDown } from '../limits/unreachable.ts'
import type { ClusterNode, DrainFacts } from '../model.ts'
import { awaitLoadBalancers } from '../neighbours/guards.ts'
import { isCancelled, isSuperseded } from '../state/cancellation.ts'
import type { Problem } from '../state/problem.ts'
import { deadlineOf, drainStart, isForced, notDoneInTime, podsOn, type RunFacts } from '../state/run-facts.ts'
import { failStep, type NextStep, skipStep } from '../state/step-view.ts'
import { drainTimeoutSetting, nodeTimeoutSetting } from '../state/timeouts.ts'
import { drainOverrides } from './drain-overrides.ts'
import { afterDrainHooks } from './hook-steps.ts'
import { fitsElsewhere } from './suspicion.ts'

/**
 * How long a drain must have run before a cancellation abandons it. PodDisruptionBudgets block evictions briefly in
 * every healthy drain.
 */
const CANCEL_GRACE_MS = 30_000

const isBlocked = (drain: DrainFacts | undefined): boolean =>
  drain?.blockers?.some(({ cause }) => IS_BLOCKING[cause]) ?? false

/** Whether a cancelled or superseded operation has stopped waiting for pods. */
export const isAbandoned = (facts: RunFacts, node: string): boolean =>
  isCancelled(facts.observed) && facts.now >= drainStart(facts, node) + CANCEL_GRACE_MS

/**
 * Returns true if the drain is given up after the grace period. A cancelled operation gives up any drain, and a
 * superseded one only a drain that is blocked.
 */
export const isDrainAbandoned = (facts: RunFacts, { name, drain }: ClusterNode): boolean =>
  isAbandoned(facts, name) && (!isSuperseded(facts.observed) || isBlocked(drain))

export const timedOut = (facts: RunFacts, { reason, message }: Problem): NextStep =>
  failStep(reason, notDoneInTime(facts, message).message)

/** Returns the drain's message without the node's name, which is put in front of every message about a node anyway. */
const detailsOf = ({ progress, message }: DrainFacts): string => progress?.details ?? message

function failedDrain(facts: RunFacts, member: ClusterNode, drain: DrainFacts): NextStep {
  const down = describeIfDown(facts, member)
  if (down !== undefined) return failStep(NodeReason.DrainFailed, down, 'NodeDown')
  const { deadline = Number.POSITIVE_INFINITY, progress } = drain
  const limit =
    deadline < deadlineOf(facts, member.name) ? drainTimeoutSetting(facts.spec) : nodeTimeoutSetting(facts.spec)
  const message = `drain: ${detailsOf(drain)}${facts.now < deadline ? '' : `; the time of ${limit} is over`}`
  const budgets = drain.blockers?.flatMap(({ cause, budgets = [] }) => (cause === 'BudgetExhausted' ? budgets : []))
  const advice = budgets?.map((name) => cordonAdvice(facts, name)).find(Boolean)
  return advice && progress?.cause?.reason === 'BudgetExhausted'
    ? failStep(NodeReason.DrainFailed, `${message}; ${advice}`, 'ForeignCordon')
    : failStep(NodeReason.DrainFailed, message, progress?.cause?.reason)
}

export const describeAbandoned = (drain: DrainFacts | undefined): string =>
  drain?.outcome === 'Drained'
    ? 'cancelled after its drain'
    : `drain cancelled${drain === undefined ? '' : `: ${detailsOf(drain)}`}`

/**
 * Returns the next step of the node's drain. It returns undefined once the node is empty and out of the load balancers,
 * its AfterDrain hooks have run, and it need not stay up until the change is proven on other nodes.
 */
export function drainStep(facts: RunFacts, member: ClusterNode): NextStep | undefined {
  const { drain, name, node } = member
  if (node === undefined) return undefined
  const kept = keptProblem(facts, member)
  if (kept !== undefined && facts.now >= deadlineOf(facts, name)) return timedOut(facts, kept)
  switch (drain?.outcome) {
    case 'Drained':
      return afterDrain(facts, member)
    case 'Failed':
      if (isCancelled(facts.observed)) return skipStep(describeAbandoned(drain))
      return failedDrain(facts, member, drain)
    case 'Skipped':
      return skipStep(`drain: ${detailsOf(drain)}`)
    default: {
      if (isDrainAbandoned(facts, member)) return skipStep(describeAbandoned(drain))
      const action = {
        kind: 'DrainNode',
        node: name,
        startedAt: drainStart(facts, name),
        deadline: deadlineOf(facts, name),
        overrides: drainOverrides(facts, member),
      } as const
      return omitUndefined({
        step: 'Draining',
        action,
        waits: kept?.message ?? drain?.progress?.details ?? drain?.message,
        forPods: kept !== undefined,
      })
    }
  }
}

export const reasonToStayUp = (facts: RunFacts): Problem | undefined =>
  proofProblem(facts, true) ??
  dueTrialProblem(facts) ??
  serviceSoakProblem(facts, 'Trial') ??
  serviceSoakProblem(facts, 'Drain')

function afterDrain(facts: RunFacts, member: ClusterNode): NextStep | undefined {
  const returned = keepForReturnedPods(facts, member)
  if (returned !== undefined) return returned
  const unproven = nodesAwaitingProof(facts).includes(member) ? reasonToStayUp(facts) : undefined
  if (unproven !== undefined) return { step: 'Draining', waits: unproven.message, forPods: true }
  return awaitLoadBalancers(facts, member) ?? afterDrainHooks(facts, member)
}

/**
 * Returns a step that keeps the node up if it has the only Ready pods of a workload of two or more. The node waits while
 * another pod may still become Ready elsewhere, and otherwise fails. Pods that fit on no other node do not keep it.
 */
function keepForReturnedPods(facts: RunFacts, { name, drain }: ClusterNode): NextStep | undefined {
  const { returned = [] } = drain ?? {}
  if (returned.length === 0 || isForced(facts) || facts.entries.get(name)?.upgrade !== undefined) return undefined
  const leaving = new Set(leavingNodes(facts).keys())
  const isLeaving = (pod: TrimmedPod): boolean => leaving.has(nodeNameOf(pod))
  const isLast = (pod: TrimmedPod): boolean => {
    const { mayBlock, workload, ready = [] } = healthOfPod(facts, pod) ?? {}
    return mayBlock === true && (workload?.wanted ?? 0) > 1 && ready.includes(pod) && ready.every(isLeaving)
  }
  const pod = podsOn(facts, name).find(
    (one) => returned.includes(podName(one)) && isLast(one) && fitsElsewhere(facts, one, leaving),
  )
  const health = pod && healthOfPod(facts, pod)
  if (pod === undefined || health === undefined) return undefined
  const why = `has come back despite the cordon, and ${health.workload.name} has no Ready pod on another node`
  if (health.uncreated > 0 || !health.unready.every(isLeaving))
    return { step: 'Draining', waits: mustStay(pod, why).message, forPods: true }
  const advice = `remove its toleration of the cordon, or annotate it with ${Annotation.waitForReady}=false`
  return failStep(NodeReason.PodMustStay, mustStay(pod, `${why}: ${advice}`).message)
}
