/**
 * Plans the next step of a node that is being replaced. The steps are:
 *
 * 1. Annotate the node with its boot ID, cordon it and drain it.
 * 2. Wait for load balancers, and for the checks of `before-removal.ts`.
 * 3. Store the intent to terminate, remove the node's etcd member if it has one, and terminate the machine.
 * 4. Delete the Node.
 *
 * The Node is deleted last, because a running kubelet does not register again. A refused termination would otherwise
 * lose the node.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { BatchNode } from '../../../api/v1alpha1/batch-status.ts'
import type { NodeStep } from '../../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { etcdUnknown, holdsEtcd } from '../limits/quorum.ts'
import type { ClusterNode, EtcdMemberFacts } from '../model.ts'
import { labelNode } from '../neighbours/node-labels.ts'
import { beforeRemoval } from '../run/before-removal.ts'
import { drainStep, isAbandoned } from '../run/drain-step.ts'
import { beforeCordon } from '../run/hook-steps.ts'
import { askProvider } from '../run/machine-step.ts'
import { markAndCordon, mayStillGoDown } from '../run/node-step.ts'
import { deleteNode, terminateMachine } from '../run/terminate.ts'
import { type MachineAction, releaseNode } from '../state/action.ts'
import { isAlive, surgeOf } from '../state/ledger.ts'
import { isHeld } from '../state/node-progress.ts'
import { ageLimitOf, type RunFacts } from '../state/run-facts.ts'
import { failStep, type NextStep, type NodeWithMachine, type StepView } from '../state/step-view.ts'

/**
 * Returns the node of a batch entry, or undefined once it is gone. The machine ID is compared too, because a cloud may
 * give the old node's name to another machine.
 */
export function oldMemberOf({ byName }: RunFacts, { name, machineId }: BatchNode): ClusterNode | undefined {
  const member = byName.get(name)
  return member?.machine === undefined || member.machine.id === machineId ? member : undefined
}

export const isStaying = ({ failed, skipped, withdrawn }: BatchNode): boolean =>
  (failed ?? skipped ?? withdrawn) !== undefined

export function oldNodeStep(facts: RunFacts, entry: BatchNode): StepView {
  const member = oldMemberOf(facts, entry)
  return { entry, member, ...nextStep(facts, entry, member) }
}

function nextStep(facts: RunFacts, entry: BatchNode, member: ClusterNode | undefined): NextStep {
  const machine = member?.machine
  if (member === undefined || machine === undefined || !isAlive(member)) return afterTermination(facts, entry, member)
  const on = { member, machine }
  if (isStaying(entry)) return returnToService(entry, on)
  const hasLeftEtcd = hostsEtcd(facts) && facts.observed.etcd !== undefined && etcdMemberOf(facts, entry) === undefined
  // A member that has left etcd cannot rejoin. So its termination is not marked `beforeStop`, and failing preflight
  // checks do not pause it.
  if (hasLeftEtcd && entry.terminateRequestedAt !== undefined) return terminate(facts, on.member, on.machine.id)
  const next = evacuate(facts, entry, member) ?? beforeRemoval(facts, entry, member) ?? retire(facts, entry, on)
  // A cancelled or superseded rotation does not wait for pods that may never be Ready, and returns the drained node instead.
  const givesUp = next.forPods && next.action === undefined && isAbandoned(facts)
  return { ...(givesUp ? { step: 'Skipped', change: { withdrawn: true } } : next), beforeStop: true }
}

function hostsEtcd(facts: RunFacts): boolean {
  const group = facts.groups.get(facts.batch?.group ?? '')
  return group !== undefined && holdsEtcd(facts, group)
}

const etcdMemberOf = ({ observed }: RunFacts, entry: BatchNode): EtcdMemberFacts | undefined =>
  observed.etcd?.members.find(({ machineId, name }) =>
    machineId === undefined ? name === entry.name : machineId === entry.machineId,
  )

/** Returns the next step of cordoning and draining the node, or undefined once it is drained. */
function evacuate(facts: RunFacts, entry: BatchNode, member: ClusterNode): NextStep | undefined {
  const { node } = member
  if (node === undefined) return undefined
  const cordon = beforeCordon(facts, member) ?? markAndCordon(facts, entry, node)
  if (cordon !== undefined) return cordon
  const drain = drainStep(facts, member)
  const action = labelNode(node, drain === undefined ? 'drained' : 'draining')
  return action === undefined ? drain : { step: 'Draining', action }
}

