/**
 * Adds workers: creates machines, or raises the size of a scaling group, and waits until their Nodes are Ready. After a
 * failure, the deadline or a cancellation, the nodes that joined stay, and Kobe tries to terminate the machines that
 * did not.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import { MAX_BATCH } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import type { ClusterNode } from '../model.ts'
import type { NewMachine } from '../provider-facts.ts'
import { askProvider, terminateMachine } from '../run/machine-step.ts'
import { isProviderAction, lastFailure, type NodeAction, nodeFence, type ProviderAction } from '../state/action.ts'
import { cancellation, isCancelled, stopsWaiting } from '../state/cancellation.ts'
import { isAlive, scalingGroupOf } from '../state/ledger.ts'
import { end, succeed } from '../state/outcome.ts'
import { missingData, named, type Problem } from '../state/problem.ts'
import { isServing, momentOf, nodeDeadline, type RunFacts } from '../state/run-facts.ts'
import { POLL_MS, type Step } from '../state/step.ts'
import { truncate } from '../state/step-view.ts'
import { describeNodeTimeout } from '../state/timeouts.ts'
import { oldestKubelet } from '../state/version.ts'
import { zonesForNew } from '../targets/placement.ts'
import { isOverdue, storeScale } from '../targets/scale-progress.ts'
import type { ScaleTarget } from '../targets/scale-target.ts'

/** A machine, or the missing part of a scaling group, that has not joined yet. */
interface Pending {
  readonly name: string
  readonly message: string
  readonly action?: ProviderAction
  readonly hasFailed?: boolean
}

type Abort = NonNullable<ScaleTarget['aborted']>

const reason = NodeReason.ScalingUp

export function beginScaleUp(facts: RunFacts, scale: ScaleTarget): Step {
  const message = `group ${scale.group} goes from ${scale.from} to ${scale.to}`
  return storeScale(facts, { ...scale, creatingSince: formatTimestamp(facts.now) }, { reason, message })
}

export function planScaleUp(facts: RunFacts, scale: ScaleTarget): Step {
  const arrived = notJoined(facts, scale).filter(isServing)
  const joined = [...(scale.joined ?? []), ...arrived.map(machineName)].slice(0, MAX_BATCH)
  if (joined.length > (scale.joined?.length ?? 0))
    return storeScale(facts, { ...scale, joined }, { reason, message: `${named(arrived)} joined` })
  if (scale.aborted !== undefined) return rollBack(facts, scale, scale.aborted)
  const pending = pendingOf(facts, scale)
  if (pending.length === 0) {
    const message = `added ${plural(scale.to - scale.from, 'node')}; group ${scale.group} has ${membersOf(facts, scale).length}`
    return succeed(facts, message)
  }
  const aborted = whyAbort(facts, scale, pending)
  if (aborted !== undefined)
    return storeScale(facts, { ...scale, aborted, removingSince: formatTimestamp(facts.now) }, aborted)
  return {
    actions: pending.flatMap(({ action }) => action ?? []),
    reason,
    message: `waiting for ${describe(pending)}`,
    nodes: pending.map(({ name, message }) => ({
      name,
      group: scale.group,
      step: 'Provisioning',
      message: truncate(message),
    })),
    wakeAt: [facts.now + POLL_MS],
  }
}

const membersOf = (facts: RunFacts, { group }: ScaleTarget): readonly ClusterNode[] => facts.byGroup.get(group) ?? []
const machineName = ({ name, machine }: ClusterNode): string => machine?.name ?? name
const describe = (pending: readonly Pending[]): string =>
  named(pending.map(({ name, message }) => `${name} (${message})`))

/** The tolerated difference between the provider's clock and the operator's. */
const CLOCK_SKEW_MS = 30_000

/**
 * Returns the new machines whose Node has not been seen Ready yet. A scaling group chooses the names of its machines,
 * so those are recognized by their age.
 */
