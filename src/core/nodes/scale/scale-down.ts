/**
 * Removes workers, all in one batch and in two phases:
 *
 * 1. All nodes are cordoned, and then drained. A failure, the deadline or a cancellation ends the operation and
 *    uncordons them all.
 * 2. The machines are terminated, and their Nodes deleted. A cancellation interrupts this phase only after
 *    `nodeTimeout`. A node whose machine cannot be terminated is uncordoned.
 *
 * No drain starts before all nodes are cordoned, so that no pod moves to a node that is about to be removed. The
 * terminations wait for the evicted pods to run elsewhere, because until then the scale-down can still be undone.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Batch, BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { finalSoakProblem } from '../availability/proof/service-soak.ts'
import { strandedProblem } from '../availability/recovery.ts'
import { preflight } from '../batches/preflight.ts'
import { dataAtRisk, dataProblem } from '../limits/local-data.ts'
import { isDead } from '../limits/repair.ts'
import { reasonToYield } from '../limits/rival-operation.ts'
import type { ClusterNode } from '../model.ts'
import type { MachineFacts } from '../provider-facts.ts'
import { nodeOf, noteOf, summary } from '../run/batch-report.ts'
import { drainStep } from '../run/drain-step.ts'
import { beforeCordon } from '../run/hook-steps.ts'
import { isPermanent, refusedStep, request } from '../run/machine-step.ts'
import { markAndCordon } from '../run/node-step.ts'
import { cancelled, claim } from '../run/plan-next.ts'
import { withRefusal } from '../run/refused-writes.ts'
import { deleteNode, terminateMachine } from '../run/terminate.ts'
import { freezesOf, wait } from '../run/wait.ts'
import type { MachineAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { setLock } from '../state/held-cluster.ts'
import { fail, succeed } from '../state/outcome.ts'
import { missingData, named, type Problem } from '../state/problem.ts'
import { batchDeadline, isServing, type RunFacts } from '../state/run-facts.ts'
import { describeHold, holding, POLL_MS, type Step } from '../state/step.ts'
import { failStep, type NextStep, type StepView, withoutSkipping } from '../state/step-view.ts'
import { nodeTimeoutOf } from '../state/timeouts.ts'
import { isOverdue, storeScale } from '../targets/scale-progress.ts'
import { noWorkerRemains, type ScaleTarget } from '../targets/scale-target.ts'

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
  return claim(facts, { group, members, message: `group ${scale.group} goes from ${scale.from} to ${scale.to}` })
}

export function planScaleDown(facts: RunFacts, scale: ScaleTarget, batch: Batch): Step {
  if (scale.removingSince !== undefined) return remove(facts, scale, batch)
  return cancelled(facts) ?? drainAll(facts, scale, batch)
}

/**
 * Returns the next step of cordoning and draining the node, or undefined once it is empty. A scale-down cannot skip a
 * node, so `onTimeout: Skip` fails the node instead.
 */
function emptying(facts: RunFacts, entry: BatchNode, member: ClusterNode | undefined): NextStep | undefined {
  if (member?.node === undefined) return undefined
  const next = beforeCordon(facts, member) ?? markAndCordon(entry, member.node) ?? drainStep(facts, member)
  return next && withoutSkipping(next)
}

const withoutAction = ({ action: _withheld, ...view }: StepView): StepView => view
const isCordoning = ({ step }: StepView): boolean => step === 'Claimed' || step === 'Marking' || step === 'Cordoning'
const hasFailed = ({ change }: StepView): boolean => change?.failed !== undefined

function drainAll(facts: RunFacts, scale: ScaleTarget, batch: Batch): Step {
  const views = batch.nodes.map((entry): StepView => {
    const member = facts.byName.get(entry.name)
    const next = emptying(facts, entry, member) ?? { step: 'Draining', waits: 'it is drained' }
    return withRefusal(facts, { entry, member, ...next })
  })
  const failAll = (reason: NodeReason, message: (view: StepView) => string): Step =>
    failBatch(
      facts,
      batch,
      views.map((view) => ({ ...view, ...failStep(reason, message(view)) })),
    )
  const fatal = reasonToYield(facts.observed) ?? dataAtRisk(facts.observed, leavingMembers(facts, scale))
  if (fatal !== undefined) return failAll(fatal.reason, () => fatal.message)
  if (views.some(hasFailed)) return failBatch(facts, batch, views)
  const isDrained = views.every(({ action }) => action === undefined)
  const blocker = blockerOf(facts, scale, isDrained)
  if (blocker === undefined && isDrained) {
    const message = `${named(batch.nodes)} drained; removing the machines`
    return storeScale(
      facts,
      { ...scale, removingSince: formatTimestamp(facts.now) },
      { reason: NodeReason.Terminating, message },
    )
  }
  if (facts.now >= batchDeadline(facts))
    return failAll(
      NodeReason.NodeTimeout,
      ({ waits, step }) => `not removed within ${nodeTimeoutOf(facts.spec)}: ${blocker?.message ?? waits ?? step}`,
    )
  if (blocker !== undefined) return paused(facts, views, blocker)
  const allCordoned = !views.some(isCordoning)
  return progress(
    facts,
    NodeReason.Draining,
    views.map((view) => (allCordoned || isCordoning(view) ? view : withoutAction(view))),
  )
}

