/**
 * Plans one reconcile of a rollout between batches. In outline, it does the first of these that applies:
 *
 * 1. Uncordon healthy nodes that an earlier run left behind.
 * 2. End the operation if it is cancelled or finished.
 * 3. Wait during a freeze or the bake time, or for a limited time while the cluster is unhealthy.
 * 4. Start the next batch.
 */

import { parseDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Batch, BatchNode, ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeSettings } from '../../../api/v1alpha1/node-group.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { awaitJobs, isCordonedForJobs } from '../availability/long-jobs.ts'
import { soakProblem } from '../availability/proof/proof.ts'
import { finalSoakProblem, serviceSoakProblem } from '../availability/proof/service-soak.ts'
import { openNodeChecks, returnedNodes } from '../availability/proof/watched-nodes.ts'
import { automaticProblem, unsettledDamage } from '../availability/records/damage.ts'
import { beforeBatch } from '../availability/records/records.ts'
import { pendingProblem, strandedProblem } from '../availability/recovery.ts'
import { type BatchSelection, bootIdOf, pickBatch, queuedNodes, type Work, workOf } from '../batches/pick-batch.ts'
import { preflight } from '../batches/preflight.ts'
import { failingCheck, isRepeat, signalProblems } from '../batches/signals.ts'
import { windowFor } from '../batches/window.ts'
import { isWorthNaming } from '../limits/left-out.ts'
import { hasDisruptedService, tooManyDead } from '../limits/repair.ts'
import { isSetAside } from '../limits/set-aside.ts'
import { isWork } from '../limits/work.ts'
import type { ClusterNode } from '../model.ts'
import { awaitsNodeChecks, unguardNode } from '../neighbours/guards.ts'
import { labelling, taintWaitingNodes } from '../neighbours/node-labels.ts'
import { deferred } from '../schedule/gate.ts'
import { releaseNode } from '../state/action.ts'
import { cancellation, isCancelled } from '../state/cancellation.ts'
import { isDue } from '../state/command.ts'
import { setCluster } from '../state/held-cluster.ts'
import { isHeld } from '../state/node-progress.ts'
import { isAutomatic } from '../state/operation.ts'
import { describeUnreported, restorable } from '../state/out-of-date.ts'
import { end, fail, succeed } from '../state/outcome.ts'
import { named, type Problem } from '../state/problem.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import {
  differs,
  isCordonedInAdvance,
  isSelected,
  momentOf,
  PROVIDER_PATIENCE_MS,
  type RunFacts,
} from '../state/run-facts.ts'
import { aboutNode, foreignCordonNotes, holding, note, POLL_MS, type Step } from '../state/step.ts'
import { formerSettingsToStore } from './former-settings.ts'
import { mustYield } from './interruptions.ts'
import { changedBy, finalLoan, loanBefore } from './loan.ts'
import { freezesOf, frozen, wait } from './wait.ts'

/** The parts of planning between batches that differ among restarts, rotations and retirements. */
export interface Procedure {
  readonly pick: (facts: RunFacts, work: Work) => BatchSelection | undefined
  /** Returns the step that starts the picked batch. It is called once the batch has passed all checks. */
  readonly start: (facts: RunFacts, pick: BatchSelection) => Step
  readonly beforeSuccess?: (facts: RunFacts) => Step | undefined
}

export const IN_PLACE: Procedure = {
  pick: (facts, work) => pickBatch(facts, work) ?? finalLoan(facts),
  start: (facts, pick) =>
    labelling(taintWaitingNodes(facts, queuedNodes(workOf(facts))), 'tainting the nodes that are still to go') ??
    awaitJobs(facts, pick) ??
    claim(facts, loanBefore(facts, pick) ?? pick),
}

export function planNext(facts: RunFacts, procedure = IN_PLACE): Step {
  return resume(facts) ?? readmitCheckedNodes(facts) ?? cancelled(facts) ?? proceed(facts, procedure)
}

/** Returns the running, Ready nodes that Kobe left cordoned or marked and that can return to service now. */
export function healthyLeftovers(facts: RunFacts): readonly ClusterNode[] {
  const { nodesKnown, machinesKnown, members } = facts.observed
  if (!nodesKnown || !machinesKnown) return []
  return members.filter((member) => member.node !== undefined && isHeld(member.node) && isHealthy(facts, member))
}