function notJoined(facts: RunFacts, scale: ScaleTarget): ClusterNode[] {
  const since = momentOf(scale.creatingSince, facts.now)
  const isNew = ({ machine, node }: ClusterNode): boolean =>
    (machine?.createdAt ?? 0) >= since - CLOCK_SKEW_MS && momentOf(node?.createdAt, since) >= since
  const created = facts.observed.capabilities.scalingGroups
    ? membersOf(facts, scale).filter(isNew)
    : facts.observed.members.filter(({ machine }) => machine !== undefined && scale.nodes.includes(machine.name))
  return created.filter((member) => !scale.joined?.includes(machineName(member)))
}

function pendingOf(facts: RunFacts, scale: ScaleTarget): Pending[] {
  const { observed } = facts
  const unreadable = missingData(observed)
  if (unreadable !== undefined) return [{ name: scale.group, message: unreadable.message }]
  if (observed.capabilities.scalingGroups) return pendingInGroup(facts, scale)
  const existing = new Map(notJoined(facts, scale).map((member) => [machineName(member), member]))
  return newMachines(facts, scale).flatMap((machine) => {
    const { name } = machine
    if (scale.joined?.includes(name)) return []
    if (observed.ungrouped.includes(name)) return { name, message: 'it does not match the selector of its group' }
    const member = existing.get(name)
    return member === undefined ? requested(facts, name, { kind: 'CreateMachine', machine }) : booting(member)
  })
}

function pendingInGroup(facts: RunFacts, scale: ScaleTarget): Pending[] {
  const { group: name, to: size, settings = {} } = scale
  // A node that was already dead before the scale-up still counts, because its machine counts towards the size of the scaling group.
  const since = momentOf(scale.creatingSince, facts.now)
  const isThere = (member: ClusterNode): boolean =>
    isServing(member) || (isAlive(member) && momentOf(member.node?.createdAt, since) < since)
  const ready = membersOf(facts, scale).filter(isThere).length
  if (ready >= size) return []
  const group = scalingGroupOf(facts.observed, name)
  if (group === undefined || group.size < size)
    return [requested(facts, name, { kind: 'UpdateGroup', group: name, update: { size, settings } })]
  // A scaling group keeps retrying by itself, so its failure is not final.
  const cause = group.failure === undefined ? '' : `: ${group.failure.message}`
  return [{ name, message: `${ready} of ${size} nodes are Ready${cause}` }, ...notJoined(facts, scale).map(booting)]
}

/**
 * Returns the machines that the scale-up creates. Settings that the group does not specify are copied from one of its
 * machines. The version is that of the oldest control node, because no kubelet may be newer than an API server.
 */
export function newMachines(facts: RunFacts, scale: ScaleTarget): NewMachine[] {
  const { group, nodes } = scale
  const { members } = facts.observed
  const siblings = membersOf(facts, scale).filter((member) => !nodes.includes(machineName(member)))
  const zones = zonesForNew(siblings, facts.groups.get(group), nodes.length)
  const settings = { ...siblings[0]?.machine?.settings, ...scale.settings }
  const kubernetesVersion = oldestKubelet(members.filter(({ type }) => type === 'control')) ?? oldestKubelet(members)
  return nodes.map((name, at) =>
    omitUndefined<NewMachine>({ name, type: 'worker', group, settings, zone: zones[at], kubernetesVersion }),
  )
}

function requested(facts: RunFacts, name: string, action: ProviderAction): Pending {
  const { refusal, waits: message = 'requested from the provider' } = askProvider(facts, action)
  return refusal === undefined ? { name, action, message } : { name, message: refusal.message, hasFailed: true }
}

function booting({ name, machine, node }: ClusterNode): Pending {
  if (machine?.state === 'Running')
    return { name, message: node === undefined ? 'its Node has not registered' : 'its Node is not Ready' }
  const cause = machine?.failure === undefined ? '' : `: ${machine.failure.message}`
  return { name, message: `its machine is in state ${machine?.state}${cause}`, hasFailed: machine?.state === 'Error' }
}

