/**
 * Checks that evicted pods have somewhere to go. Unless an override says otherwise, each must fit on a node that is in
 * service outside the batch. In a restart in place, or a replacement without surge, a pod may also stay Pending until
 * its node is back or replaced. A pod whose placement Kobe cannot predict is allowed, and so is one for which Kobe
 * makes room first (`run/make-room.ts`).
 */

import type { Taint } from '../../../api/builtin/node.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { isSameList } from '../../../base/same-list.ts'
import { someOf } from '../../../base/some-of.ts'
import { podName } from '../../drain/pod.ts'
import { cordonedNode, nodeOf, restartedNode, taintedNode } from '../../placement/future-nodes.ts'
import type { PlacementNode, PodPlacement, SchedulingFacts } from '../../placement/model.ts'
import { describeUnplaced } from '../../placement/mover.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import { type PlacementRequest, placePods } from '../../placement/place-pods.ts'
import type { ClusterNode } from '../model.ts'
import { isNotChosen } from '../state/command.ts'
import { isAlive, isInLedger, notInService, surgeRoom } from '../state/ledger.ts'
import { isInOldPool, makesRoom, mayGetNewNode } from '../state/make-room.ts'
import { allowedTaintKeys, overridesOf } from '../state/overrides.ts'
import type { Problem } from '../state/problem.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import { completedRestart } from '../state/restart.ts'
import { differs, isCordonedInAdvance, isForced, isServing, type RunFacts } from '../state/run-facts.ts'
import { letsPodsWait, surges, surgesByNode } from '../state/surge.ts'
import { isSuspect } from '../state/suspect.ts'
import { podsGivenUp } from './local-data.ts'
import { describeLostLabels, expectedSuccessors } from './successor-labels.ts'

const hasEarlyCordon = ({ node }: ClusterNode): boolean => node !== undefined && isCordonedInAdvance(node)

/**
 * Returns the nodes that are out of service or were cordoned in advance. The list is computed once for all batches of a
 * plan, because later batches only ever return nodes to service.
 */
const restrictedNodes = memoize((observed: RunFacts['observed']): string[] =>
  observed.members.filter((member) => notInService(observed, member) ?? hasEarlyCordon(member)).map(({ name }) => name),
)

const closedToRetirement = memoize(
  (observed: RunFacts['observed']): ReadonlySet<string> =>
    new Set(
      [
        ...observed.members.filter(
          (one) => !isNotChosen(one) || notInService(observed, one) || isInOldPool(observed, one),
        ),
        ...(observed.retired ?? []),
      ].map(({ name }) => name),
    ),
)

function roomRequest(facts: RunFacts): Pick<PlacementRequest, 'getsRoom' | 'provenRoom' | 'rejectsClaims'> {
  if (!makesRoom(facts)) return {}
  return {
    getsRoom: (pod) => mayGetNewNode(facts, pod),
    provenRoom: new Map(facts.batch?.provenRoom?.map(({ uid, node }) => [uid, node])),
    // A pod that may wait for its own node finds its device there again.
    rejectsClaims: !letsPodsWait(facts) && !overridesOf(facts.observed).allowNoRoom,
  }
}

const lastRequested = memoize(
  (_facts: RunFacts): { going?: readonly ClusterNode[]; request?: PlacementRequest } => ({}),
)

/** Returns the same object as last time if the nodes are the same, by which a projection knows a batch that it has already placed. */
export function placementRequest(facts: RunFacts, going: readonly ClusterNode[]): PlacementRequest {
  const last = lastRequested(facts)
  if (last.request && isSameList(last.going, going)) return last.request
  return Object.assign(last, { going: [...going], request: requestFor(facts, going) }).request
}

function requestFor(facts: RunFacts, going: readonly ClusterNode[]): PlacementRequest {
  const { observed } = facts
  const leaving = going.map(({ name }) => name)
  const room = roomRequest(facts)
  if (keepsEmptiedNodes(facts.profile))
    return { leaving, ...room, notInService: closedToRetirement(observed), staysCordoned: true }
  const restricted = restrictedNodes(observed).flatMap((name) => facts.byName.get(name) ?? [])
  const namesOf = (members: readonly ClusterNode[]): Set<string> => new Set(members.map(({ name }) => name))
  return {
    leaving,
    ...room,
    notInService: namesOf(restricted.filter((member) => notInService(observed, member) !== undefined)),
    uncordoned: namesOf(restricted.filter(hasEarlyCordon)),
    // Storage operators pin their pods to a node, and relax their PodDisruptionBudget once they see its drain.
    budgetsMayOpen: going.length === 1 && facts.profile.budgetsMayOpen && !isForced(facts),
    ...futureRoom(facts, going),
  }
}

