/**
 * Picks the nodes of the next batch:
 *
 * 1. Groups go in the order of `spec.order`, and are split into stages (`stages.ts`). Nodes that are left out are
 *    reported.
 * 2. As a rule, nodes that are already down go first, then nodes that are not Ready, then suspect nodes and nodes that
 *    an earlier run left marked. Nodes with database primaries, the operator's own node and workers whose drain is
 *    blocked go late (`blocked-nodes.ts`).
 *    Otherwise the label of `orderBy` decides, and among equal workers those with the most untried workloads go first.
 * 3. The batch takes at most as many nodes as `maxUnavailable` or the surge allows. Dead nodes get batches of their
 *    own. Nodes that join a window take the places that are free (`window.ts`).
 */

import { MAX_BATCH, type NodeGroup } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { plural } from '../../../base/plural.ts'
import { isPostponed } from '../availability/long-jobs.ts'
import { budgetOf, resolveAmount, unavailableIn } from '../limits/budget.ts'
import { type LeftOut, leavesOut, undecidedRestarts } from '../limits/left-out.ts'
import { notRestarted } from '../limits/not-restarted.ts'
import { isDead } from '../limits/repair.ts'
import { troubledNodes, usableWorkers } from '../limits/set-aside.ts'
import { isWork } from '../limits/work.ts'
import type { ClusterNode } from '../model.ts'
import { isDue, isOfEarlierPart } from '../state/command.ts'
import { surgeRoom } from '../state/ledger.ts'
import { named } from '../state/problem.ts'
import { completedRestart } from '../state/restart.ts'
import { differs, hasNode, isSchedulableWorker, isServing, type RunFacts } from '../state/run-facts.ts'
import { isSuspect } from '../state/suspect.ts'
import {
  blockageOf,
  discoverNoRoom,
  failoverCost,
  isUnblocked,
  unansweredFailures,
  undrainableNodes,
} from './blocked-nodes.ts'
import { inOrder, leastBlocked, ORDINARY, rankOf, untriedFirst } from './node-order.ts'
import { inStages, mayNeedNoTurn, type Stage } from './stages.ts'
import { fitToJoin, oneVolumeEach, safeTogether } from './together.ts'
import { byLabel, orderValue } from './user-order.ts'
import { placeHolders } from './window.ts'

export interface Work {
  /** The nodes that are still to be changed, as stages in the order in which they are worked on. */
  readonly queue: readonly Stage[]
  readonly leftOut: readonly LeftOut[]
}

const TYPES = ['etcd', 'control', 'worker'] as const

/** Returns the node groups in the order in which they are worked on. */
export function orderedGroups({ spec, profile }: RunFacts): NodeGroup[] {
  const left = new Set(spec.nodeGroups)
  const ordered: NodeGroup[] = []
  for (const entry of [...spec.order, ...TYPES]) {
    const byName = spec.nodeGroups.filter((group) => group.name === entry)
    const tier = byName.length > 0 ? byName : spec.nodeGroups.filter((group) => group.type === entry)
    for (const group of tier) {
      if (left.delete(group)) ordered.push(group)
    }
  }
  // An upgrade always takes etcd, control and worker nodes in this order, because no kubelet may be newer than an API server.
  if (profile.changesVersion) ordered.sort((a, b) => TYPES.indexOf(a.type) - TYPES.indexOf(b.type))
  return ordered
}

export const workOf = memoize((facts: RunFacts): Work => {
  const leftOut: LeftOut[] = []
  const queue: Stage[] = []
  for (const group of orderedGroups(facts)) {
    const work = (facts.byGroup.get(group.name) ?? []).filter((member) => isWork(facts, member))
    const candidates = work.filter((member) => {
      const why = leavesOut(facts, member)
      if (why !== undefined) leftOut.push({ name: member.name, ...why })
      return why === undefined
    })
    leftOut.push(...undecidedRestarts(facts, group.name))
    if (candidates.length > 0) queue.push({ group, candidates: inOrder(candidates) })
  }
  const unfit = unfitToGoFirst(facts, queue)
  return {
    queue: unfit.length > 0 ? [] : inStages(facts, queue),
    leftOut: [...leftOut, ...unfit, ...notRestarted(facts)],
  }
})