function resume(facts: RunFacts): Step | undefined {
  const nodes = healthyLeftovers(facts).flatMap(({ node }) => node ?? [])
  if (nodes.length === 0) return undefined
  return {
    actions: nodes.map(releaseNode),
    notes: nodes.map(({ name, uid }) => {
      const message = `${name} was left behind by an earlier run and is back in use`
      return note(NodeReason.LeftoverReleased, message, 'Info', aboutNode(name, uid))
    }),
    reason: NodeReason.LeftoverReleased,
    message: `${plural(nodes.length, 'node is', 'nodes are')} put back in use`,
  }
}

function isHealthy(facts: RunFacts, member: ClusterNode): boolean {
  const { node, machine } = member
  if (node === undefined || machine?.state !== 'Running' || !node.ready) return false
  if (facts.profile.launchesMachines) return !isCordonedInAdvance(node)
  if (keepsEmptiedNodes(facts.profile) && isDue(member) && !facts.skipped.has(member.name)) return false
  if (isCordonedForJobs(facts, member)) return freezesOf(facts).length > 0 || pendingProblem(facts) !== undefined
  return node.mark !== node.bootId || !differs(facts, member)
}

/** Returns true if a selected node's machine needs no more work, but the node is not healthy yet. */
const isOnItsWay = (facts: RunFacts, member: ClusterNode): boolean =>
  isSelected(facts.observed, member) &&
  !isWork(facts, member) &&
  !isHealthy(facts, member) &&
  !isSetAside(facts, member)

export function cancelled(facts: RunFacts): Step | undefined {
  if (!isCancelled(facts.observed)) return undefined
  const { done = 0, freeze } = facts.lock
  const failure = freeze === undefined ? '' : ` and a failure: ${freeze.message}`
  return end(facts, cancellation(facts.observed, `after ${plural(done, 'node')}${failure}`))
}

export const fatalProblem = (facts: RunFacts): Problem | undefined => mustYield({ facts }) ?? tooManyDead(facts)

function proceed(facts: RunFacts, procedure: Procedure): Step {
  if (!facts.observed.machinesKnown || !facts.observed.nodesKnown) return wait(facts, preflight(facts, []))
  const fatal = fatalProblem(facts)
  if (fatal !== undefined) return fail(facts, fatal)
  const work = workOf(facts)
  const undecided = awaitRestartAnswers(facts, work)
  if (undecided !== undefined) return undecided
  const pick = procedure.pick(facts, work)
  const notes = work.leftOut
    .filter(isWorthNaming)
    .map(({ name, reason, message }) => note(reason, `${name} is left out: ${message}`, 'Warning', aboutNode(name)))
  if (pick === undefined) return procedure.beforeSuccess?.(facts) ?? nothingLeft(facts, work, notes)
  const freezes = freezesOf(facts)
  if (freezes.length > 0) return frozen(facts, freezes, notes)
  const problems = [...baking(facts), ...spent(pick), ...preflight(facts, changedBy(pick))]
  const next = problems.length > 0 ? wait(facts, problems) : begin(facts, procedure, pick)
  return { ...next, notes: [...notes, ...(next.notes ?? [])] }
}

function begin(facts: RunFacts, procedure: Procedure, pick: BatchSelection): Step {
  const damage = isAutomatic(facts.observed.operation) ? automaticProblem(facts, pick.members) : undefined
  const serviceSoak = isRepeat(facts, pick.members) ? undefined : serviceSoakProblem(facts, 'Trial')
  return deferred(facts, damage) ?? soaking(facts, serviceSoak) ?? procedure.start(facts, pick)
}

function soaking(facts: RunFacts, serviceSoak: Problem | undefined): Step | undefined {
  const problem = serviceSoak ?? soakProblem(facts)
  return problem && { ...holding('Waiting', problem, 'Info'), wakeAt: [facts.now + POLL_MS] }
}

/** Returns a step that waits for the soaks that remain after the last node, or undefined once they are over. */
export const finalSoak = (facts: RunFacts): Step | undefined =>
  soaking(
    facts,
    hasDisruptedService(facts) ? (serviceSoakProblem(facts, 'Trial') ?? finalSoakProblem(facts)) : undefined,
  )

