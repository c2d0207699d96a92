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
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { awaitJobs } from '../availability/long-jobs.ts'
import { preflight } from '../batches/preflight.ts'
import { dataProblem } from '../limits/local-data.ts'
import { isDead } from '../limits/repair.ts'
import type { ClusterNode } from '../model.ts'
import { labelling, taintWaitingNodes } from '../neighbours/node-labels.ts'
import { BEFORE_REMOVAL } from '../run/before-removal.ts'
import type { Course } from '../run/course.ts'
import { drainStep } from '../run/drain-step.ts'
import { deleteNode, isPermanent, refusedStep, request, terminateMachine } from '../run/machine-step.ts'
import { cordon, RESTART } from '../run/node-step.ts'
import { planBatch } from '../run/plan-batch.ts'
import { cancelled, claim, finalSoak, problemsAtEnd } from '../run/plan-next.ts'
import { wait } from '../run/wait.ts'
import type { MachineAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { setLock } from '../state/held-cluster.ts'
import { oldMemberOf } from '../state/node-progress.ts'
import { fail, succeed } from '../state/outcome.ts'
import { missingData, named, type Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { failStep, type NextStep, withoutSkipping } from '../state/step-view.ts'
import { nodeTimeoutOf } from '../state/timeouts.ts'
import { isOverdue } from '../targets/scale-progress.ts'
import { noWorkerRemains, type ScaleTarget } from '../targets/scale-target.ts'

export const leavingMembers = (facts: RunFacts, { nodes, from, to }: ScaleTarget): ClusterNode[] =>
  to > from ? [] : nodes.flatMap((name) => facts.byName.get(name) ?? [])

/** Returns the problems of the cluster that keep the nodes from being drained or removed now. */
function obstaclesTo(facts: RunFacts, scale: ScaleTarget): Problem[] {
  const leaving = leavingMembers(facts, scale)
  const problems = preflight(facts, leaving)
  if (problems.length > 0) return problems
  const unlisted = leaving.filter((member) => member.machine === undefined && !isDead(facts, member))
  if (unlisted.length > 0)
    return [{ reason: NodeReason.PreflightFailed, message: `the provider lists no machine for ${named(unlisted)}` }]
  const message = noWorkerRemains(facts.observed, scale.nodes)
  return message === undefined ? [] : [{ reason: NodeReason.LastWorker, message }]
}

/** Returns the problems that keep the scale-down from beginning. */
export function removalBlockers(facts: RunFacts, scale: ScaleTarget): Problem[] {
  const annotated = leavingMembers(facts, scale).filter(({ node }) => node?.doNotDisrupt)
  const problem = { reason: NodeReason.DoNotDisrupt, message: `${named(annotated)} is annotated do-not-disrupt` }
  return [...obstaclesTo(facts, scale), ...(annotated.length > 0 ? [problem] : [])]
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
  const ending = scale.removingSince === undefined ? cancelled(facts) : undefined
  return ending ?? withUnlistedMachines(facts, scale, planBatch(facts, batch, scaleDownTo(scale)))
}

const scaleDownTo = (scale: ScaleTarget): Course => ({
  column: 'ScaledDown',
  together: true,
  memberOf: oldMemberOf,
  before: [cordon, drainStep, ...BEFORE_REMOVAL],
  // One write passes the point of no return for all nodes.
  commit(facts, _member, entry) {
    const removing = { ...facts.lock, scale: { ...scale, removingSince: formatTimestamp(facts.now) } }
    const isFirst = entry === facts.batch?.nodes[0]
    return {
      step: 'Draining',
      waits: 'it is drained',
      ...(isFirst && { action: setLock(facts.observed.cluster, removing) }),
    }
  },
  after: (facts, member, entry) =>
    scale.removingSince === undefined ? undefined : removalStep(facts, scale, entry, member),
  // A failure ends the operation, whose cleanup uncordons all nodes that are left.
  cleanUp: (facts, member, entry) =>
    entry.failed ? { step: 'Failed', settled: true } : RESTART.cleanUp(facts, member, entry),
  pauses: (facts) => obstaclesTo(facts, scale),
})

/**
 * Sends a termination together with the deletion of a Node whose machine the provider does not list. The provider's
 * list can be incomplete, and a running machine could otherwise be left behind.
 */
function withUnlistedMachines({ entries }: RunFacts, scale: ScaleTarget, step: Step): Step {
  const { actions = [] } = step
  const terminations = actions.flatMap((action) => {
    const entry = action.kind === 'DeleteNode' ? entries.get(action.node) : undefined
    return entry?.machineId === undefined ? [] : terminate(scale, entry.name, entry.machineId)
  })
  return { ...step, actions: [...terminations, ...actions] }
}

/** Ends a scale-down whose machines are gone. It succeeds only once the pods that went down with them are Ready again. */
export function finishScaleDown(facts: RunFacts, scale: ScaleTarget): Step {
  const problems = missingData(facts.observed) ? preflight(facts, []) : problemsAtEnd(facts)
  const size = facts.byGroup.get(scale.group)?.length ?? 0
  const message = `removed ${named(scale.nodes)}; group ${scale.group} has ${plural(size, 'node')}`
  return problems.length > 0 ? wait(facts, problems) : (finalSoak(facts) ?? succeed(facts, message))
}

const terminate = ({ to }: ScaleTarget, node: string, machineId: string): MachineAction =>
  terminateMachine(node, machineId, to)

/**
 * Returns the next step of a node's removal, which has no deadline. After `nodeTimeout`, cancelling the operation ends
 * the wait, so that a broken provider cannot keep the cluster locked forever.
 */
function removalStep(facts: RunFacts, scale: ScaleTarget, entry: BatchNode, member?: ClusterNode): NextStep {
  const next = remove(facts, scale, entry, member)
  const isLate = isOverdue(facts, scale)
  const { failure } = member?.machine ?? {}
  if (next.done || next.change || next.action?.kind === 'DeleteNode') return next
  if (failure?.request === 'TerminateMachine' && (isPermanent(failure) || isLate)) return refusedStep(failure)
  if (!isLate) return next
  const overdue = `not removed within ${nodeTimeoutOf(facts.spec)}: ${next.waits ?? 'its machine still exists'}`
  if (isCancelled(facts.observed)) return failStep(NodeReason.NodeTimeout, overdue)
  return { ...next, waits: `${overdue}; cancel the operation to stop waiting` }
}

function remove(facts: RunFacts, scale: ScaleTarget, entry: BatchNode, member: ClusterNode | undefined): NextStep {
  const step = 'Terminating'
  const unreadable = missingData(facts.observed)
  if (unreadable !== undefined) return { step, waits: unreadable.message }
  if (member?.machine === undefined) return withoutMachine(facts, scale, entry, member?.node)
  const { machine } = member
  if (machine.state === 'Terminating') return { step, waits: 'its machine is terminating' }
  const data = dataProblem(facts.observed, [member])
  if (data?.reason === NodeReason.LocalData) return failStep(data.reason, data.message)
  if (data !== undefined) return { step, waits: data.message }
  // Somebody may have uncordoned the node since its drain.
  const emptying = cordon(facts, member, entry) ?? drainStep(facts, member)
  return emptying ? withoutSkipping(emptying) : request(step, machine, terminate(scale, entry.name, machine.id))
}

function withoutMachine(facts: RunFacts, scale: ScaleTarget, entry: BatchNode, node: ClusterNode['node']): NextStep {
  const waits = 'the provider neither lists its machine nor confirms its termination'
  const confirm = (id: string): NextStep => ({ step: 'Terminating', waits, action: terminate(scale, entry.name, id) })
  return node === undefined ? { step: 'Terminating', done: true } : deleteNode(facts, node, entry.machineId, confirm)
}
