/**
 * Removes workers, all in one batch and in two phases:
 *
 * 1. All nodes are cordoned, and then drained. A failure, the deadline or a cancellation ends the operation and
 *    uncordons them all.
 * 2. The machines are terminated, and their Nodes deleted. A cancellation interrupts this phase only after
 *    `nodeTimeout`. A node whose machine cannot be terminated is uncordoned.
 *
 * No drain starts before all nodes are cordoned, so that no pod moves to a node that is about to be removed. The
 * terminations wait for the checks of `before-removal.ts`, because until then the scale-down can still be undone.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Batch, BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { awaitJobs, jobsProblem } from '../availability/long-jobs.ts'
import { reasonToGiveBack } from '../availability/proof/live-nodes.ts'
import { preflight } from '../batches/preflight.ts'
import { dataAtRisk } from '../limits/local-data.ts'
import { isDead } from '../limits/repair.ts'
import { reasonToYield } from '../limits/rival-operation.ts'
import type { ClusterNode } from '../model.ts'
import { labelling, taintWaitingNodes } from '../neighbours/node-labels.ts'
import { keepsMachine } from '../run/before-removal.ts'
import { withCause } from '../run/failure-cause.ts'
import { finishBatch, remaining } from '../run/plan-batch.ts'
import { cancelled, claim } from '../run/plan-next.ts'
import { withoutRefused, withRefusal } from '../run/refused-writes.ts'
import { releaseHeldNodes } from '../run/release.ts'
import { stopDaemons } from '../run/stop-daemons.ts'
import { freezesOf, wait } from '../run/wait.ts'
import { setLock } from '../state/held-cluster.ts'
import { fail } from '../state/outcome.ts'
import { missingData, named, type Problem } from '../state/problem.ts'
import { batchDeadline, type RunFacts } from '../state/run-facts.ts'
import { describeHold, holding, report, type Step } from '../state/step.ts'
import { failStep, type NextStep, type StepView } from '../state/step-view.ts'
import { nodeTimeoutOf } from '../state/timeouts.ts'
import { storeScale } from '../targets/scale-progress.ts'
import { noWorkerRemains, type ScaleTarget } from '../targets/scale-target.ts'
import { removeMachines } from './remove-machines.ts'
import { emptying, failBatch, hasFailed, progress } from './scale-down-steps.ts'

export const leavingMembers = (facts: RunFacts, { nodes, from, to }: ScaleTarget): ClusterNode[] =>
  to > from ? [] : nodes.flatMap((name) => facts.byName.get(name) ?? [])

/** Returns the problems that keep the nodes from being drained or removed now. */
export function removalBlockers(facts: RunFacts, scale: ScaleTarget): Problem[] {
  const leaving = leavingMembers(facts, scale)
  const problems = preflight(facts, leaving)
  if (problems.length > 0) return problems
  const unlisted = leaving.filter((member) => member.machine === undefined && !isDead(facts, member))
  if (unlisted.length > 0)
    return [{ reason: NodeReason.PreflightFailed, message: `the provider lists no machine for ${named(unlisted)}` }]
  const annotated = leaving.filter(({ node }) => node?.doNotDisrupt)
  if (annotated.length > 0)
    return [{ reason: NodeReason.DoNotDisrupt, message: `${named(annotated)} is annotated do-not-disrupt` }]
  const message = noWorkerRemains(facts.observed, scale.nodes)
  return message === undefined ? [] : [{ reason: NodeReason.LastWorker, message }]
}

export function beginScaleDown(facts: RunFacts, scale: ScaleTarget): Step {
  const group = facts.groups.get(scale.group)
  const members = leavingMembers(facts, scale)
  if (group === undefined || members.length < scale.nodes.length || members.some((one) => one.group !== group.name)) {
    const message = `group ${scale.group} changed before the scale-down began; no node was removed`
    return fail(facts, { reason: NodeReason.ScaleRefused, message })
  }
  const blockers = removalBlockers(facts, scale)
  if (blockers.length > 0) return wait(facts, blockers)
  const pick = { group, members, message: `group ${scale.group} goes from ${scale.from} to ${scale.to}` }
  return (
    labelling(taintWaitingNodes(facts, members), 'tainting the nodes that are to go') ??
    awaitJobs(facts, pick) ??
    claim(facts, pick)
  )
}

export function planScaleDown(facts: RunFacts, scale: ScaleTarget, batch: Batch): Step {
  if (scale.removingSince !== undefined) return removeMachines(facts, scale, batch)
  return cancelled(facts) ?? giveBackAll(facts, scale) ?? drainAll(facts, scale, batch)
}

/**
 * Returns the steps that uncordon the nodes and close their batch, if a staying node is suspect, Pending pods need the
 * nodes, or a long job has appeared. The scale-down then fails if the suspicion holds, and otherwise begins again.
 */
