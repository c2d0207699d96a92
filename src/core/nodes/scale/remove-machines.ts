/** Plans the second phase of a scale-down, which terminates the drained machines and deletes their Nodes. */

import type { Batch, BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { preflight } from '../batches/preflight.ts'
import { dataProblem } from '../limits/local-data.ts'
import type { ClusterNode } from '../model.ts'
import type { MachineFacts } from '../provider-facts.ts'
import { isPermanent, refusedStep, request } from '../run/machine-step.ts'
import { finishBatch } from '../run/plan-batch.ts'
import { finalSoak, problemsAtEnd } from '../run/plan-next.ts'
import { deleteNode, terminateMachine } from '../run/terminate.ts'
import { wait } from '../run/wait.ts'
import type { MachineAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { setLock } from '../state/held-cluster.ts'
import { succeed } from '../state/outcome.ts'
import { missingData, named } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { failStep, type NextStep, type StepView } from '../state/step-view.ts'
import { nodeTimeoutOf } from '../state/timeouts.ts'
import { isOverdue } from '../targets/scale-progress.ts'
import type { ScaleTarget } from '../targets/scale-target.ts'
import { emptying, failBatch, hasFailed, progress } from './scale-down-steps.ts'

export function removeMachines(facts: RunFacts, scale: ScaleTarget, batch: Batch): Step {
  const views = batch.nodes.map((entry): StepView => {
    const member = facts.byName.get(entry.name)
    return { entry, member, ...removalStep(facts, scale, entry, member) }
  })
  if (views.length === 0) {
    const actions = [setLock(facts.observed.cluster, finishBatch(facts.lock, [], facts.now))]
    return { actions, reason: NodeReason.Terminating, message: `removed ${named(scale.nodes)}` }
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

/** Ends a scale-down whose machines are gone. It succeeds only once the pods that went down with them are Ready again. */
export function finishScaleDown(facts: RunFacts, scale: ScaleTarget): Step {
  const problems = missingData(facts.observed) ? preflight(facts, []) : problemsAtEnd(facts)
  const size = facts.byGroup.get(scale.group)?.length ?? 0
  const message = `removed ${named(scale.nodes)}; group ${scale.group} has ${plural(size, 'node')}`
  return problems.length > 0 ? wait(facts, problems) : (finalSoak(facts) ?? succeed(facts, message))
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
