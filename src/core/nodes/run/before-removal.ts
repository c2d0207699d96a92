/**
 * Checks a drained node right before its machine goes for good: before Kobe terminates it, runs the user's command for
 * it, or calls it deletable. Rotations, scale-downs and retirements all pass through here.
 *
 * The drain has already waited for the trial and its soak (`drain-step.ts`). Local volumes are checked on fresh data
 * when the termination is sent (`protectData`).
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { occupiesNode } from '../../drain/filters.ts'
import { podName, toleratesCordon } from '../../drain/pod.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import { displacedPods } from '../availability/evicted-pods.ts'
import { createdAt, isStarting } from '../availability/pod-health.ts'
import { podState } from '../availability/pod-state.ts'
import { MAX_WAIT_BESIDE_PENDING_MS } from '../availability/proof/proof.ts'
import { damageBeforeRemoval } from '../availability/records/damage.ts'
import { strandedProblem } from '../availability/recovery.ts'
import { creationRefusal } from '../availability/refusals/refusals.ts'
import { lastDaemonsProblem } from '../availability/served-daemons.ts'
import { disturbedWorkloads, waitsForBatch } from '../availability/workload-health.ts'
import { nodeNameOf, workloadRecords } from '../availability/workloads.ts'
import { isRolledBack } from '../limits/repair.ts'
import { whyNotEmptied } from '../limits/unreachable.ts'
import type { ClusterNode } from '../model.ts'
import { isFailedReplacement } from '../state/ledger.ts'
import { named, type Problem } from '../state/problem.ts'
import { deadlineOf, drainStart, isServing, momentOf, podsOn, type RunFacts } from '../state/run-facts.ts'
import { failStep, type NextStep, skipStep } from '../state/step-view.ts'
import { letsPodsWait } from '../state/surge.ts'
import { isSuspect } from '../state/suspect.ts'
import type { Stage } from './course.ts'
import { timedOut } from './drain-step.ts'
import { stopDaemons } from './stop-daemons.ts'

/** The stages between a node's drain and the end of its machine. */
export const BEFORE_REMOVAL: readonly Stage[] = [
  function hasNoPodsThatMayStillRun(facts, member) {
    const why = whyNotEmptied(facts, member)
    return why === undefined ? undefined : skipStep(why)
  },
  function hasNoReturnedPods(facts, member) {
    const problem = facts.profile.leavesNoPod && isServing(member) ? notEmptyProblem(facts, [member.name]) : undefined
    return problem && failStep(problem.reason, problem.message)
  },
  function hasRecoveredWorkloads(facts, member) {
    return canTakePodsBack(facts, member) ? awaitRecovery(facts, member) : undefined
  },
  function leavesServedDaemons(facts, member) {
    const problem = lastDaemonsProblem(facts, [member])
    return problem && keepMachine(facts, member, problem)
  },
  stopDaemons,
]

/**
 * Returns false for a node that is down or broken. Keeping it would help no pod, and its own pods may be unable to move
 * until it is gone. A node that is rolled back before its replacement has joined counts as broken too.
 */
function canTakePodsBack(facts: RunFacts, member: ClusterNode): boolean {
  const isBroken = isSuspect(member) || isFailedReplacement(facts.observed, member)
  return isServing(member) && !isBroken && !(letsPodsWait(facts) && isRolledBack(facts, member))
}

function keepMachine(facts: RunFacts, { name }: ClusterNode, problem: Problem): NextStep {
  if (facts.now >= deadlineOf(facts, name)) return timedOut(facts, problem)
  return { step: 'Draining', waits: `its machine is kept: ${problem.message}`, forPods: true }
}

/**
 * Returns a problem while a workload that had a crashing pod is starting a successor. Its number of Ready pods does not
 * show that, because the crashing pod lowers it. The wait ends once the successor is Ready, fails, or is two minutes old.
 */
function startingProblem(facts: RunFacts): Problem | undefined {
  const isOnItsWay = (pod: TrimmedPod): boolean =>
    ['Pending', 'Starting'].includes(podState(facts, pod).kind) &&
    isStarting(pod, facts.now) &&
    createdAt(pod) >= momentOf(facts.batch?.startedAt, 0)
  const starting = disturbedWorkloads(facts).filter(({ workload, mayBlock, unready, uncreated }) => {
    if (!mayBlock || !workloadRecords(facts.lock).get(workload.uid)?.flapping) return false
    // Beside an unready pod, a StatefulSet may never create the missing one.
    return unready.length === 0 ? uncreated > 0 && !creationRefusal(facts, workload) : unready.some(isOnItsWay)
  })
  const message = `a new pod of ${someOf(starting.map(({ workload }) => workload.name))} is still starting`
  return starting.length === 0 ? undefined : { reason: NodeReason.PodsNotReady, message }
}

/**
 * Returns since when the machine has been kept for the successor that has taken longest, or 0 if that is unknown. A pod
 * that was evicted at the end of a long drain would otherwise get no time to start.
 */
function awaitedSince(facts: RunFacts, waiting: readonly TrimmedPod[]): number {
  const starts = disturbedWorkloads(facts).flatMap(({ workload, shortage, unready }) => {
    if (shortage === undefined) return []
    if (unready.length === 0) return creationRefusal(facts, workload) ? 0 : facts.now
    return unready.filter((pod) => !waiting.includes(pod)).map(createdAt)
  })
  return starts.length === 0 ? 0 : Math.min(...starts)
}

/** Returns a step that keeps the machine until the evicted pods are Ready elsewhere, except those that wait for its replacement. */
function awaitRecovery(facts: RunFacts, member: ClusterNode): NextStep | undefined {
  const waiting = displacedPods(facts).filter((pod) => schedulingFailureOf(pod) && waitsForBatch(facts, pod))
  const problem = damageBeforeRemoval(facts, member) ?? strandedProblem(facts, waiting) ?? startingProblem(facts)
  if (problem === undefined) return undefined
  // A pod that was Pending before the drain has not been waiting for this machine all that time.
  const since = Math.max(drainStart(facts, member.name), awaitedSince(facts, waiting))
  const isOverdue = waiting.some((pod) => facts.now >= Math.max(createdAt(pod), since) + MAX_WAIT_BESIDE_PENDING_MS)
  const advice = `if it depends on ${someOf(waiting.map(podName))}, which must wait for the new node, annotate it with ${Annotation.waitForReady}=false`
  return isOverdue ? failStep(problem.reason, `${problem.message}: ${advice}`) : keepMachine(facts, member, problem)
}

/** Returns a problem if these drained nodes have pods again. With `--force`, pods that tolerate the cordon are ignored. */
export function notEmptyProblem(facts: RunFacts, nodes: readonly string[]): Problem | undefined {
  const pods = nodes
    .flatMap((name) => podsOn(facts, name))
    .filter((pod) => occupiesNode(pod) && !(facts.spec.drain.force && toleratesCordon(pod)))
  if (pods.length === 0) return undefined
  const hosts = [...new Set(pods.map(nodeNameOf))]
  const advice = pods.every(toleratesCordon)
    ? 'they tolerate the cordon, so remove that toleration, or add --force to let them go down with the node'
    : `the node was probably uncordoned for a while, so resume with ${hosts.map((name) => `--retry ${name}`).join(' ')}`
  const message = `pods have come back to ${named(hosts)} after the drain (${someOf(pods.map(podName))}): ${advice}`
  return { reason: NodeReason.NodeNotEmpty, message }
}