/** Predicts where the pods of these nodes would be scheduled if the nodes were drained together. */
function placePodsOf(facts: RunFacts, going: readonly ClusterNode[]): PodPlacement[] {
  const { scheduling } = facts.observed
  return scheduling === undefined ? [] : placePods(scheduling, placementRequest(facts, going))
}

/** Returns the taints from `allowTaints` that every changed node has. The next node is expected to come back with them too. */
const taintsOfChange = memoize((facts: RunFacts): Taint[] => {
  const keys = allowedTaintKeys(overridesOf(facts.observed))
  const isChanged = (one: ClusterNode): boolean =>
    facts.lock.changed?.includes(one.name) || completedRestart(facts, one)
  const changed = keys.length === 0 ? [] : facts.observed.members.filter(isChanged)
  const isOnAll = ({ key }: Taint): boolean => changed.every(({ node }) => node?.taints?.some((one) => one.key === key))
  return changed[0]?.node?.taints?.filter((taint) => keys.includes(taint.key) && isOnAll(taint)) ?? []
})

function futureRoom(facts: RunFacts, going: readonly ClusterNode[]): Pick<PlacementRequest, 'coming' | 'afterwards'> {
  const { observed, batch, profile } = facts
  const nodesOf = (members: readonly ClusterNode[]): PlacementNode[] =>
    members.flatMap(({ name }) => (observed.scheduling && nodeOf(observed.scheduling, name)) ?? [])
  if (surgesByNode(facts)) {
    const unsupplied = going.filter(
      (one) => isServing(one) && differs(facts, one) && !facts.entries.get(one.name)?.suppliedAt,
    )
    return { coming: expectedSuccessors(facts, unsupplied) }
  }
  // A scale-down brings no nodes back. In a running batch with surge, the new nodes have already joined, so nothing has to be predicted.
  if (!letsPodsWait(facts)) return {}
  const restarted = (member: ClusterNode): PlacementNode[] =>
    nodesOf([member])
      .map((node) => taintedNode(restartedNode(node), taintsOfChange(facts)))
      .map((node) => (member.node?.cordon === 'foreign' && !isSuspect(member) ? cordonedNode(node) : node))
  if (profile.fate === 'Returns') return { afterwards: going.flatMap(restarted) }
  const successors = expectedSuccessors(facts, going)
  return batch === undefined && profile.launchesMachines && surges(facts, going)
    ? { coming: successors }
    : { afterwards: successors }
}

/**
 * Returns true if the node is up and its drain is about to evict pods. Other nodes are not checked for room, because
 * placing pods is expensive in a large cluster. A drain that has timed out before it tried a pod counts too, so that
 * its failure names the lack of room that paused it.
 */
function isAboutToEvict(member: ClusterNode): boolean {
  const { outcome = 'InProgress', actions, blockers } = member.drain ?? {}
  if (!isServing(member)) return false
  if (outcome === 'Failed') return blockers?.some(({ cause }) => cause === 'NotTried') ?? false
  return outcome === 'InProgress' && actions?.length !== 0
}

/** Caches the last placement of this reconcile, because choosing a batch and checking it ask about the same nodes, one after the other. */
const lastPlaced = memoize((_facts: RunFacts): { nodes?: string; placements: PodPlacement[] } => ({ placements: [] }))

/** Returns true for a node that is down and gets no replacement, until its drain is over. */
const isRemovedWhileDown = ({ profile }: RunFacts, member: ClusterNode): boolean =>
  profile.fate === 'Removed' && !isServing(member) && member.drain?.outcome !== 'Drained'

/**
 * Predicts where the pods that these nodes are about to evict would be scheduled. The pods of a node that is down have
 * nothing to lose, so they count only if their successors would harm other pods by preemption.
 */
export function placementsOf(facts: RunFacts, going: readonly ClusterNode[]): PodPlacement[] {
  const evicting = new Set(going.filter(isAboutToEvict).map(({ name }) => name))
  const down = new Set(going.filter((member) => isRemovedWhileDown(facts, member)).map(({ name }) => name))
  if (evicting.size + down.size === 0) return []
  const last = lastPlaced(facts)
  const nodes = going.map(({ name }) => name).join()
  if (last.nodes !== nodes) Object.assign(last, { nodes, placements: placePodsOf(facts, going) })
  return last.placements.filter(({ from, preemption }) => evicting.has(from) || (down.has(from) && preemption?.harm))
}

