/**
 * Finds out whether the targets are at fault when the pods that moved to them keep failing. Each stage is derived
 * from the pods and from `suspicion` in the operation's lock:
 *
 * 1. The nodes are recorded as suspect.
 * 2. The batch uncordons the nodes that it has only drained.
 * 3. The suspect nodes are cordoned, and their failing pods are evicted.
 * 4. The replacement pods show whether the nodes or the workloads are at fault, and the operation fails or freezes.
 *
 * A node with a fault of its own (`node-faults.ts`) is cordoned without that test. `test-change.ts` has the test for a
 * failing service check.
 */

import { containerStatusesOf, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Suspicion } from '../../../api/v1alpha1/proof-status.ts'
import { controllerKey, ownerName } from '../../drain/pod.ts'
import { sameStatus } from '../../status-equality.ts'
import { isNeededByLoadBalancer } from '../availability/load-balancers.ts'
import { hasCrashedBefore, scheduledAt } from '../availability/pod-health.ts'
import {
  describeUnready,
  failureOnNode,
  unreadyOnTargets,
  unreadySuccessors,
} from '../availability/proof/moved-pods.ts'
import { hasPodsNeedingBatch, hasPodsWaitingForBatch } from '../availability/proof/proof.ts'
import { movesPods, testedTargets } from '../availability/proof/targets.ts'
import { workloadsOnTrial } from '../availability/proof/untried.ts'
import { findWorkload, nodeNameOf } from '../availability/workloads.ts'
import type { NodeFacts } from '../model.ts'
import { excludeUntilUncordoned } from '../neighbours/guards.ts'
import { labelling } from '../neighbours/node-labels.ts'
import type { NodeAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { lateOutage } from '../state/command.ts'
import { named, type Problem } from '../state/problem.ts'
import { recordsThisRestart } from '../state/restart.ts'
import { momentOf, nodeTimeoutMs, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { truncate } from '../state/step-view.ts'
import { cordonAsSuspect, forgetUncordoned, suspectNode } from '../state/suspect.ts'
import { closeSpares } from './beside-autoscalers.ts'
import { reopenChosenNodes } from './chosen-nodes.ts'
import { failuresWith, longestRun, withCulprit } from './culprit.ts'
import { type FailureCause, isBatchOverdue, suspectForOwnFault } from './node-faults.ts'
import { withoutRefused } from './refused-writes.ts'
import {
  fitsOutside,
  moveOff,
  PATIENCE_MS,
  storeSuspicion,
  subjectOfDoubt,
  suspectedNodes,
  unique,
  waitingFor,
} from './suspicion.ts'
import { suspectForService, testChange } from './test-change.ts'
import { sameChange, serviceAlarm } from './trial-result.ts'
import { giveUp } from './wait.ts'

/**
 * How long crashing pods get to recover once the drained nodes are back. After two minutes of crashes, the kubelet's
 * back-off restarts a container within three minutes, and it then has to keep running for a while.
 */
const BACK_OFF_MS = 240_000

/** Returns the step from `plan`, unless a node has to be recorded as suspect, or a recorded suspicion has to be resolved first. */
export function withSuspects(facts: RunFacts, plan: (facts: RunFacts) => Step): Step {
  const { lock, observed } = facts
  const { suspicion, batch, outcome } = lock
  if (!movesPods(facts) || observed.scheduling === undefined) return plan(facts)
  if (suspicion === undefined) {
    const planned = plan(facts)
    return (
      raiseSuspicion(facts, outcomeOf(planned)) ??
      labelling(forgetUncordoned(observed.members), 'updating suspect nodes') ??
      planned
    )
  }
  const isBatchOver = batch === undefined || outcome !== undefined
  if (!isBatchOver) return plan(facts)
  return reopenChosenNodes(facts) ?? resolve(facts, suspicion, plan)
}

const unreadyPods = (facts: RunFacts, { controllers }: Suspicion): TrimmedPod[] =>
  controllers.flatMap((uid) => unreadySuccessors(facts, uid).unready)

function unreadyOnSuspects(facts: RunFacts, suspicion: Suspicion): TrimmedPod[] {
  const suspects = new Set(suspicion.nodes)
  return unreadyPods(facts, suspicion).filter((pod) => suspects.has(nodeNameOf(pod)))
}

function resolve(facts: RunFacts, suspicion: Suspicion, plan: (facts: RunFacts) => Step): Step {
  if (suspicion.concluded) return conclude(facts, suspicion) ?? plan(facts)
  if (suspicion.raisedBy === 'ServiceCheck') return testChange(facts, suspicion)
  return awaitRecoveryInPlace(facts, suspicion) ?? moveFailingPods(facts, suspicion)
}

const TIMEOUTS: ReadonlySet<string | undefined> = new Set([
  NodeReason.PodsFailing,
  NodeReason.PodsNotReady,
  NodeReason.PodsPending,
  NodeReason.DrainFailed,
])

const endingOf = (lock: OperationLock | undefined) => lock?.outcome ?? lock?.freeze

/** Returns the outcome or the freeze that the step is about to store. */
const outcomeOf = ({ actions = [] }: Step): FailureCause =>
  actions.flatMap((action) => (action.kind === 'SetCluster' && endingOf(action.status.operation)) || [])[0]

function raiseSuspicion(facts: RunFacts, ending: FailureCause): Step | undefined {
  if ((endingOf(facts.lock) ?? facts.lock.scale?.removingSince) !== undefined) return undefined
  return suspectForOwnFault(facts, ending) ?? suspectForPods(facts, ending) ?? suspectForService(facts)
}

function overduePods(facts: RunFacts, ending: FailureCause): readonly TrimmedPod[] {
  const { lock, now } = facts
  const { unready, failing } = unreadyOnTargets(facts)
  // A pod that is unready but not failing counts only if it has had its node for half of `nodeTimeout`. A pod that
  // was scheduled just before the deadline has had no time to start.
  const slow = unready.filter((pod) => now - scheduledAt(pod) >= nodeTimeoutMs(facts) / 2)
  if (TIMEOUTS.has(ending?.reason) || isBatchOverdue(facts)) return [...new Set([...failing, ...slow])]
  const isOnTrial = workloadsOnTrial(facts).some(({ pods }) => failing.some((pod) => pods.includes(pod)))
  const isUrgent = !lock.proven || isOnTrial || hasPodsNeedingBatch(facts)
  return isUrgent && now >= momentOf(lock.failingSince, now) + PATIENCE_MS ? failing : []
}

function suspectForPods(facts: RunFacts, ending: FailureCause): Step | undefined {
  const pods = overduePods(facts, ending)
  if (pods.length === 0) return undefined
  const mayNeedDrainedPods =
    hasPodsWaitingForBatch(facts) && pods.every((pod) => containerStatusesOf(pod).some(hasCrashedBefore))
  return storeSuspicion(facts, {
    ...(mayNeedDrainedPods && { waitUntil: formatTimestamp(facts.now + BACK_OFF_MS) }),
    ...longestRun(pods),
    ...failuresWith(pods),
    nodes: unique(pods.map(nodeNameOf)),
    controllers: unique(pods.map(controllerKey)),
    cause: truncate(describeUnready(facts, pods)),
  })
}

/**
 * Waits for the failing pods to recover where they are, now that the drained nodes are back. An application may crash
 * only because its database is pinned to a drained node, and its own node is then not at fault.
 */
function awaitRecoveryInPlace(facts: RunFacts, suspicion: Suspicion): Step | undefined {
  if (facts.now >= momentOf(suspicion.waitUntil, 0) || isCancelled(facts.observed)) return undefined
  const message = `the pods that fail on ${named(suspicion.nodes)} may recover, now that the drained nodes are back`
  return unreadyPods(facts, suspicion).length > 0
    ? waitingFor(facts, message)
    : storeSuspicion(facts, { ...suspicion, culprit: 'Drain', concluded: true })
}

/**
 * Returns the suspicion, extended by the pods that have begun to fail since it was stored. A further node is added only
 * if its failing pod fits on an unchanged node, because every changed node would otherwise be cordoned in turn.
 */
function widened(facts: RunFacts, suspicion: Suspicion): Suspicion {
  const pods = unreadyOnTargets(facts).failing.filter(
    (pod) => suspicion.nodes.includes(nodeNameOf(pod)) || fitsOutside(facts, pod, testedTargets(facts)),
  )
  const nodes = unique([...suspicion.nodes, ...pods.map(nodeNameOf)])
  const movingSince = (nodes.length === suspicion.nodes.length && suspicion.movingSince) || formatTimestamp(facts.now)
  return {
    ...suspicion,
    ...longestRun(pods, suspicion.crashedAfterSeconds),
    // A suspicion of an earlier release does not say why its nodes are in doubt, so none of them can be cleared.
    ...(suspicion.failures && failuresWith(pods, suspicion.failures)),
    nodes,
    controllers: unique([...suspicion.controllers, ...pods.map(controllerKey)]),
    movingSince,
  }
}

/**
 * Returns the suspicion, narrowed to one node if the failing pods fit only on other changed nodes. A cordon on each of
 * those would leave the cluster without room, and could show nothing. If the pods fail on several already, the test is over.
 */
function narrowed(facts: RunFacts, suspicion: Suspicion): Suspicion {
  const pods = unreadyOnSuspects(facts, suspicion)
  const fitsOnlyOnChanged =
    pods.some((pod) => fitsOutside(facts, pod, new Set([nodeNameOf(pod)]))) &&
    !pods.some((pod) => fitsOutside(facts, pod, testedTargets(facts)))
  if (!fitsOnlyOnChanged) return suspicion
  const isOver = suspicion.nodes.length > 1
  return { ...suspicion, lacksUnchangedNode: true, ...(isOver && { culprit: 'Unclear', concluded: true }) }
}

function moveFailingPods(facts: RunFacts, stored: Suspicion): Step {
  const suspicion = widened(facts, stored.movingSince === undefined ? narrowed(facts, stored) : stored)
  if (!sameStatus(stored, suspicion)) return storeSuspicion(facts, suspicion)
  const suspects = new Set(suspicion.nodes)
  const { movable = [], pinned = [] } = Object.groupBy(unreadyOnSuspects(facts, suspicion), (pod) =>
    fitsOutside(facts, pod, suspects) ? 'movable' : 'pinned',
  )
  const due = facts.now < momentOf(suspicion.movingSince, 0) + PATIENCE_MS ? movable : []
  const move = { purpose: 'MoveFailingPod', movable: due, pinned, targets: testedTargets(facts) } as const
  const actions = moveOff(facts, suspicion, move)
  const message = `moving the pods that fail on ${named(suspicion.nodes)}, to see whether they run elsewhere`
  const waiting = waitingFor(facts, message)
  if (actions.length > 0) return { ...waiting, actions }
  const judged = withCulprit(facts, suspicion)
  return sameStatus(suspicion, judged) ? waiting : { ...storeSuspicion(facts, judged), ...waiting, notes: [] }
}

/**
 * Returns the write that leaves a suspect node in its final state: cordoned if it is at fault, and uncordoned if the
 * workloads are or may be. If a node is blamed but Kobe could not cordon it, it loses its restart ID instead, so that a repeated
 * restart still takes it.
 */
function lastWrite(facts: RunFacts, { culprit, raisedBy }: Suspicion, node: NodeFacts): NodeAction[] {
  if (raisedBy === 'Node' && node.cordon === 'none' && !node.suspect) return [cordonAsSuspect(facts.lock, node)]
  if (node.suspect === 'Cordoned')
    return culprit === 'Workloads' || culprit === 'Unclear' ? [suspectNode(node, 'Uncordon')] : exclusion(facts, node)
  return culprit === 'Nodes' && recordsThisRestart(facts, node) ? [suspectNode(node, 'Repeat')] : []
}

/** Returns the write that takes a suspect node out of the load balancers, unless that would take a Service's last pod out too. */
function exclusion(facts: RunFacts, node: NodeFacts): NodeAction[] {
  const isNeeded =
    node.guards?.loadBalancers === 'none' && isNeededByLoadBalancer(facts, node.name, facts.lock.suspicion?.nodes)
  return isNeeded ? [] : [excludeUntilUncordoned(node) ?? []].flat()
}

function problemOfSuspects(facts: RunFacts, { cause, nodes, cleared }: Suspicion): Problem {
  // A frozen operation has no result yet, whose first line would name the suspect nodes.
  const headline = facts.profile.freezes
    ? [
        `Suspect: ${named(nodes)}, kept until the rotation goes on`,
        ...serviceAlarm(facts, undefined),
        ...sameChange(facts),
      ]
    : []
  const sound = cleared ? [`Not suspect, because their failing pods fail on other nodes too: ${named(cleared)}`] : []
  return {
    reason: lateOutage(facts.observed)?.reason ?? NodeReason.NodeSuspect,
    message: [...headline, cause, ...sound].join('. '),
  }
}

function problemOf(facts: RunFacts, suspicion: Suspicion): Problem {
  const { culprit, cause, controllers, nodes, raisedBy } = suspicion
  if (culprit === 'Nodes') return problemOfSuspects(facts, suspicion)
  if (raisedBy === 'ServiceCheck') return { reason: NodeReason.HealthCheckFailing, message: cause }
  const pods = unreadyPods(facts, suspicion)
  const failure = pods.map((pod) => failureOnNode(facts, pod)).find(Boolean)
  const workloads = unique(
    controllers.flatMap((uid) => findWorkload(facts, uid)?.name ?? []).concat(pods.map(ownerName)),
  )
  // If no workload can be named, the stored cause is quoted instead. A new revision may have replaced the failing pods by now.
  const owners = named(workloads) || `their workloads (${cause})`
  if (culprit === 'Unclear') {
    const message = `pods of ${owners} fail on several ${facts.profile.words.target}s (${failure ?? 'not Ready'}), and no other node can take them, so Kobe cannot tell whether ${subjectOfDoubt(facts, nodes)} or the workload is the cause`
    return { reason: NodeReason.PodsFailing, message }
  }
  if (culprit === 'Drain') {
    const message = `pods of ${owners} crashed while other pods waited for a drained node, and recovered with them: to accept that outage, annotate the workload with ${Annotation.waitForReady}=false`
    return { reason: NodeReason.PodsFailing, message }
  }
  return {
    reason: failure === undefined ? NodeReason.PodsNotReady : NodeReason.PodsFailing,
    message: `new pods of ${owners} do not run on ${facts.profile.fate === 'Returns' ? 'unchanged' : 'the old'} nodes either (${failure ?? 'not Ready'}), so ${subjectOfDoubt(facts, nodes)} is not the cause`,
  }
}

/**
 * Returns the steps that put the suspect nodes in their final state and fail or freeze the operation, or undefined
 * once that is stored. If the batch has already failed for another reason, that outcome is kept.
 */
function conclude(facts: RunFacts, suspicion: Suspicion): Step | undefined {
  const problem = problemOf(facts, suspicion)
  const writes = suspectedNodes(facts, suspicion).flatMap((node) => lastWrite(facts, suspicion, node))
  const cleared = (suspicion.cleared ?? []).flatMap((name) => facts.byName.get(name)?.node ?? [])
  const uncordons = cleared.filter(({ suspect }) => suspect === 'Cordoned').map((node) => suspectNode(node, 'Uncordon'))
  const actions = withoutRefused(facts, [...writes, ...uncordons, ...closeSpares(facts)])
  if (actions.length > 0) return { ...problem, actions }
  return endingOf(facts.lock) === undefined ? giveUp(facts, problem) : undefined
}
