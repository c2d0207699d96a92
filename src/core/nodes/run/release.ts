/**
 * Cleans up after an operation, whatever its outcome. Every part is decided from the observed state, so it can safely
 * be repeated:
 *
 * 1. Nodes that are back (Ready, with a new boot ID) or never went down lose Kobe's cordon and boot ID annotation.
 *    Other cordoned nodes stay so for manual repair, and are named in `lastError`.
 * 2. Kobe's taints, and its guards against load balancers and autoscalers, are removed from the nodes. A node whose
 *    DaemonSet pods or checks have failed stays out of the load balancers.
 * 3. The operation gets its final status.
 * 4. The cluster's status gets its new capacity and state, and an updated `lastError`. Its lock is removed.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ManagedClusterStatus, Outcome } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeStep } from '../../../api/v1alpha1/node-operation.ts'
import type { ClusterState, OperationType } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { openBudgetsAfter } from '../availability/closed-budgets.ts'
import { jobWaitsAfter } from '../availability/long-jobs.ts'
import { unprovenNodesAfter } from '../availability/proof/soak-record.ts'
import { unverifiedNodesAfter } from '../availability/proof/watched-nodes.ts'
import { damageAfter } from '../availability/records/damage.ts'
import { undrainableNodes } from '../batches/blocked-nodes.ts'
import { queuedNodes, workOf } from '../batches/pick-batch.ts'
import { capacityOf, clusterProblem, halfUpgraded } from '../limits/health.ts'
import { disruptionVeto } from '../limits/left-out.ts'
import { isSetAside } from '../limits/set-aside.ts'
import { neededLabelsOf } from '../limits/successor-labels.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { unmarkOldNodes } from '../neighbours/node-labels.ts'
import { type NodeAction, releaseNode } from '../state/action.ts'
import { endState } from '../state/cluster-state.ts'
import { describeFall } from '../state/command.ts'
import { setCluster, stateOf } from '../state/held-cluster.ts'
import { owedHooks } from '../state/hooks.ts'
import { type Ledger, settledLedger } from '../state/ledger.ts'
import { hasRestarted, isHeld, neverWentDown, turnsOf } from '../state/node-progress.ts'
import { endsBeforeWork } from '../state/operation.ts'
import { missingData } from '../state/problem.ts'
import { isProviderLost, isRunning, isServing, type RunFacts } from '../state/run-facts.ts'
import { aboutNode, note, POLL_MS, report, type Step } from '../state/step.ts'
import { bounded } from '../state/stored-lists.ts'
import { blamedNodes } from '../state/suspect.ts'
import { failedFallenNodes, hasGivenWay } from './blame.ts'
import { formerSettingsAfter } from './former-settings.ts'
import { withoutRefused } from './refused-writes.ts'
import {
  describeInterruptions,
  errorAfter,
  finalMessage,
  isDeleted,
  lastError,
  remainingFailure,
  resultOf,
} from './result.ts'
import { failedChangesAfter, failedNodesAfter, upgradeAfter } from './unrepaired.ts'

/**
 * Returns the next writes that clean up the nodes. Cordons are removed in one reconcile and taints and guards in a
 * later one, because two writes to one Node would conflict.
 */
export function releaseActions(facts: RunFacts): NodeAction[] {
  const releases = withoutRefused(facts, releaseHeldNodes(facts))
  return releases.length > 0 ? releases : withoutRefused(facts, unmarkOldNodes(facts))
}

/** Returns an action for each node whose cordon and boot ID annotation can be removed. */
export function releaseHeldNodes(facts: RunFacts): NodeAction[] {
  return facts.observed.members.flatMap((member) => {
    const { node } = member
    if (node === undefined || !isHeld(node) || !canRelease(facts, member, node)) return []
    return [releaseNode(node)]
  })
}

function canRelease(facts: RunFacts, member: ClusterNode, node: NodeFacts): boolean {
  if (isProviderLost(facts)) return node.ready
  if (facts.profile.launchesMachines) return isServing(member)
  const entry = facts.entries.get(member.name)
  const isUp = isRunning(member) && node.ready
  // A node of an earlier run is back if it is Ready, and has either a new boot ID or Kobe's cordon but no mark.
  if (entry === undefined) return isUp && node.mark !== node.bootId
  return neverWentDown(facts, entry, member) || (isUp && hasRestarted(entry, member))
}