/** Returns the pods of these nodes that fit nowhere yet, even in the place of their own placeholder, and for which Kobe makes room. */
export function podsNeedingRoom(facts: RunFacts, going: readonly ClusterNode[]): TrimmedPod[] {
  if (going.length === 0 || !makesRoom(facts)) return []
  return placePodsOf(facts, going).flatMap(({ needsRoom }) => needsRoom ?? [])
}

/** Returns the pods that must not be evicted, because they would fit on no node, or would preempt a pod that a budget or Service needs. */
export function podsWithoutRoom({ observed }: RunFacts, placements: readonly PodPlacement[]): PodPlacement[] {
  const { allowNoRoom, allowPendingPods } = overridesOf(observed)
  const givenUp = podsGivenUp(observed)
  return placements.filter(({ verdict, pod, preemption }) =>
    preemption?.harm ? !allowPendingPods : verdict === 'DoesNotFit' && !allowNoRoom && !givenUp.has(pod),
  )
}

/**
 * Returns true if the replacements of these dead workers should join before the drain, because their pods would
 * otherwise preempt pods that a budget or Service needs. If the group cannot surge, the repair goes ahead anyway,
 * because it is what restores the capacity.
 */
export function needsRoomFirst(facts: RunFacts, going: readonly ClusterNode[]): boolean {
  const { observed } = facts
  const isDown = (member: ClusterNode): boolean =>
    member.type === 'worker' && isAlive(member) && !isServing(member) && !isInLedger(observed, member)
  const hasSurgeRoom = going.every(isDown) && surgeRoom(observed, going[0]?.group ?? '') >= going.length
  return hasSurgeRoom && preemptsProtectedPods(facts, going)
}

/**
 * Returns true if replacing these nodes' pods would preempt others so that a PodDisruptionBudget is violated or a
 * Service loses its last Ready pod.
 */
export const preemptsProtectedPods = (facts: RunFacts, going: readonly ClusterNode[]): boolean =>
  podsWithoutRoom(facts, placePodsOf(facts, going)).some(({ preemption }) => preemption?.harm)

/**
 * The most Pending pods that a placement considers, which is more than fit on one node by default. The limit keeps a
 * reconcile short when thousands of pods are Pending.
 */
const MAX_QUEUED = 250

const queuedPods = memoize(({ pods }: SchedulingFacts) => pods.filter(schedulingFailureOf).slice(0, MAX_QUEUED))

/**
 * Returns the nodes whose pods would not fit once pods that are already Pending have filled the new nodes. Those pods
 * may be gone by then, so the result only changes the order of the nodes.
 */
export function crowdedOut(facts: RunFacts, going: readonly ClusterNode[]): string[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined || !facts.profile.launchesMachines || queuedPods(scheduling).length === 0) return []
  const request = { ...placementRequest(facts, going), queued: queuedPods(scheduling) }
  return request.coming ? podsWithoutRoom(facts, placePods(scheduling, request)).map(({ from }) => from) : []
}

export function roomProblem(facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined {
  const placements = podsWithoutRoom(facts, placementsOf(facts, going))
  if (placements.length === 0) return undefined
  const unplaced = describeUnplaced(placements)
  const message =
    unplaced === undefined
      ? `${someOf(placements.map(describePreemption))}: ${roomAdvice(placements)}, or start again with --allow-pending-pods`
      : `${unplaced}${describeLostLabels(facts, going)}: ${roomAdvice(placements)}, or start again with --allow-no-room`
  return { reason: NodeReason.NoRoom, message }
}

export function roomAdvice(placements: readonly PodPlacement[], otherwise = 'make room'): string {
  if (placements.some(({ noPlaceholder }) => noPlaceholder === 'Preempts'))
    return 'create a PriorityClass with preemptionPolicy: Never, because a placeholder of any existing class could preempt pods'
  return placements.some(({ noPlaceholder }) => noPlaceholder === 'Claim')
    ? 'add nodes with free devices yourself, and do not let Kobe make room'
    : otherwise
}

export function describePreemption({ pod, from, preemption }: PodPlacement): string {
  const { victims = [], harm } = preemption ?? {}
  return `the successor of ${pod} of ${from} would preempt ${someOf(victims.map(podName))}${harm ? `, which would ${harm}` : ''}`
}