function retire(facts: RunFacts, entry: BatchNode, on: NodeWithMachine): NextStep {
  const step = hostsEtcd(facts) ? 'LeavingEtcd' : 'Terminating'
  if (entry.terminateRequestedAt === undefined)
    return { step, change: { terminateRequestedAt: formatTimestamp(facts.now) } }
  return hostsEtcd(facts) ? leaveEtcd(facts, entry.name, on.machine.id) : terminate(facts, on.member, on.machine.id)
}

const leaveEtcd = (facts: RunFacts, node: string, machineId: string): NextStep =>
  providerStep(facts, 'LeavingEtcd', { kind: 'RemoveEtcdMember', node, machineId })

/**
 * Returns the earliest creation time that a scaling group's new machines may have, if the operation replaces machines
 * by age. A group may keep machines in reserve, which can be as old as those that they replace.
 */
export function launchLimits(facts: RunFacts): { readonly createdSince?: number } {
  const createdSince = ageLimitOf(facts)
  return createdSince === undefined || !facts.observed.capabilities.scalingGroups ? {} : { createdSince }
}

function terminate(facts: RunFacts, member: ClusterNode, machineId: string): NextStep {
  const surge = surgeOf(facts.observed, member.group)
  const shrinkTo = surge?.peak === surge?.size ? undefined : surge?.size
  const action = { ...terminateMachine(member.name, machineId, shrinkTo), ...launchLimits(facts) }
  return providerStep(facts, 'Terminating', action)
}

function providerStep(facts: RunFacts, step: NodeStep, action: MachineAction): NextStep {
  const { refusal, ...retry } = askProvider(facts, action)
  return refusal === undefined ? { step, action, ...retry } : failStep(refusal.reason, refusal.message)
}

const UNLISTED: NextStep = {
  step: 'Terminating',
  waits: 'the provider does not list its machine, but the node still responds',
}

/** Returns the next step for a node whose machine is terminating or gone, whether Kobe or someone else terminated it. */
function afterTermination(facts: RunFacts, entry: BatchNode, member: ClusterNode | undefined): NextStep {
  const step = 'Terminating'
  const { machine, node } = member ?? {}
  const looksAlive = node?.ready || etcdMemberOf(facts, entry)?.healthy
  // A machine that is missing from the provider's list is not treated as gone while its node still responds, because
  // the list may be incomplete.
  if (machine === undefined && looksAlive && entry.terminateRequestedAt === undefined) return UNLISTED
  const leaving = hostsEtcd(facts) ? removeDeadMember(facts, entry) : undefined
  if (leaving !== undefined) return leaving
  if (machine !== undefined)
    return { step, waits: `its machine is terminating${machine.activity ? `: ${machine.activity}` : ''}` }
  if (member?.node === undefined) return { step: 'Verifying', done: true }
  return deleteNode(facts, member.node, entry.machineId, (id) =>
    isStaying(entry) ? UNLISTED : terminate(facts, member, id),
  )
}

function removeDeadMember(facts: RunFacts, entry: BatchNode): NextStep | undefined {
  const step = 'LeavingEtcd'
  if (facts.observed.etcd === undefined) return { step, waits: etcdUnknown(facts.observed) }
  const member = etcdMemberOf(facts, entry)
  if (member === undefined) return undefined
  if (member.healthy) return { step, waits: 'its machine is going away, but its etcd member still responds' }
  if (entry.failed !== undefined) return { step: 'Failed', settled: true }
  if (entry.machineId !== undefined) return leaveEtcd(facts, entry.name, entry.machineId)
  return failStep(NodeReason.QuorumAtRisk, `its machine is gone: remove member ${member.name} from etcd`)
}

function returnToService(entry: BatchNode, { member: { node }, machine }: NodeWithMachine): NextStep {
  const step = entry.failed === undefined ? 'Skipped' : 'Failed'
  if (mayStillGoDown(entry, machine)) return { step, waits: 'the provider may still terminate the machine' }
  const action = node && (isHeld(node) ? releaseNode(node) : labelNode(node, 'old'))
  return action === undefined ? { step, settled: true } : { step, action }
}