/** Returns all nodes of the queue if an autoscaler is removing each, and one of them would be the first to get a command. */
function unfitToGoFirst(facts: RunFacts, queue: readonly Stage[]): LeftOut[] {
  const isUnfit = (one: ClusterNode): boolean => isDue(one) && mayNeedNoTurn(facts, one)
  if (facts.lock.changed !== undefined || !queue.every(({ candidates }) => candidates.every(isUnfit))) return []
  const message = 'an autoscaler is removing it, so it cannot be the node on which the command is tried'
  return queuedNodes({ queue, leftOut: [] }).map(({ name }) => ({ name, reason: NodeReason.BeingRemoved, message }))
}

export interface BatchSelection {
  readonly group: NodeGroup
  readonly members: readonly ClusterNode[]
  /** A status message that gives the size of the batch and the limit that applied, or says why the batch is empty. */
  readonly message: string
  /** A key that is equal for the nodes that may be in progress together. It is absent if these nodes go by themselves. */
  readonly rank?: string | undefined
  /** Set if the only member gives up the trial pod, and is not changed. */
  readonly isLoan?: true
}

/**
 * Returns the next batch, which has not had its preflight checks yet, or undefined if no node is left. `members` is
 * empty if no further node of the group may be unavailable.
 */
export function pickBatch(facts: RunFacts, { queue }: Work): BatchSelection | undefined {
  const [first] = queue
  if (first === undefined) return undefined
  const areAllServing = troubledNodes(facts).every(isServing)
  const isInService = ({ candidates }: Stage): boolean => areAllServing || candidates.every(isServing)
  if (!isInService(first)) return pickFrom(facts, first, first.candidates)
  const suspect = queue.find(
    ({ group, candidates }) =>
      candidates.some(isSuspect) && (!facts.profile.changesVersion || group.type === first.group.type),
  )
  if (suspect !== undefined) return pickFrom(facts, suspect, suspect.candidates.filter(isSuspect))
  // An upgrade is not reordered by database primaries, because it has to begin with the first control node.
  const cost = (member: ClusterNode): number =>
    facts.profile.changesVersion ? 0 : byLabel(facts, member, failoverCost(facts, member))
  const byCost = (a: ClusterNode, b: ClusterNode): number => cost(a) - cost(b)
  if (first.tier === undefined) return pickFrom(facts, first, first.candidates.toSorted(byCost))
  const stages = queue.filter((stage) => stage.tier === first.tier && isInService(stage))
  for (;;) {
    const { stage = first, open } = leastBlocked(facts, stages, (one) => takesOnlyFirst(facts, one))
    if (!open.slice(0, 1).some((member) => discoverNoRoom(facts, member))) return pickFrom(facts, stage, open)
  }
}

/** Returns true if the stage's next batch is sure to be its first serving candidate alone, so that the others need no order. */
const takesOnlyFirst = (facts: RunFacts, stage: Stage): boolean =>
  facts.batch === undefined &&
  facts.entries.size === 0 &&
  placesIn(facts, stage) === 1 &&
  usableWorkers(facts) === facts.counts.worker

export const queuedNodes = ({ queue }: Work): ClusterNode[] => queue.flatMap(({ candidates }) => candidates)

/** Returns the workers outside the batch that will probably go next and whose drain is not blocked, in that order. */
export function upcomingNodes(facts: RunFacts): ClusterNode[] {
  const blockage = blockageOf(facts)
  const blocked = undrainableNodes(facts)
  const waiting = queuedNodes(workOf(facts)).filter(
    (one) => isServing(one) && !facts.entries.has(one.name) && !blocked.has(one.name) && !isPostponed(facts, one),
  )
  return untriedFirst(facts, waiting).toSorted((a, b) => blockage(a) - blockage(b))
}

