/**
 * Cleans up after a run, whatever its outcome. Every part is decided from what is observed, so it can be repeated:
 *
 *   nodes that are back (Ready, with a new boot ID), or never went down -> mark and our cordon are taken off
 *   everything else stays cordoned for manual repair, and is named in lastError
 *   every node -> our guards and taints are taken off
 *   the operation's own status -> its end
 *   the cluster -> capacity counted from its machines, Running or Alert, lastError written or cleared, claim gone
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ManagedClusterStatus, OperationLock, Outcome } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeStep } from '../../../api/v1alpha1/node-operation.ts'
import type { OperationType } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { damageAfter } from '../availability/damage.ts'
import { describeInterruptions } from '../availability/interruptions.ts'
import { jobWaitsAfter } from '../availability/long-jobs.ts'
import { bounded } from '../availability/records.ts'
import { nameWithKind } from '../availability/workloads.ts'
import { undrainableNodes } from '../batches/blocked-nodes.ts'
import { workOf } from '../batches/pick-batch.ts'
import { unreadyHint } from '../batches/preflight.ts'
import { capacityOf, clusterProblem, halfUpgraded } from '../limits/health.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { excludingDaemons } from '../neighbours/guards.ts'
import { unmarkOldNodes } from '../neighbours/node-labels.ts'
import { type NodeAction, releaseNode } from '../state/action.ts'
import { endState } from '../state/cluster-state.ts'
import { runsCommands } from '../state/command.ts'
import { setCluster, stateOf } from '../state/held-cluster.ts'
import { owedHooks } from '../state/hooks.ts'
import { describeLedger, type Ledger, settledLedger } from '../state/ledger.ts'
import { hasRestarted, isHeld, neverWentDown } from '../state/node-progress.ts'
import { isAutomatic } from '../state/operation.ts'
import { missingData, named } from '../state/problem.ts'
import { restartIdOf } from '../state/restart.ts'
import { isProviderLost, isServing, isStopped, type RunFacts } from '../state/run-facts.ts'
import { aboutNode, note, POLL_MS, report, type Step } from '../state/step.ts'
import { isReplace } from '../state/strategy.ts'
import { unlistedMachines } from './plan-next.ts'
import { failedNodesAfter, unrepairedNodes, upgradeAfter } from './unrepaired.ts'

/** Cordons first, then taints and guards: two writes to one node would conflict. */
export function releaseActions(facts: RunFacts): NodeAction[] {
  const releases = releaseHeldNodes(facts)
  return releases.length > 0 ? releases : unmarkOldNodes(facts)
}

/** One action for each node that can be released. */
export function releaseHeldNodes(facts: RunFacts): NodeAction[] {
  return facts.observed.members.flatMap((member) => {
    const { node } = member
    if (node === undefined || !isHeld(node) || !canRelease(facts, member, node)) return []
    return [releaseNode(node)]
  })
}

function canRelease(facts: RunFacts, member: ClusterNode, node: NodeFacts): boolean {
  if (isProviderLost(facts)) return node.ready
  if (isReplace(facts.observed)) return isServing(member)
  const entry = facts.entries.get(member.name)
  if (entry !== undefined) {
    if (neverWentDown(facts, entry, member)) return true
    return member.machine?.state === 'Running' && node.ready && hasRestarted(entry, member)
  }
  return isBack(member, node)
}

/** Whether a node of an earlier run is back: Ready, and either with a new boot ID or with Kobe's cordon but no mark. */
const isBack = (member: ClusterNode, node: NodeFacts): boolean =>
  member.machine?.state === 'Running' && node.ready && node.mark !== node.bootId

/** A start, a stop or a destroy touches no Node, and a stopped cluster has no API to read one from. */
function isBlind(facts: RunFacts): boolean {
  const { machinesKnown, nodesKnown } = facts.observed
  return (!machinesKnown && !isProviderLost(facts)) || (!nodesKnown && !WITHOUT_NODES.has(facts.lock.type))
}

const WITHOUT_NODES: ReadonlySet<OperationType> = new Set(['Start', 'Stop', 'Destroy'])

export function planRelease(facts: RunFacts, outcome: Outcome): Step {
  const { reason, message } = outcome
  if (isBlind(facts)) {
    const waits = `waiting to clean up: ${missingData(facts.observed)?.message}`
    return { ...report(NodeReason.NoData, waits, 'Warning'), wakeAt: [facts.now + POLL_MS] }
  }
  const actions = releaseActions(facts)
  if (actions.length > 0) {
    const notes = actions
      .filter((action) => action.kind === 'ReleaseNode')
      .map(({ node, uid }) => note(NodeReason.Uncordoning, `${node} is back in service`, 'Info', aboutNode(node, uid)))
    return { actions, notes, reason: reason as NodeReason, message }
  }
  // This pass writes the final status of the operation. The next pass sees it and releases the cluster.
  // A deleted cluster keeps no lastError, and no later rotation cleans up, so the Event must say what is left.
  const left = isDeleted(facts) && outcome.phase !== 'Failed' ? lastError(facts, outcome) : undefined
  const level = outcome.phase === 'Failed' || left !== undefined ? 'Warning' : 'Info'
  return {
    phase: outcome.phase,
    notes: [
      note(reason as NodeReason, left === undefined ? message : `${message}. ${left}`, level),
      ...describeInterruptions(facts).map((what) => note(NodeReason.Interruption, what, 'Warning')),
    ],
    reason:
      outcome.phase === 'Succeeded' && remainingFailure(facts).length > 0
        ? NodeReason.EarlierFailureRemains
        : (reason as NodeReason),
    message: finalMessage(facts, outcome),
    nodes: unfinishedNodes(facts),
  }
}