/** Returns a node to the load balancers once its own checks have passed. */
export function readmitCheckedNodes(facts: RunFacts): Step | undefined {
  const actions = returnedNodes(facts).flatMap((watched) => {
    const node = facts.byName.get(watched.name)?.node
    const hasPassed = node !== undefined && awaitsNodeChecks(node) && openNodeChecks(facts, watched).length === 0
    return (hasPassed && unguardNode(node, ['loadBalancers'])) || []
  })
  return labelling(actions, 'returning checked nodes to the load balancers')
}

/**
 * Returns a step that waits, for a limited time, until the provider knows which nodes request a restart. Starting
 * before that could take the node groups out of order.
 */
function awaitRestartAnswers({ lock, now }: RunFacts, { leftOut }: Work): Step | undefined {
  const undecided = leftOut.filter(({ reason }) => reason === NodeReason.RestartUnknown)
  const [first] = undecided
  if (first === undefined || now >= momentOf(lock.startedAt, now) + PROVIDER_PATIENCE_MS) return undefined
  return { reason: first.reason, message: `waiting for ${named(undecided)}: ${first.message}`, wakeAt: [now + POLL_MS] }
}

function successMessage(facts: RunFacts, leftOut: number): string {
  const { done = 0, gone } = facts.lock
  const count = `${plural(done, 'node')} ${facts.profile.words.done}`
  if (facts.profile.recordsRestarts && leftOut > 0) return `${count}, ${leftOut} left out`
  if (facts.profile.onlyCountsNodes || done > 0 || leftOut > 0 || gone !== undefined) return count
  if (facts.profile.recordsRestarts) return 'no node needed a restart'
  const selected = facts.observed.members.filter((member) => isSelected(facts.observed, member))
  return describeUnreported(selected, facts.lock.wanted ?? []) ?? 'every node was up to date'
}

export function problemsAtEnd(facts: RunFacts): Problem[] {
  const isJudged = hasDisruptedService(facts)
  const hasChangedNodes = facts.profile.fate === 'Returns' && returnedNodes(facts).length > 0
  const ofPods = strandedProblem(facts) ?? unsettledDamage(facts) ?? (isJudged ? failingCheck(facts) : undefined)
  return [...(isJudged || hasChangedNodes ? signalProblems(facts) : []), ...(ofPods ? [ofPods] : [])]
}

/** The reasons for leaving a node out that make the operation fail, because its machine must not be deleted. */
const FAILING_LEFT_OUT = [
  [NodeReason.LocalData, 'kept for their data'],
  [NodeReason.NodeNotEmpty, 'not emptied'],
] as const

/**
 * Plans the end of a rollout that has no batch left. It waits while the provider does not list a machine, a node of an
 * earlier run is not back, or a final check does not pass. It then fails if nodes were left out because of their local
 * data or pods, and otherwise succeeds once any remaining soak time is over.
 */
function nothingLeft(facts: RunFacts, { leftOut }: Work, notes: NonNullable<Step['notes']>): Step {
  const unlisted = unlistedMachines(facts)
  if (unlisted.length > 0) {
    const message = `the provider lists no machine for ${named(unlisted)}, so its settings are unknown`
    return wait(facts, [{ reason: NodeReason.PreflightFailed, message }])
  }
  const waiting = facts.observed.members.filter(
    (member) => member.node?.mark !== undefined && isOnItsWay(facts, member),
  )
  if (waiting.length > 0) {
    const message = `${plural(waiting.length, 'node of an earlier run is', 'nodes of an earlier run are')} not back yet: ${named(waiting)}`
    return wait(facts, [{ reason: NodeReason.PreflightFailed, message }])
  }
  const pending = problemsAtEnd(facts)
  if (pending.length > 0) return wait(facts, pending)
  const done = facts.lock.done ?? 0
  const message = successMessage(facts, leftOut.length)
  const [kept] = FAILING_LEFT_OUT.flatMap(([reason, title]) => {
    const nodes = leftOut.filter((one) => one.reason === reason)
    return nodes.length === 0 ? [] : { reason, message: `${message}; ${title}: ${named(nodes)}` }
  })
  if (kept !== undefined) return { ...fail(facts, kept), notes }
  if (leftOut.some(({ reason }) => reason === NodeReason.SetAside))
    return finalSoak(facts) ?? { ...fail(facts, { reason: NodeReason.SetAside, message }), notes }
  const upToDate = done === 0 ? [note(NodeReason.UpToDate, message)] : []
  return finalSoak(facts) ?? { ...succeed(facts, message), notes: [...notes, ...upToDate] }
}

