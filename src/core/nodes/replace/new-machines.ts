/**
 * Obtains the replacements for a batch of a rotation. Either Kobe creates each machine by name, or a scaling group
 * launches the machines and Kobe counts them.
 */

import type { Batch, BatchNode } from '../../../api/v1alpha1/batch-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Replacement } from '../../../api/v1alpha1/replacement-status.ts'
import { memoizePair } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { lateReplacements } from '../availability/proof/targets.ts'
import { isLeftover } from '../limits/left-out.ts'
import { holdsEtcd } from '../limits/quorum.ts'
import type { ClusterNode } from '../model.ts'
import { AUTOSCALER_GUARDS, guardNode } from '../neighbours/guards.ts'
import type { MachineFailure, NewMachine, ScalingGroupFacts } from '../provider-facts.ts'
import type { Supply } from '../run/course.ts'
import { askProvider, isPermanent, terminateMachine } from '../run/machine-step.ts'
import { lastFailure, type NodeAction, type ProviderAction } from '../state/action.ts'
import { carryOver } from '../state/inheritance.ts'
import {
  aliveIn,
  baseSize,
  isAlive,
  isInLedger,
  isSpare,
  notInService,
  replacementRecordOf,
  replacementsOf,
  scalingGroupOf,
  successorOf,
  surgeOf,
} from '../state/ledger.ts'
import { isStaying, oldMemberOf } from '../state/node-progress.ts'
import { launchedAtOf } from '../state/out-of-date.ts'
import { missingData, type Problem } from '../state/problem.ts'
import {
  ageLimitOf,
  deadlineOf,
  differs,
  momentOf,
  PROVIDER_PATIENCE_MS,
  type RunFacts,
  reasonsToUpdate,
} from '../state/run-facts.ts'
import { surgesByNode } from '../state/surge.ts'
import { blamedNodes } from '../state/suspect.ts'
import { withLeadingV } from '../state/version.ts'

/**
 * How long a batch waits for a scaling group to launch a machine before a permanent launch failure fails the batch. The
 * group retries in other zones, and keeps reporting its last failure until a launch succeeds.
 */
const LAUNCH_PATIENCE_MS = 60_000

export const supplyOf = memoizePair((facts: RunFacts, batch: Batch): Supply => {
  const group = scalingGroupOf(facts.observed, batch.group)
  const supply = group === undefined ? createdByKobe(facts, batch) : launchedByGroup(facts, batch, group)
  const writes = othersInGroup(facts, batch).flatMap((member) => newNodeWrite(facts, member) ?? [])
  return {
    actions: [...supply.actions, ...writes],
    waits: supply.waits ?? (writes.length === 0 ? undefined : 'labelling the new nodes'),
    waitsByNode: supply.waitsByNode,
    failure: supply.failure ?? offTarget(facts, batch) ?? (supply.waits ? suspectReplacement(facts) : undefined),
  }
})

/** Returns a problem if a replacement has become suspect before it went into service, so that no wait for it can end well. */
function suspectReplacement(facts: RunFacts): Problem | undefined {
  const { suspicion } = facts.lock
  const isAwaited = lateReplacements(facts).some((name) => blamedNodes(facts.lock).includes(name))
  return suspicion && isAwaited ? { reason: NodeReason.NodeSuspect, message: suspicion.cause } : undefined
}

/**
 * Returns the write that gives a new node its predecessor's labels and taints, or protects it from autoscalers. An
 * autoscaler could otherwise remove the node, which is empty until its predecessor is drained.
 */
function newNodeWrite({ observed }: RunFacts, member: ClusterNode): NodeAction | undefined {
  const { node } = member
  if (node === undefined || !isInLedger(observed, member)) return undefined
  return carryOver(node, replacementRecordOf(observed, member)) ?? guardNode(node, AUTOSCALER_GUARDS)
}

/** Returns the nodes of the batch's group whose machine is alive, and that are not in the batch. */
export function othersInGroup({ observed }: RunFacts, { group, nodes }: Pick<Batch, 'group' | 'nodes'>): ClusterNode[] {
  const claimed = new Set(nodes.map(({ machineId }) => machineId))
  return aliveIn(observed, group).filter(({ machine }) => !claimed.has(machine?.id))
}

const needsReplacement = (facts: RunFacts, batch: Batch, entry: BatchNode): boolean =>
  (batch.surge === true && !isStaying(entry)) || oldMemberOf(facts, entry)?.machine === undefined

/**
 * Returns a problem if a new machine is outdated too. Without this check, a provider that ignores the settings would
 * have its machines replaced forever.
 */