function pickFrom(facts: RunFacts, next: Stage, open: readonly ClusterNode[]): BatchSelection {
  const { group, tier } = next
  const eligible = eligibleIn(facts, { group, candidates: open })
  const [first] = eligible
  const hasRank = first !== undefined && tier !== undefined && placesIn(facts, next) > 1 && isOrdinary(facts, first)
  const rank = hasRank ? `${tier}/${orderValue(facts, first) ?? ''}` : undefined
  if (facts.batch === undefined) return { ...startWith(facts, next, eligible), rank }
  // With surge, the places are those for extra machines, which a node that is down does not use.
  const down = facts.batch.surge ? [] : unavailableIn(facts, group.name).map(({ name }) => name)
  const free = placesIn(facts, next) - new Set([...placeHolders(facts), ...down]).size
  const ordinary = eligible.filter((one) => isOrdinary(facts, one))
  const members = fitToJoin(facts, sparingOneWorker(facts, ordinary), free)
  const message = `${members.length} of ${next.candidates.length} left in group ${group.name}, beside those in progress`
  return { group, members, rank, message }
}

/** Returns false for a node that has to go before or after all others. */
const isOrdinary = (facts: RunFacts, member: ClusterNode): boolean =>
  rankOf(member) === ORDINARY && isUnblocked(facts, member)

/** Returns how many nodes of the stage may be in progress at a time. */
export const placesIn = (facts: RunFacts, stage: Stage): number =>
  surgeSize(facts, stage) || Math.min(budgetOf(facts, stage.group.name), MAX_BATCH)

function startWith(facts: RunFacts, next: Stage, eligible: readonly ClusterNode[]): BatchSelection {
  const { group, candidates } = next
  const surge = surgeSize(facts, next)
  if (surge > 0) {
    const members = safeTogether(facts, eligible.slice(0, Math.min(surge, canarySize(facts, group, candidates))))
    return {
      group,
      members,
      message: `${members.length} of ${candidates.length} left in group ${group.name}; at most ${surge} extra`,
    }
  }
  const budget = budgetOf(facts, group.name)
  const unavailable = unavailableIn(facts, group.name)
  const size = Math.min(budget, MAX_BATCH, canarySize(facts, group, candidates))
  const names = new Set(unavailable.map(({ name }) => name))
  const affordable: ClusterNode[] = []
  let down = unavailable.length
  for (const candidate of sparingOneWorker(facts, eligible)) {
    if (affordable.length >= size) break
    // A node that is already down does not use more of the budget.
    if (!names.has(candidate.name)) {
      if (down + 1 > budget) break
      down += 1
    }
    affordable.push(candidate)
  }
  const members = safeTogether(facts, affordable)
  const message =
    members.length === 0
      ? `${describeUnavailable(unavailable)}, because group ${group.name} allows ${plural(budget, 'unavailable node')}`
      : `${members.length} of ${candidates.length} left in group ${group.name}; at most ${budget} unavailable`
  return { group, members, message }
}

const describeUnavailable = (nodes: readonly { readonly name: string }[]): string =>
  nodes.length === 0 ? 'no node may go' : `${named(nodes)} must be in service first`

function eligibleIn(facts: RunFacts, { group, candidates }: Stage): readonly ClusterNode[] {
  const dead = candidates.filter((member) => isDead(facts, member))
  if (dead.length > 0) return dead
  const alike = oneFailedChange(facts, oneOrderValue(facts, candidates))
  return oneVolumeEach(facts, oneZoneEach(facts, group, fewestZones(facts, alike)))
}

function oneOrderValue(facts: RunFacts, candidates: readonly ClusterNode[]): readonly ClusterNode[] {
  const [first] = candidates
  if (first === undefined || facts.observed.operation.spec.orderBy === undefined) return candidates
  return candidates.filter((member) => orderValue(facts, member) === orderValue(facts, first))
}

