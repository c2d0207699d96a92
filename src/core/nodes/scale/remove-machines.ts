/** Plans the second phase of a scale-down, which terminates the drained machines and deletes their Nodes. */

import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { preflight } from '../batches/preflight.ts'
import { dataProblem } from '../limits/local-data.ts'
import type { ClusterNode } from '../model.ts'
import type { MachineFacts } from '../provider-facts.ts'
import { drainStep } from '../run/drain-step.ts'
import { isPermanent, refusedStep, request } from '../run/machine-step.ts'
import { cordon } from '../run/node-step.ts'
import { finalSoak, problemsAtEnd } from '../run/plan-next.ts'
import { deleteNode, terminateMachine } from '../run/terminate.ts'
import { wait } from '../run/wait.ts'
import type { MachineAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { succeed } from '../state/outcome.ts'
import { missingData, named } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { failStep, type NextStep, withoutSkipping } from '../state/step-view.ts'
import { nodeTimeoutOf } from '../state/timeouts.ts'
import { isOverdue } from '../targets/scale-progress.ts'
import type { ScaleTarget } from '../targets/scale-target.ts'

/**
 * Sends a termination together with the deletion of a Node whose machine the provider does not list. The provider's
 * list can be incomplete, and a running machine could otherwise be left behind.
 */
export function withUnlistedMachines({ entries }: RunFacts, scale: ScaleTarget, step: Step): Step {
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

export function removalStep(
  facts: RunFacts,
  scale: ScaleTarget,
  entry: BatchNode,
  member: ClusterNode | undefined,
): NextStep {
  const step = 'Terminating'
  const unreadable = missingData(facts.observed)
  if (unreadable !== undefined) return waitForRemoval(facts, scale, unreadable.message)
  const { machine, node } = member ?? {}
  if (member === undefined || machine === undefined)
    return node === undefined
      ? { step, done: true }
      : deleteNode(facts, node, entry.machineId, (id) => confirmTermination(facts, scale, entry.name, id))
  if (machine.state === 'Terminating') return waitForRemoval(facts, scale, 'its machine is terminating')
  // Somebody may have uncordoned the node since its drain.
  const emptying = cordon(facts, member, entry) ?? drainStep(facts, member)
  return (
    givenUp(facts, scale, machine) ??
    keptForData(facts, scale, member) ??
    (emptying && withoutSkipping(emptying)) ??
    request(step, machine, terminate(scale, entry.name, machine.id))
  )
}

function keptForData(facts: RunFacts, scale: ScaleTarget, member: ClusterNode): NextStep | undefined {
  const problem = dataProblem(facts.observed, [member])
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
