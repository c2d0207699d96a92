/**
 * The course of a node that is replaced. The steps are:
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
import type { Batch, BatchNode } from '../../../api/v1alpha1/batch-status.ts'
import type { NodeStep } from '../../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { preflight } from '../batches/preflight.ts'
import { etcdUnknown, holdsEtcd } from '../limits/quorum.ts'
import type { ClusterNode, EtcdMemberFacts } from '../model.ts'
import { labelNode } from '../neighbours/node-labels.ts'
import { BEFORE_REMOVAL } from '../run/before-removal.ts'
import type { Course } from '../run/course.ts'
import { drainStep } from '../run/drain-step.ts'
import { askProvider, deleteNode, terminateMachine } from '../run/machine-step.ts'
import { cordon, mayStillGoDown } from '../run/node-step.ts'
import { type MachineAction, releaseNode } from '../state/action.ts'
import { afterTerminations, isAlive, replacementRecordOf, settledLedger, surgeOf } from '../state/ledger.ts'
import { isHeld, isStaying, oldMemberOf } from '../state/node-progress.ts'
import type { Problem } from '../state/problem.ts'
import { deadlineOf, differs, isServing, type RunFacts } from '../state/run-facts.ts'
import { failStep, type NextStep, type NodeWithMachine, type StepView } from '../state/step-view.ts'
import { awaitsReplacement, surgesByNode } from '../state/surge.ts'
import { claimReplacements } from './claim-replacements.ts'
import { belowSize, launchLimits, othersInGroup, supplyOf } from './new-machines.ts'

export const REPLACEMENT: Course = {
  column: 'Replaced',
  memberOf: oldMemberOf,
  supply: supplyOf,
  claim: claimReplacements,
  before: [awaitOwnReplacement, cordon, drainAndLabel, ...BEFORE_REMOVAL],
  commit(facts, member, entry) {
    const step = hostsEtcd(facts) ? 'LeavingEtcd' : 'Terminating'
    if (member?.machine === undefined || entry.terminateRequestedAt === undefined)
      return { step, change: { terminateRequestedAt: formatTimestamp(facts.now) } }
    const { id } = member.machine
    return hostsEtcd(facts) ? leaveEtcd(facts, entry.name, id) : terminate(facts, member, id)
  },
  after(facts, member, entry) {
    if (member?.machine === undefined || !isAlive(member)) return afterTermination(facts, entry, member)
    // A member that has left etcd cannot rejoin, so failing preflight checks must not pause its termination.
    const hasLeftEtcd =
      hostsEtcd(facts) && facts.observed.etcd !== undefined && etcdMemberOf(facts, entry) === undefined
    return hasLeftEtcd && entry.terminateRequestedAt !== undefined
      ? terminate(facts, member, member.machine.id)
      : undefined
  },
  cleanUp(facts, member, entry) {
    if (member?.machine !== undefined && isAlive(member))
      return returnToService(entry, { member, machine: member.machine })
    const next = afterTermination(facts, entry, member)
    return next.done || facts.now < deadlineOf(facts, entry.name) ? next : { step: 'Failed', settled: true }
  },
  pauses,
  // The recorded surge is reduced by the terminated machines. A machine that an autoscaler added during the batch would
  // otherwise be taken for leftover surge.
  close({ observed, batch }, views) {
    const terminated = views.filter(({ entry, member }) => entry.terminateRequestedAt !== undefined && !isAlive(member))
    const machineIds = terminated.flatMap(({ entry }) => entry.machineId ?? [])
    return settledLedger(afterTerminations(observed, batch?.group ?? '', machineIds))
  },
}

function awaitOwnReplacement(facts: RunFacts, { name }: ClusterNode, { suppliedAt }: BatchNode): NextStep | undefined {
  if (facts.batch === undefined || !surgesByNode(facts)) return undefined
  const { waitsByNode, failure } = supplyOf(facts, facts.batch)
  const waits = waitsByNode?.get(name) ?? failure?.message
  if (waits !== undefined) return { step: 'Provisioning', waits }
  return suppliedAt ? undefined : { step: 'Provisioning', change: { suppliedAt: formatTimestamp(facts.now) } }
}

function pauses(facts: RunFacts, batch: Batch, views: readonly StepView[]): Problem[] {
  // A replacement that is still booting is treated as part of the batch, so that it and its terminated predecessor
  // count as one unavailable node. In a window, it takes the place of the predecessor that waits for it.
  const vacancies = batch.surge ? 0 : views.filter(({ member }) => !isAlive(member)).length
  const others = othersInGroup(facts, batch)
  const unready = others.filter((member) => !isServing(member) && !differs(facts, member))
  const booting = surgesByNode(facts)
    ? unready.filter((member) => awaitsReplacement(facts, replacementRecordOf(facts.observed, member)?.replaces ?? ''))
    : unready.slice(0, vacancies)
  const going = views.flatMap(({ entry, member }) => (awaitsReplacement(facts, entry.name) ? [] : (member ?? [])))
  return [
    ...preflight(facts, [...going, ...booting]),
    ...belowSize(facts, batch.group, others.length - booting.length + views.length),
  ]
}

function hostsEtcd(facts: RunFacts): boolean {
  const group = facts.groups.get(facts.batch?.group ?? '')
  return group !== undefined && holdsEtcd(facts, group)
}

const etcdMemberOf = ({ observed }: RunFacts, entry: BatchNode): EtcdMemberFacts | undefined =>
  observed.etcd?.members.find(({ machineId, name }) =>
    machineId === undefined ? name === entry.name : machineId === entry.machineId,
  )

function drainAndLabel(facts: RunFacts, member: ClusterNode): NextStep | undefined {
  const drain = drainStep(facts, member)
  const action = member.node && labelNode(member.node, drain === undefined ? 'drained' : 'draining')
  return action === undefined ? drain : { step: 'Draining', action }
}

const leaveEtcd = (facts: RunFacts, node: string, machineId: string): NextStep =>
  providerStep(facts, 'LeavingEtcd', { kind: 'RemoveEtcdMember', node, machineId })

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