function whyAbort(facts: RunFacts, scale: ScaleTarget, pending: readonly Pending[]): Problem | undefined {
  if (isCancelled(facts.observed)) return { reason: NodeReason.Cancelled, message: 'cancelled' }
  if (pending.every(({ hasFailed }) => hasFailed))
    return { reason: NodeReason.ProviderRefused, message: truncate(`could not add ${describe(pending)}`) }
  if (facts.now < nodeDeadline(facts, scale.creatingSince)) return undefined
  const message = truncate(`not Ready within ${describeNodeTimeout(facts.spec)}: ${describe(pending)}`)
  return { reason: NodeReason.NodeTimeout, message }
}

function rollBack(facts: RunFacts, scale: ScaleTarget, aborted: Abort): Step {
  const unreadable = missingData(facts.observed)?.message
  const surplus = notJoined(facts, scale).filter((member) => !isServing(member))
  const actions = unreadable === undefined ? removals(facts, scale, surplus) : []
  const remaining = unreadable ?? (named(surplus) || (actions.length > 0 ? `group ${scale.group}` : undefined))
  if (remaining !== undefined && keepsTrying(facts, scale, actions)) {
    const advice = isOverdue(facts, scale) ? '; delete the NodeOperation to stop waiting' : ''
    const message = `${aborted.message}; removing what did not join: ${remaining}${advice}`
    return { actions, reason: NodeReason.Terminating, message, wakeAt: [facts.now + POLL_MS] }
  }
  return endAborted(facts, scale, aborted, remaining)
}

function endAborted(facts: RunFacts, scale: ScaleTarget, aborted: Abort, remaining: string | undefined): Step {
  const added = `${scale.joined?.length ?? 0} of ${plural(scale.to - scale.from, 'node')} added`
  return end(facts, {
    phase:
      aborted.reason === NodeReason.Cancelled && remaining === undefined
        ? cancellation(facts.observed, '').phase
        : 'Failed',
    reason: aborted.reason,
    message: `${added}; ${aborted.message}${remaining === undefined ? '' : `; could not clean up: ${remaining}`}`,
  })
}

/**
 * Returns true while the cleanup of an aborted scale-up should continue. Past the deadline, as after a long outage of
 * the operator, it still sends untried requests and awaits terminations, unless the operation is being deleted.
 * After a second cancel, it only sends untried requests.
 */
function keepsTrying(facts: RunFacts, scale: ScaleTarget, actions: readonly NodeAction[]): boolean {
  const { observed } = facts
  const isUntried = (action: NodeAction) => !isProviderAction(action) || lastFailure(observed, action) === undefined
  if (stopsWaiting(observed)) return actions.some(isUntried)
  if (!isOverdue(facts, scale)) return true
  const isTerminating = notJoined(facts, scale).some(({ machine }) => machine?.state === 'Terminating')
  return observed.operation.metadata.deletionTimestamp === undefined && (isTerminating || actions.some(isUntried))
}

function removals(facts: RunFacts, scale: ScaleTarget, surplus: readonly ClusterNode[]): NodeAction[] {
  const members = membersOf(facts, scale)
  const size = Math.max(scale.from, members.filter((member) => member.machine && !surplus.includes(member)).length)
  const terminations = surplus.flatMap(({ name, machine }) =>
    machine === undefined || machine.state === 'Terminating' ? [] : terminateMachine(name, machine.id, size),
  )
  if (terminations.length > 0) return terminations
  if (facts.observed.scalingGroups?.some((group) => group.name === scale.group && group.size > size))
    return [{ kind: 'UpdateGroup', group: scale.group, update: { size } }]
  const since = momentOf(scale.creatingSince, facts.now)
  return members.flatMap(({ name, machine, node }): NodeAction[] => {
    if (machine !== undefined || node === undefined || node.ready || scale.joined?.includes(name)) return []
    return momentOf(node.createdAt, 0) >= since ? [{ kind: 'DeleteNode', ...nodeFence(node) }] : []
  })
}