/** Describes unrepaired nodes. They stay in `lastError`, and keep an alert open, even if this operation did not fail. */
function remainingFailure(facts: RunFacts): string[] {
  const nodes = unrepairedNodes(facts)
  return nodes.length === 0 ? [] : [`not repaired since an earlier operation failed: ${named(nodes)}`]
}

function finalMessage(facts: RunFacts, outcome: Outcome): string {
  const restartId = runsCommands(facts) ? undefined : restartIdOf(facts)
  const short = (outcome.phase === 'Cancelled' && damageAfter(facts, outcome)) || []
  const isResumable =
    restartId !== undefined &&
    !isAutomatic(facts.observed.operation) &&
    outcome.phase !== 'Succeeded' &&
    facts.lock.done !== undefined
  return [
    outcome.phase === 'Failed' ? undefined : outcome.message,
    lastError(facts, outcome),
    ...(outcome.phase === 'Failed' ? [] : remainingFailure(facts)),
    ...describeInterruptions(facts),
    ...list(
      'Not recovered yet, which holds the next operation',
      short.map(({ name }) => name),
    ),
    ...list('Still down', outcome.phase === 'Succeeded' && facts.lock.repairs ? stillDown(facts) : []),
    ...list('Deleted during the rollout', facts.lock.gone ?? []),
    isResumable ? `To resume without restarting finished nodes again, add --restart-id ${restartId}` : undefined,
  ]
    .filter((part) => part !== undefined)
    .join('. ')
}

const stillDown = ({ observed }: RunFacts): string[] =>
  observed.members.filter((member) => !isServing(member)).map(({ name }) => name)

/** An ended operation lists only nodes that failed or were skipped, never a step in progress. */
function unfinishedNodes({ lock, batch, byName }: RunFacts): NonNullable<Step['nodes']> {
  const row = (name: string, step: NodeStep, message = '') => ({
    name,
    group: byName.get(name)?.group ?? 'unknown',
    step,
    message,
  })
  return [
    ...(batch?.nodes ?? []).map(({ name, failed, skipped }) =>
      row(name, failed ? 'Failed' : 'Skipped', failed?.message ?? skipped),
    ),
    ...(lock.skipped ?? []).map(({ name, message }) => row(name, 'Skipped', message)),
  ]
}

/** The last write of an operation: releases the cluster, or deletes a destroyed one. */
export function lastAction(facts: RunFacts, outcome: Outcome): NodeAction {
  const { cluster } = facts.observed
  const isDestroyed = facts.lock.type === 'Destroy' && outcome.phase === 'Succeeded'
  if (!isDestroyed || cluster.metadata.deletionTimestamp !== undefined) return releaseCluster(facts, outcome)
  return { kind: 'DeleteCluster', resourceVersion: cluster.metadata.resourceVersion ?? '' }
}

function releaseCluster(facts: RunFacts, outcome: Outcome): NodeAction {
  const { cluster, members } = facts.observed
  const { operation: _released, lastError: before, ...status } = cluster.status ?? {}
  const giveBack = isGivenBack(outcome)
  const error = giveBack ? before : errorAfter(facts, outcome, before)
  const ledger = ledgerAfter(facts, outcome)
  const next: ManagedClusterStatus = omitUndefined({
    ...status,
    ...ledger,
    daemonSets: (ledger.replacements ?? ledger.surges) && status.daemonSets,
    failedNodes: failedNodesAfter(facts),
    damage: damageAfter(facts, outcome),
    owedHooks: bounded(owedHooks(facts)),
    jobWaits: jobWaitsAfter(facts, workOf(facts).queue[0]?.candidates ?? []),
    state: endOf(facts, facts.lock, outcome),
    rotation: 'Freeze',
    capacity: facts.observed.machinesKnown ? capacityOf(members) : status.capacity,
    lastOperation: {
      name: facts.lock.name,
      uid: facts.lock.uid,
      phase: outcome.phase,
      finishedAt: formatTimestamp(facts.now),
    },
    lastError: error,
    upgrade: upgradeAfter(facts, outcome),
  })
  return setCluster(cluster, next)
}

/** Scaling sets the size of a group anew, whatever an earlier rotation meant to return to. */
function ledgerAfter({ observed, lock }: RunFacts, { phase }: Outcome): Ledger {
  const resized = phase === 'Succeeded' ? lock.scale?.group : undefined
  const ofOtherGroups = <T extends { group: string }>(entries: T[] = []): T[] | undefined => {
    const kept = entries.filter(({ group }) => group !== resized)
    return kept.length === 0 ? undefined : kept
  }
  const { replacements, surges } = settledLedger(observed)
  return { replacements: ofOtherGroups(replacements), surges: ofOtherGroups(surges) }
}