function blockerOf(facts: RunFacts, scale: ScaleTarget, isDrained: boolean): Problem | undefined {
  const freezes = freezesOf(facts).map(({ reason }) => ({
    reason: NodeReason.Frozen,
    message: describeHold('Frozen', reason),
  }))
  const [blocker] = [...freezes, ...removalBlockers(facts, scale)]
  const takesRoom = isDrained && leavingMembers(facts, scale).some(isServing)
  return blocker ?? (takesRoom ? (strandedProblem(facts) ?? finalSoakProblem(facts)) : undefined)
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

const progress = (facts: RunFacts, reason: NodeReason, views: readonly StepView[]): Step => ({
  actions: views.flatMap(({ action }) => action ?? []),
  notes: views.flatMap(noteOf),
  reason,
  message: summary(views),
  nodes: views.map(nodeOf),
  wakeAt: [facts.now + POLL_MS],
})

/**
 * Fails the scale-down. The nodes are kept in the batch, from which the cleanup in `release.ts` learns that they never
 * went down and may be uncordoned.
 */
function failBatch(facts: RunFacts, batch: Batch, views: readonly StepView[]): Step {
  const bystander = { reason: NodeReason.BatchFailed, message: 'kept, because another node could not be drained' }
  const nodes = views.map(({ entry, change }) => ({ ...entry, failed: change?.failed ?? bystander }))
  const causes = nodes.filter(({ failed }) => failed !== bystander)
  const details = causes.map(({ name, failed }) => `${name}: ${failed.message}`).join('; ')
  const step = fail(
    { ...facts, lock: { ...facts.lock, batch: { ...batch, nodes } } },
    {
      reason: (causes[0]?.failed.reason ?? bystander.reason) as NodeReason,
      message: `${plural(facts.lock.done ?? 0, 'node')} removed; ${details}`,
    },
  )
  return { ...step, notes: views.filter(hasFailed).flatMap(noteOf) }
}

function remove(facts: RunFacts, scale: ScaleTarget, batch: Batch): Step {
  const views = batch.nodes.map((entry): StepView => {
    const member = facts.byName.get(entry.name)
    return { entry, member, ...removalStep(facts, scale, entry, member) }
  })
  if (views.length === 0) {
    const size = facts.byGroup.get(scale.group)?.length ?? 0
    return succeed(facts, `removed ${named(scale.nodes)}; group ${scale.group} has ${plural(size, 'node')}`)
  }
  if (views.every(hasFailed)) return failBatch(facts, batch, views)
  const step = progress(facts, NodeReason.Terminating, views)
  const nodes = views.filter(({ done }) => !done).map(({ entry }) => entry)
  if (nodes.length < views.length) {
    const lock = { ...facts.lock, batch: { ...batch, nodes }, done: scale.nodes.length - nodes.length }
    return { ...step, actions: [setLock(facts.observed.cluster, lock)] }
  }
  // If the provider does not list a node's machine, a termination is sent anyway, together with the deletion of the
  // Node. The provider's list can be incomplete, and a running machine could otherwise be left behind.
  const unlisted = views.flatMap(({ entry: { name, machineId }, action }) =>
    action?.kind === 'DeleteNode' && machineId !== undefined ? terminate(scale, name, machineId) : [],
  )
  return { ...step, actions: [...unlisted, ...(step.actions ?? [])] }
}

const terminate = ({ to }: ScaleTarget, node: string, machineId: string): MachineAction =>
  terminateMachine(node, machineId, to)

function removalStep(facts: RunFacts, scale: ScaleTarget, entry: BatchNode, member: ClusterNode | undefined): NextStep {
  const step = 'Terminating'
  const unreadable = missingData(facts.observed)
  if (unreadable !== undefined) return waitForRemoval(facts, scale, unreadable.message)
  const { machine, node } = member ?? {}
  if (machine === undefined)
    return node === undefined
      ? { step, done: true }
      : deleteNode(facts, node, entry.machineId, (id) => confirmTermination(facts, scale, entry.name, id))
  // The old machine is gone, and a new machine has taken over its name.
  if (machine.id !== entry.machineId) return { step, done: true }
  if (machine.state === 'Terminating') return waitForRemoval(facts, scale, 'its machine is terminating')
  return (
    givenUp(facts, scale, machine) ??
    keptForData(facts, scale, member) ??
    emptying(facts, entry, member) ??
    request(step, machine, terminate(scale, entry.name, machine.id))
  )
}

function keptForData(facts: RunFacts, scale: ScaleTarget, member: ClusterNode | undefined): NextStep | undefined {
  const problem = member && dataProblem(facts.observed, [member])
  if (problem === undefined) return undefined
  return problem.reason === NodeReason.LocalData
    ? failStep(problem.reason, problem.message)
    : waitForRemoval(facts, scale, problem.message)
}

function confirmTermination(facts: RunFacts, scale: ScaleTarget, name: string, machineId: string): NextStep {
  const waiting = waitForRemoval(facts, scale, 'the provider neither lists its machine nor confirms its termination')
  return waiting.change === undefined ? { ...waiting, action: terminate(scale, name, machineId) } : waiting
}

/**
 * Returns a step that waits for a node's removal, which has no deadline. After `nodeTimeout`, cancelling the operation
 * ends the wait, so that a broken provider cannot keep the cluster locked forever.
 */
function waitForRemoval(facts: RunFacts, scale: ScaleTarget, waits: string): NextStep {
  if (!isOverdue(facts, scale)) return { step: 'Terminating', waits }
  const overdue = `not removed within ${nodeTimeoutOf(facts.spec)}: ${waits}`
  if (isCancelled(facts.observed)) return failStep(NodeReason.NodeTimeout, overdue)
  return { step: 'Terminating', waits: `${overdue}; cancel the operation to stop waiting` }
}

function givenUp(facts: RunFacts, scale: ScaleTarget, { failure }: MachineFacts): NextStep | undefined {
  const overdue = isOverdue(facts, scale)
  if (failure?.request === 'TerminateMachine' && (isPermanent(failure) || overdue)) return refusedStep(failure)
  return overdue && isCancelled(facts.observed) ? waitForRemoval(facts, scale, 'its machine still exists') : undefined
}