function giveBackAll(facts: RunFacts, scale: ScaleTarget): Step | undefined {
  const { lock, observed, now } = facts
  const cause =
    lock.suspicion?.cause ?? reasonToGiveBack(facts) ?? jobsProblem(facts, leavingMembers(facts, scale))?.message
  if (cause === undefined || missingData(observed) !== undefined) return undefined
  const releases = withoutRefused(facts, releaseHeldNodes(facts))
  return {
    ...report(NodeReason.Uncordoning, `${named(scale.nodes)} go back into service: ${cause}`),
    actions: releases.length > 0 ? releases : [setLock(observed.cluster, finishBatch(lock, [], now))],
  }
}

const withoutAction = ({ action: _withheld, ...view }: StepView): StepView => view
const isCordoning = ({ step }: StepView): boolean => step === 'Claimed' || step === 'Marking' || step === 'Cordoning'

/**
 * Returns the next step of each node up to its termination. No node is checked before all are drained, and no DaemonSet
 * pod is stopped before all have passed, because the machines either all go or all stay.
 */
function stepsOf(facts: RunFacts, batch: Batch): StepView[] {
  const stages = [
    (entry: BatchNode, member: ClusterNode) => emptying(facts, entry, member),
    (_entry: BatchNode, member: ClusterNode) => keepsMachine(facts, member),
    (entry: BatchNode, member: ClusterNode) => stopDaemons(facts, entry, member),
  ]
  for (const stage of stages) {
    const steps = batch.nodes.map((entry) => {
      const member = facts.byName.get(entry.name)
      return { entry, member, next: member && stage(entry, member) }
    })
    if (steps.some(({ next }) => next !== undefined))
      return steps.map(({ next = DRAINED, ...node }) => withRefusal(facts, { ...node, ...next }))
  }
  return batch.nodes.map((entry) => ({ entry, member: facts.byName.get(entry.name), ...DRAINED }))
}

const DRAINED: NextStep = { step: 'Draining', waits: 'it is drained', settled: true }

function drainAll(facts: RunFacts, scale: ScaleTarget, batch: Batch): Step {
  const views = stepsOf(facts, batch)
  const failAll = (reason: NodeReason, message: (view: StepView) => string): Step =>
    failBatch(
      facts,
      batch,
      views.map((view) => ({ ...view, ...failStep(reason, message(view)) })),
    )
  const fatal = reasonToYield(facts.observed) ?? dataAtRisk(facts.observed, leavingMembers(facts, scale))
  if (fatal !== undefined) return failAll(fatal.reason, () => fatal.message)
  if (views.some(hasFailed)) {
    const explained = views.map((view) => withCause(view, () => removalBlockers(facts, scale)))
    return failBatch(facts, batch, explained)
  }
  const blocker = blockerOf(facts, scale)
  if (blocker === undefined && views.every(({ settled }) => settled)) {
    const message = `${named(batch.nodes)} drained; removing the machines`
    return storeScale(
      facts,
      { ...scale, removingSince: formatTimestamp(facts.now) },
      { reason: NodeReason.Terminating, message },
    )
  }
  if (facts.now >= batchDeadline(facts))
    return failAll(
      blocker?.reason === NodeReason.HealthCheckFailing ? blocker.reason : NodeReason.NodeTimeout,
      ({ waits, step }) => `not removed within ${nodeTimeoutOf(facts.spec)}: ${blocker?.message ?? waits ?? step}`,
    )
  if (blocker !== undefined) return paused(facts, views, blocker)
  const allCordoned = !views.some(isCordoning)
  const step = progress(
    facts,
    NodeReason.Draining,
    views.map((view) => (allCordoned || isCordoning(view) ? view : withoutAction(view))),
  )
  if (views.every(({ change }) => change === undefined)) return step
  return { ...step, actions: [setLock(facts.observed.cluster, { ...facts.lock, batch: remaining(batch, views) })] }
}

function blockerOf(facts: RunFacts, scale: ScaleTarget): Problem | undefined {
  const freezes = freezesOf(facts).map(({ reason }) => ({
    reason: NodeReason.Frozen,
    message: describeHold('Frozen', reason),
  }))
  return [...freezes, ...removalBlockers(facts, scale)][0]
}

function paused(facts: RunFacts, views: readonly StepView[], problem: Problem): Step {
  const step = holding('Paused', problem, 'Warning')
  const { reason, message } = step
  const waiting = views.map((view) => ({ ...withoutAction(view), waits: message }))
  return {
    ...progress(facts, reason, waiting),
    ...step,
    phase: reason === NodeReason.Frozen ? OperationPhase.Frozen : OperationPhase.Running,
  }
}