function endOf(facts: RunFacts, lock: OperationLock, outcome: Outcome): ReturnType<typeof endState> {
  const { cluster, members } = facts.observed
  const problem = clusterProblem(facts.observed) ?? halfUpgraded(cluster, members, failedNodesAfter(facts))
  return endState({
    type: lock.type,
    outcome: outcome.phase,
    entered: lock.entered,
    present: stateOf(cluster),
    from: lock.from,
    healthy: outcome.reason !== NodeReason.Restored && problem === undefined,
    giveBack: isGivenBack(outcome),
  })
}

/** Whether the operation ended before any work, over its settings. The cluster then keeps its state and last error. */
const isGivenBack = ({ reason }: Outcome): boolean =>
  reason === NodeReason.StoringSettings || reason === NodeReason.SettingsRefused

const isDeleted = ({ observed }: RunFacts): boolean => observed.cluster.metadata.deletionTimestamp !== undefined

const MAX_ERROR = 8_000

/** An earlier failure stays until its nodes are repaired, but must not hide what this operation leaves behind. */
function errorAfter(facts: RunFacts, outcome: Outcome, earlier: string | undefined): string | undefined {
  const own = lastError(facts, outcome)
  if (earlier === undefined || outcome.phase === 'Failed' || remainingFailure(facts).length === 0) return own
  return own === undefined || earlier.includes(own) ? earlier : `${own}. Earlier: ${earlier}`.slice(0, MAX_ERROR)
}

/** The failure, the skipped nodes and those that need attention; undefined if there are none. */
function lastError(facts: RunFacts, outcome: Outcome): string | undefined {
  const parts = [
    ...(outcome.phase === 'Failed' ? [`${outcome.reason}: ${outcome.message}${failedRepairHint(facts)}`] : []),
    ...list('left out', leftOut(facts, outcome)),
    ...list('blocked too', alsoBlocked(facts, outcome)),
    ...list(
      isDeleted(facts) ? 'left to you' : 'left for the next rotation',
      isReplace(facts.observed) ? describeLedger(facts.observed) : [],
    ),
    ...list('needs attention', [...leftBehind(facts), ...excludedNodes(facts)]),
  ]
  return parts.length === 0 ? undefined : parts.join('. ').slice(0, MAX_ERROR)
}

const list = (title: string, parts: readonly string[]): string[] =>
  parts.length === 0 ? [] : [`${title}: ${parts.join('; ')}`]

function leftOut(facts: RunFacts, { phase }: Outcome): string[] {
  if (phase === 'Cancelled' || phase === 'Superseded') return []
  const unlisted = facts.lock.type === 'Rollout' && facts.observed.machinesKnown ? unlistedMachines(facts) : []
  return [
    ...workOf(facts).leftOut.map(({ name, message }) => `${name}: ${message}`),
    ...unlisted.map(({ name }) => `${name}: the provider does not list its machine`),
  ]
}

/** For a restart that began with a dead worker, and never got to the others. */
function failedRepairHint(facts: RunFacts): string {
  const dead = [...facts.entries.keys()]
    .flatMap((name) => facts.byName.get(name) ?? [])
    .filter((one) => !isServing(one))
  const isFirst = facts.lock.repairs === (facts.lock.batches ?? 0) + 1 && !isReplace(facts.observed)
  return isFirst && dead.length > 0 ? unreadyHint(facts, dead) : ''
}

const excludedNodes = (facts: RunFacts): string[] =>
  facts.observed.members.flatMap((member) =>
    excludingDaemons(facts, member).map(
      (set) =>
        `${member.name}: it takes pods, but stays out of the load balancers until ${nameWithKind('DaemonSet', set)} is Ready on it`,
    ),
  )

function alsoBlocked(facts: RunFacts, { phase, message }: Outcome): string[] {
  if (phase !== 'Failed') return []
  const undrainable = undrainableNodes(facts)
  return workOf(facts)
    .queue.flatMap(({ candidates }) => candidates)
    .filter(({ name }) => undrainable.has(name) && !facts.entries.has(name))
    .map(({ name }) => `${name}: ${undrainable.get(name)}`)
    .filter((line) => !message.includes(line))
}

/** Describes the nodes that are still cordoned or marked by Kobe, or that are stopped. */
function leftBehind(facts: RunFacts): string[] {
  return facts.observed.members.flatMap((member) => {
    const { node, name } = member
    const entry = facts.entries.get(name)
    const held = node !== undefined && isHeld(node)
    if (!held && !(entry !== undefined && isStopped(member))) return []
    const state = member.machine?.state ?? 'unknown'
    const cordon = held ? ', cordoned by this run' : ''
    return [`${name}: machine ${state}${node?.ready === true ? ', Ready' : ''}${cordon}`]
  })
}