/**
 * Returns true if the cleanup has to wait because machines or Nodes cannot be read. It does not wait for the machines
 * of a provider that counts as lost. Start, Stop and Destroy do not wait for Nodes, because they cordon none, and a
 * stopped cluster has no API to read them from.
 */
function isBlind(facts: RunFacts): boolean {
  const { machinesKnown, nodesKnown } = facts.observed
  return (!machinesKnown && !isProviderLost(facts)) || (!nodesKnown && !WITHOUT_NODES.has(facts.lock.type))
}

export const WITHOUT_NODES: ReadonlySet<OperationType> = new Set(['Start', 'Stop', 'Destroy'])

export function planRelease(facts: RunFacts, outcome: Outcome): Step {
  const { message } = outcome
  const reason = outcome.reason as NodeReason
  if (isBlind(facts)) {
    const waits = `waiting to clean up: ${missingData(facts.observed)?.message}`
    return { ...report(NodeReason.NoData, waits, 'Warning'), wakeAt: [facts.now + POLL_MS] }
  }
  const actions = releaseActions(facts)
  if (actions.length > 0) {
    const notes = actions
      .filter((action) => action.kind === 'ReleaseNode')
      .map(({ node, uid }) => note(NodeReason.Uncordoning, `${node} is back in service`, 'Info', aboutNode(node, uid)))
    return { actions, notes, reason, message }
  }
  // This reconcile writes the final status of the operation. The next one sees it and unlocks the cluster. If the
  // ManagedCluster is being deleted, the Event has to say what is left behind, because no `lastError` will remain and
  // no later rotation will clean up.
  const left = isDeleted(facts) && outcome.phase !== 'Failed' ? lastError(facts, outcome) : undefined
  const level = outcome.phase === 'Failed' || left !== undefined ? 'Warning' : 'Info'
  return {
    phase: outcome.phase,
    notes: [
      note(reason, left === undefined ? message : `${message}. ${left}`, level),
      ...describeInterruptions(facts).map((what) => note(NodeReason.Interruption, what, 'Warning')),
    ],
    reason:
      outcome.phase === 'Succeeded' && remainingFailure(facts).length > 0 ? NodeReason.EarlierFailureRemains : reason,
    message: finalMessage(facts, outcome),
    result: resultOf(facts, outcome),
    nodes: unfinishedNodes(facts),
  }
}

/** Returns the nodes to list in the final status. Each is shown as Failed or Skipped, and none with a step in progress. */
function unfinishedNodes(facts: RunFacts): NonNullable<Step['nodes']> {
  const { lock, batch, byName, profile } = facts
  const row = (name: string, step: NodeStep, message = '') => ({
    name,
    group: byName.get(name)?.group ?? 'unknown',
    step,
    message,
  })
  return [
    ...(profile.fate === 'Returns' ? blamedNodes(lock) : []).map((name) => row(name, 'Failed', lock.suspicion?.cause)),
    ...failedFallenNodes(facts).map((member) => row(member.name, 'Failed', describeFall([member]).message)),
    ...turnsOf(batch).map(({ name, failed, skipped }) =>
      row(name, failed && !hasGivenWay(byName.get(name), failed) ? 'Failed' : 'Skipped', failed?.message ?? skipped),
    ),
    ...(lock.skipped ?? []).map(({ name, message }) => row(name, 'Skipped', message)),
  ]
}

/** Returns the last write of an operation, which unlocks the ManagedCluster, or deletes it after a successful Destroy. */
export function lastAction(facts: RunFacts, outcome: Outcome): NodeAction {
  const { cluster } = facts.observed
  const isDestroyed = facts.lock.type === 'Destroy' && outcome.phase === 'Succeeded'
  if (!isDestroyed || cluster.metadata.deletionTimestamp !== undefined) return releaseCluster(facts, outcome)
  return { kind: 'DeleteCluster', resourceVersion: cluster.metadata.resourceVersion ?? '' }
}

