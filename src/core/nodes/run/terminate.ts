/** Plans the last steps of a node that a rotation or a Scale removes: terminating its machine, and then deleting its Node. */
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { NodeFacts } from '../model.ts'
import { type MachineAction, nodeFence } from '../state/action.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { NextStep } from '../state/step-view.ts'

export const terminateMachine = (node: string, machineId: string, shrinkTo?: number): MachineAction =>
  omitUndefined({ kind: 'TerminateMachine', node, machineId, shrinkTo })

/**
 * Returns the step that deletes the Node of a machine that the provider does not list, or the result of `ifRunning`
 * while that machine may still run. A provider's list can be incomplete, and a running kubelet does not register again
 * once its Node is deleted.
 */
export function deleteNode(
  { observed }: RunFacts,
  node: NodeFacts,
  machineId: string | undefined,
  ifRunning: (machineId: string) => NextStep,
): NextStep {
  if (machineId !== undefined && node.ready && observed.acceptedTerminations?.has(machineId) === false)
    return ifRunning(machineId)
  return { step: 'Terminating', action: { kind: 'DeleteNode', ...nodeFence(node) } }
}