function offTarget(facts: RunFacts, batch: Batch): Problem | undefined {
  const outdated = othersInGroup(facts, batch).filter((member) => differs(facts, member))
  const member = outdated.length > (batch.outdated ?? 0) ? newestOf(outdated) : undefined
  return (
    member && {
      reason: NodeReason.SettingsNotTaken,
      message: `the new machine ${member.name} is outdated too: ${reasonsToUpdate(facts, member).join(', ')}`,
    }
  )
}

export const newestOf = (members: readonly ClusterNode[]): ClusterNode | undefined =>
  members.toSorted((a, b) => (launchedAtOf(a) ?? 0) - (launchedAtOf(b) ?? 0)).at(-1)

function unverified(facts: RunFacts, member: ClusterNode): string | undefined {
  const { observed } = facts
  const why = notInService(observed, member)
  if (why !== undefined) return why
  if (member.type === 'control' && !observed.serving.has(member.name)) return 'its API server does not respond'
  if (!holdsEtcd(facts, member)) return undefined
  const isHealthy = observed.etcd?.members.some(({ machineId, healthy }) => healthy && machineId === member.machine?.id)
  return isHealthy ? undefined : 'its etcd member is not healthy'
}

function providerProblem(what: string, { code, message }: MachineFailure): Problem {
  const reason = code === 'InsufficientCapacity' ? NodeReason.InsufficientCapacity : NodeReason.ProviderRefused
  return { reason, message: `${what} (${code}): ${message}` }
}

/**
 * Returns the action that asks the provider for machines, or a failure if the provider has refused it. `what` is a verb
 * phrase for messages, such as "grow group a to 3".
 */
export function requestSupply(facts: RunFacts, action: ProviderAction, what: string): Supply {
  const explain = (failure: MachineFailure): Problem => providerProblem(`the provider could not ${what}`, failure)
  const { refusal, waits = `asking the provider to ${what}` } = askProvider(facts, action, explain)
  return refusal === undefined ? { actions: [action], waits } : { actions: [], failure: refusal }
}

function createdByKobe(facts: RunFacts, batch: Batch): Supply {
  const { observed } = facts
  const isDue = (replacement: Replacement): boolean => {
    if (batch.nodes.length === 0) return replacement.group === batch.group && !isSpare(observed, replacement)
    const entry = facts.entries.get(replacement.replaces)
    return entry !== undefined && needsReplacement(facts, batch, entry)
  }
  const each = replacementsOf(observed)
    .filter(isDue)
    .map((replacement) => ({ ...createOne(facts, replacement), node: replacement.replaces }))
  return {
    actions: each.flatMap(({ actions }) => actions),
    waits: each.find(({ waits }) => waits)?.waits,
    waitsByNode: new Map(each.map(({ node, waits }) => [node, waits])),
    failure: each.find(({ failure }) => failure)?.failure,
  }
}

function createOne(facts: RunFacts, replacement: Replacement): Supply {
  const { name, replaces, group, zone, providerData } = replacement
  const what = `create a replacement for ${replaces}${zone === undefined ? '' : ` in zone ${zone}`}`
  const member = successorOf(facts.observed, replacement)
  if (member === undefined) {
    if (facts.observed.ungrouped.includes(name))
      return { actions: [], waits: `replacement ${name} does not match the selector of group ${group}` }
    const { version = replacement.kubernetesVersion } = facts.observed.operation.spec
    const settings = { ...replacement.settings, ...facts.wanted.get(group) }
    const type = facts.groups.get(group)?.type ?? 'worker'
    const machine = omitUndefined<NewMachine>({
      name,
      type,
      group,
      zone,
      settings,
      providerData,
      kubernetesVersion: version && withLeadingV(version),
    })
    return requestSupply(facts, { kind: 'CreateMachine', machine }, what)
  }
  const { state, failure = { code: 'Error', message: 'it gave no reason' } } = member.machine ?? {}
  if (state === 'Error') return { actions: [], failure: providerProblem(`the provider could not ${what}`, failure) }
  return awaitService(facts, member, group)
}

/**
 * Waits until the replacement is in service, and then fails if it is in the wrong node group. The group is checked
 * last, because a cloud controller may set the labels that select it only after the Node has registered.
 */