function releaseCluster(facts: RunFacts, outcome: Outcome): NodeAction {
  const { cluster, members } = facts.observed
  const { operation: _released, lastError: before, ...status } = cluster.status ?? {}
  const { name, uid } = facts.lock
  const ended = { name, uid, phase: outcome.phase, finishedAt: formatTimestamp(facts.now) }
  // If this operation ended before it did any work, the cluster returns to its earlier state, and keeps its `lastError`
  // and `lastOperation`.
  const giveBack = endsBeforeWork(outcome.reason)
  const error = giveBack ? before : errorAfter(facts, outcome, before)
  const ledger = ledgerAfter(facts, outcome)
  const next: ManagedClusterStatus = omitUndefined({
    ...status,
    ...ledger,
    daemonSets: (ledger.replacements ?? ledger.surges) && status.daemonSets,
    failedNodes: failedNodesAfter(facts),
    failedChanges: failedChangesAfter(facts),
    damage: damageAfter(facts, outcome),
    openBudgets: openBudgetsAfter(facts, outcome),
    neededLabels:
      outcome.phase === 'Succeeded' && facts.profile.fate === 'Replaced' ? undefined : neededLabelsOf(facts),
    unprovenNodes: unprovenNodesAfter(facts, outcome),
    unverifiedNodes: unverifiedNodesAfter(facts),
    formerSettings: formerSettingsAfter(facts, outcome),
    owedHooks: bounded(owedHooks(facts)),
    jobWaits: jobWaitsAfter(facts, nextInLine(facts)),
    state: endOf(facts, outcome),
    rotation: 'Freeze',
    capacity: facts.observed.machinesKnown ? capacityOf(members) : status.capacity,
    lastOperation: giveBack ? status.lastOperation : ended,
    lastRefused: giveBack ? ended : undefined,
    lastError: error,
    upgrade: upgradeAfter(facts, outcome),
  })
  return setCluster(cluster, next)
}

/**
 * Returns the outstanding replacements and surges to keep in the cluster's status. A successful Scale drops those of
 * its group, because its new size overrides the size that an earlier rotation meant to return to.
 */
function ledgerAfter({ observed, lock }: RunFacts, { phase }: Outcome): Ledger {
  const resized = phase === 'Succeeded' ? lock.scale?.group : undefined
  const ofOtherGroups = <T extends { group: string }>(entries: T[] = []): T[] | undefined => {
    const kept = entries.filter(({ group }) => group !== resized)
    return kept.length === 0 ? undefined : kept
  }
  const { replacements, surges } = settledLedger(observed)
  return { replacements: ofOtherGroups(replacements), surges: ofOtherGroups(surges) }
}

function endOf(facts: RunFacts, outcome: Outcome): ClusterState {
  const { type, entered, from } = facts.lock
  const { cluster, members } = facts.observed
  const problem = clusterProblem(facts.observed) ?? halfUpgraded(cluster, members, failedNodesAfter(facts))
  return endState({
    type,
    outcome: outcome.phase,
    entered,
    present: stateOf(cluster),
    from,
    healthy: outcome.reason !== NodeReason.Restored && problem === undefined,
    giveBack: endsBeforeWork(outcome.reason),
  })
}

/**
 * Returns the nodes whose turn would have been next. The end of a run's time leaves all its nodes out, and it has
 * waited for those with long jobs only if it had no other node that it could drain.
 */
function nextInLine(facts: RunFacts): readonly ClusterNode[] {
  const { queue, leftOut } = workOf(facts)
  if (!facts.profile.worksInParts) return queue[0]?.candidates ?? []
  const late = leftOut.flatMap(
    ({ name, reason }) => (reason === NodeReason.WindowClosed && facts.byName.get(name)) || [],
  )
  const left = [...queuedNodes({ queue, leftOut }), ...late]
  const busy = left.filter(({ workload }) => workload?.longJobs.length)
  if (busy.length === 0) return []
  const blocked = undrainableNodes(facts)
  const canGo = (member: ClusterNode): boolean =>
    !busy.includes(member) && !blocked.has(member.name) && !isSetAside(facts, member) && !disruptionVeto(member)
  return left.some(canGo) ? [] : busy
}