/** Keeps only one of the nodes whose change has failed before, because one shows whether the cause remains. */
function oneFailedChange(facts: RunFacts, candidates: readonly ClusterNode[]): readonly ClusterNode[] {
  const failed = unansweredFailures(facts)
  const repeats = (member: ClusterNode): boolean => failed.has(member.name) && rankOf(member) >= ORDINARY
  const first = failed.size === 0 ? undefined : candidates.find(repeats)
  return first === undefined ? candidates : candidates.filter((member) => member === first || !repeats(member))
}

/** Groups the candidates by zone, so that a batch fills up from the zone of its first node. */
function fewestZones(facts: RunFacts, candidates: readonly ClusterNode[]): readonly ClusterNode[] {
  if (!facts.profile.groupsByZone) return candidates
  const busy = new Set([...facts.entries.keys()].map((name) => facts.byName.get(name)?.zone))
  const busyFirst = candidates.toSorted((a, b) => Number(busy.has(b.zone)) - Number(busy.has(a.zone)))
  return [...Map.groupBy(busyFirst, (one) => `${rankOf(one)}/${one.zone}`).values()].flat()
}

/**
 * Drops candidates so that a batch leaves at least one schedulable worker, if there are several. `maxUnavailable` alone
 * does not ensure that, because it counts cordoned workers as available.
 */
function sparingOneWorker(facts: RunFacts, candidates: readonly ClusterNode[]): readonly ClusterNode[] {
  if (usableWorkers(facts) === facts.counts.worker) return candidates
  let left = Math.max(1, usableWorkers(facts) - 1) - placeHolders(facts).size
  return candidates.filter((member) => !isSchedulableWorker(member) || !isServing(member) || left-- > 0)
}

/** Returns how many replacements may join before the old nodes are removed, or 0 if the old nodes go down first. */
function surgeSize(facts: RunFacts, { group, candidates }: Stage): number {
  const { observed, byGroup } = facts
  if (!facts.profile.launchesMachines || !candidates.every(isServing)) return 0
  const { maxSurge, maxUnavailable = group.maxUnavailable } = observed.operation.spec
  const asked =
    group.type === 'worker' ? resolveAmount(maxSurge ?? maxUnavailable, byGroup.get(group.name)?.length ?? 0) : 1
  return Math.min(asked, surgeRoom(observed, group.name), MAX_BATCH)
}

/** Returns true if the change still needs a canary, because no node of the group is in service with the change applied yet. */
const lacksCanary = (facts: RunFacts, group: NodeGroup): boolean =>
  facts.observed.retired === undefined &&
  !(facts.byGroup.get(group.name) ?? []).some(
    (member) =>
      isServing(member) &&
      !differs(facts, member) &&
      !isOfEarlierPart(member) &&
      (!facts.profile.recordsRestarts || completedRestart(facts, member)),
  )

function canarySize(facts: RunFacts, group: NodeGroup, candidates: readonly ClusterNode[]): number {
  const { canary } = facts.spec.pace
  if (canary === 'Off' || !lacksCanary(facts, group)) return candidates.length
  return canary === 'One' ? 1 : new Set(candidates.map(({ zone }) => zone)).size
}

function oneZoneEach(facts: RunFacts, group: NodeGroup, candidates: readonly ClusterNode[]): readonly ClusterNode[] {
  if (facts.spec.pace.canary !== 'OnePerZone' || !lacksCanary(facts, group)) return candidates
  const seen = new Set<string | undefined>()
  return candidates.filter(({ zone }) => !seen.has(zone) && seen.add(zone))
}

/** Returns the node's boot ID before the restart, as a field of its batch entry. A different boot ID later shows that it has restarted. */
export const bootIdOf = (member: ClusterNode): { bootId?: string } =>
  hasNode(member) && member.node !== undefined ? { bootId: member.node.bootId } : {}