function awaitService(facts: RunFacts, member: ClusterNode, group: string): Supply {
  const why =
    unverified(facts, member) ??
    (surgesByNode(facts) && newNodeWrite(facts, member) ? 'it is being labelled' : undefined)
  if (why !== undefined || member.group === group)
    return { actions: [], waits: why && `replacement ${member.name}: ${why}` }
  const message = `replacement ${member.name} belongs to group ${member.group} instead of ${group}: it lacks a label or zone of that group's selector, or matches an earlier group`
  return { actions: [], failure: { reason: NodeReason.WrongGroup, message } }
}

/**
 * Returns the earliest creation time that a scaling group's new machines may have, if the operation replaces machines
 * by age. A group may keep machines in reserve, which can be as old as those that they replace.
 */
export function launchLimits(facts: RunFacts): { readonly createdSince?: number } {
  const createdSince = ageLimitOf(facts)
  return createdSince === undefined || !facts.observed.capabilities.scalingGroups ? {} : { createdSince }
}

function launchedByGroup(facts: RunFacts, batch: Batch, group: ScalingGroupFacts): Supply {
  const base = surgeOf(facts.observed, group.name)?.size ?? group.size
  const size = base + batch.nodes.filter((entry) => !isStaying(entry) && isAlive(oldMemberOf(facts, entry))).length
  // The group is grown only before the drain starts. Later terminations shrink it again, and that must not be undone.
  if (batch.surge && batch.drainStartedAt === undefined && group.size < size && group.ownSurge === undefined)
    return requestSupply(
      facts,
      { kind: 'UpdateGroup', group: group.name, update: { size, ...launchLimits(facts) } },
      `grow group ${group.name} to ${size}`,
    )
  const due = batch.nodes.filter((entry) => needsReplacement(facts, batch, entry)).length
  const needed = Math.min(base, group.size) - (batch.nodes.length - due)
  const others = othersInGroup(facts, batch)
  const pending = others.filter((member) => unverified(facts, member) !== undefined && !isLeftover(facts, member))
  if (due === 0 || others.length - pending.length >= needed) return { actions: [] }
  const [first] = pending
  if (first === undefined || others.length < needed) return awaitLaunch(facts, batch, group)
  return { actions: [], waits: `new node ${first.name}: ${unverified(facts, first)}` }
}

function awaitLaunch(facts: RunFacts, batch: Batch, group: ScalingGroupFacts): Supply {
  const problem = launchProblem(group)
  const since = Math.max(
    momentOf(batch.startedAt, 0),
    ...batch.nodes.map((entry) => momentOf(entry.terminateRequestedAt, 0)),
  )
  const isOverdue = facts.now >= Math.min(since + LAUNCH_PATIENCE_MS, deadlineOf(facts))
  const hasFailed = isOverdue && group.failure !== undefined && isPermanent(group.failure)
  return hasFailed ? { actions: [], failure: problem } : { actions: [], waits: problem.message }
}

const launchProblem = ({ name, failure }: ScalingGroupFacts): Problem =>
  failure === undefined
    ? { reason: NodeReason.Provisioning, message: `group ${name} has yet to launch a machine` }
    : providerProblem(`group ${name} cannot launch a machine`, failure)

/**
 * Returns the requests that clean up after launches that produced no usable machine. They are sent only within
 * `PROVIDER_PATIENCE_MS` of the end of the last batch. Whatever the provider has not undone by then stays recorded in
 * the cluster's status.
 */
export function cancelFailedLaunches({ observed, lock, now }: RunFacts): ProviderAction[] {
  if (missingData(observed) !== undefined || now >= momentOf(lock.lastBatchAt, 0) + PROVIDER_PATIENCE_MS) return []
  const terminations = replacementsOf(observed).flatMap((replacement): ProviderAction[] => {
    const { name = '', machine, node } = successorOf(observed, replacement) ?? {}
    const hasJoined = node !== undefined || observed.etcd?.members.some(({ machineId }) => machineId === machine?.id)
    return machine?.state === 'Error' && !hasJoined ? [terminateMachine(name, machine.id)] : []
  })
  const resizes = (observed.scalingGroups ?? []).flatMap((group): ProviderAction[] => {
    const size = Math.max(baseSize(observed, group), aliveIn(observed, group.name).length)
    return size < group.size ? [{ kind: 'UpdateGroup', group: group.name, update: { size } }] : []
  })
  return [...terminations, ...resizes].filter((action) => lastFailure(observed, action)?.code !== 'Refused')
}

/** Returns a problem if a scaling group has fewer machines than its normal size, because the missing machines count as unavailable too. */
export function belowSize({ observed }: RunFacts, name: string, machines: number): Problem[] {
  const group = scalingGroupOf(observed, name)
  return group !== undefined && machines < baseSize(observed, group) ? [launchProblem(group)] : []
}