/**
 * Returns the Nodes and etcd members whose machine the provider does not list. Their settings are unknown, so they must
 * not pass as up to date.
 */
export function unlistedMachines({ observed, externalEtcd }: RunFacts): { readonly name: string }[] {
  const listed = new Set(observed.members.map(({ machine }) => machine?.id))
  const etcdMembers = externalEtcd && !observed.ungroupedMachines?.length ? (observed.etcd?.members ?? []) : []
  return [
    ...observed.members.filter((member) => member.machine === undefined && isSelected(observed, member)),
    ...etcdMembers.filter(({ machineId }) => machineId !== undefined && !listed.has(machineId)),
  ]
}

function baking(facts: RunFacts): Problem[] {
  const { bakeTime } = facts.spec.pace
  const since = facts.lock.lastBatchAt
  if (bakeTime === undefined || since === undefined) return []
  const until = momentOf(since, facts.now) + (parseDuration(bakeTime) ?? 0)
  if (facts.now >= until) return []
  return [{ reason: NodeReason.Baking, message: `${bakeTime} of bake time since the last batch has not passed yet` }]
}

export const spent = ({ members, message }: BatchSelection): Problem[] =>
  members.length > 0 ? [] : [{ reason: NodeReason.BudgetSpent, message }]

/** Returns the batch that begins with these entries, or the running one after they have joined it. */
export function batchWith(facts: RunFacts, { group, members, rank }: BatchSelection, nodes: BatchNode[]): Batch {
  const startedAt = formatTimestamp(facts.now)
  if (facts.batch?.window === undefined)
    return omitUndefined<Batch>({ startedAt, group: group.name, nodes, window: windowFor(facts, members, rank) })
  // The time of past soaks moves to the nodes that have waited for them, so that it does not extend the new deadlines.
  const { soakSeconds = 0, window, ...batch } = facts.batch
  const earlier = batch.nodes.map((entry) =>
    soakSeconds === 0 ? entry : { ...entry, soakSeconds: (entry.soakSeconds ?? 0) + soakSeconds },
  )
  return {
    ...batch,
    window: { ...window, joined: window.joined + nodes.length },
    nodes: [...earlier, ...nodes.map((entry) => ({ ...entry, startedAt }))],
  }
}

export function claim(facts: RunFacts, pick: BatchSelection): Step {
  const { members, isLoan } = pick
  const batch = batchWith(
    facts,
    pick,
    members.map((member) => entryOf(member, isLoan)),
  )
  const lenders = isLoan && [...(facts.lock.lenders ?? []), ...members.map(({ name }) => name)]
  const { cluster } = facts.observed
  const status = omitUndefined<ManagedClusterStatus>({
    ...cluster.status,
    formerSettings: formerSettingsToStore(facts),
    operation: { ...beforeBatch(facts, changedBy(pick)), ...(lenders && { lenders }), batch },
  })
  return {
    actions: [setCluster(cluster, status)],
    notes: [
      note(NodeReason.BatchClaimed, `next: ${named(pick.members)} (${pick.message})`),
      ...foreignCordonNotes(pick.members.flatMap(({ node }) => node ?? [])),
    ],
    reason: NodeReason.BatchClaimed,
    message: isLoan ? `${named(members)}: ${pick.message}` : `next: ${named(members)}`,
  }
}

function entryOf(member: ClusterNode, lends: true | undefined): BatchNode {
  const { offering, affinityGroups } = restorable(member.machine?.settings ?? {})
  return omitUndefined({
    name: member.name,
    ...bootIdOf(member),
    lends,
    machineId: member.machine?.id,
    before: omitUndefined<NodeSettings>({ offering, affinityGroups: affinityGroups?.slice() }),
  })
}
