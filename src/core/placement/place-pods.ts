/**
 * Predicts where the pods of a batch of nodes would be scheduled, in three steps:
 *
 * 1. The leaving nodes are cordoned and their pods evicted. A pod that finds a node now `Fits`.
 * 2. A pod that finds none gets room made for it, if that is possible. Otherwise it may preempt pods of lower priority,
 *    which then look for a node themselves.
 * 3. The leaving nodes are gone, back or replaced. A pod that finds a node only now `Waits`, if its PodDisruptionBudget
 *    allows that.
 *
 * Pods that have a placeholder are placed first, then those with fewer choices, then the largest. Like the scheduler,
 * this does not search for the best packing.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { budgetName, budgetsOf } from '../drain/budgets.ts'
import { needsPlaceIn } from '../drain/filters.ts'
import { belongsToNode, lastingClaimsOf, podName } from '../drain/pod.ts'
import { checkFor, UNSCHEDULABLE } from './filters.ts'
import { claimsDevices, closeNodes, type Found, findPlace, type Search } from './find-place.ts'
import { cordonedNode, uncordonedNode } from './future-nodes.ts'
import type { Judgement, NoPlaceholder, PlacementNode, PodPlacement, SchedulingFacts } from './model.ts'
import { type Mover, placementOf } from './mover.ts'
import { placeholderPreempts } from './placeholder-priority.ts'
import { affinityOf } from './pod-affinity.ts'
import { append } from './pod-index.ts'
import { findPreemption, isPlaceholder } from './preemption.ts'
import { createShortlister } from './shortlist.ts'
import { type Host, type Resident, requestsOfResident, Snapshot, snapshotOf } from './snapshot.ts'
import { hardSpreadOf } from './topology-spread.ts'

export interface PlacementRequest {
  /** The names of the nodes whose pods are evicted. */
  readonly leaving: readonly string[]
  /** The nodes that do not exist yet, but will accept pods before the first eviction. */
  readonly coming?: readonly PlacementNode[] | undefined
  /** The pods that are already Pending, and so take room on the `coming` nodes before the evicted pods do. */
  readonly queued?: readonly TrimmedPod[] | undefined
  /** The nodes that accept pods once the batch is done: the leaving nodes after a restart, or their replacements. */
  readonly afterwards?: readonly PlacementNode[] | undefined
  /**
   * Whether more node-constrained pods may wait for the batch than their PodDisruptionBudgets allow now, because an
   * operator may relax those during the drain. The drain still respects the budgets.
   */
  readonly budgetsMayOpen?: boolean | undefined
  /** Whether the leaving nodes stay in the cluster, cordoned, so that they still count as domains of topology spread constraints. */
  readonly staysCordoned?: boolean | undefined
  /** The nodes on which no pod may be placed, because they are not in service. */
  readonly notInService?: ReadonlySet<string> | undefined
  /** The nodes on which pods may be placed although they are cordoned now. */
  readonly uncordoned?: ReadonlySet<string> | undefined
  /** Returns true if a node will be added for this pod before its eviction, should it fit on none. */
  readonly getsRoom?: ((pod: TrimmedPod) => boolean) | undefined
  /** The nodes on which placeholders were bound before they made way for their pods, by the UIDs of those pods. */
  readonly provenRoom?: ReadonlyMap<string, string> | undefined
  /** Whether a pod with a resource claim counts as not fitting. No placeholder can show that a device is free for it. */
  readonly rejectsClaims?: boolean | undefined
}

type BatchSearch = Search & Pick<PlacementRequest, 'provenRoom'>

/** Returns the predicted placement of each pod that its controller would recreate elsewhere, sorted by the pod's name. */
export function placePods(facts: SchedulingFacts, request: PlacementRequest): PodPlacement[] {
  const redo = lastRehearsals.has(facts) ? [] : undefined
  const placements = snapshotOf(facts).trial(() => movePods(facts, request), redo)
  if (redo !== undefined) lastRehearsals.set(facts, { request, placements, redo })
  return placements
}

interface Rehearsal {
  readonly request: PlacementRequest
  readonly placements: PodPlacement[]
  readonly redo: readonly (() => void)[]
}

/** The last prediction of each projection. A preview usually applies the batch that it has just checked, and need not search again. */
const lastRehearsals = new WeakMap<SchedulingFacts, Rehearsal | undefined>()

/** Predicts whether one more pod like this one fits on a node outside the batch, before anything is evicted. */
export function placeAdditionalPod(facts: SchedulingFacts, pod: TrimmedPod, request: PlacementRequest): Judgement {
  const snapshot = snapshotOf(facts)
  return snapshot.trial(() => {
    const { leaving, coming = [], notInService = [] } = request
    const closed = closeNodes(snapshot, [...leaving, ...notInService], UNSCHEDULABLE)
    snapshot.freeRoomOf(pod)
    return findPlace(snapshot, pod, { closed, preferred: coming.map((node) => addNode(snapshot, node)), before: 0 })
      .judgement
  })
}

export interface PlacementProjection {
  /**
   * The facts to pass to the functions of this folder, which then see the cluster after the batches applied so far. The
   * lists in it still show the initial state.
   */
  readonly facts: SchedulingFacts
  apply(request: PlacementRequest): PodPlacement[]
}

/** Returns a private copy of the cluster to which a preview can apply one batch after another. */
export function projectPlacement(start: SchedulingFacts): PlacementProjection {
  const facts = { ...start }
  snapshotOf.supply(facts, new Snapshot(facts))
  lastRehearsals.set(facts, undefined)
  return {
    facts,
    apply(request) {
      const last = lastRehearsals.get(facts)
      lastRehearsals.set(facts, undefined)
      if (last?.request !== request) return movePods(facts, request)
      for (const step of last.redo) step()
      return last.placements
    },
  }
}

function movePods(facts: SchedulingFacts, request: PlacementRequest): PodPlacement[] {
  const snapshot = snapshotOf(facts)
  const leaving = request.leaving.flatMap((name) => snapshot.host(name) ?? [])
  const { coming = [], afterwards = [], notInService = [] } = request
  uncordon(snapshot, request.uncordoned)
  const closed = closeNodes(snapshot, notInService, 'node(s) were not in service')
  const before = leaving[0]?.at ?? 0
  const joined = coming.map((node) => addNode(snapshot, node))
  for (const pod of request.queued ?? []) {
    const check = checkFor(pod, snapshot)
    const host = joined.find((one) => check(one) === undefined)
    if (host !== undefined) snapshot.addPod(pod, host)
  }
  // Another replica could take the turn of a placeholder's zone in a topology spread, and make that room useless.
  const hasRoom = ({ resident }: Mover): number =>
    Number(snapshot.placeholdersOf(resident.pod).some(({ host }) => host))
  const movers = leaving
    .flatMap((host) => evict(facts, snapshot, host))
    .toSorted((a, b) => hasRoom(b) - hasRoom(a) || hardestFirst(a, b))
  const duringDrain = new Map([...closed, ...closeNodes(snapshot, request.leaving, UNSCHEDULABLE)])
  const search = { closed: duringDrain, preferred: joined, before, provenRoom: request.provenRoom }
  placeAll(snapshot, movers, search)
  planRoom(facts, movers, request, search)
  const victims = preemptFor(facts, movers, search)
  const unplaced = [...new Set([...movers, ...victims])].filter(hasNoPlace)
  const placements = (): PodPlacement[] => movers.map(placementOf).toSorted((a, b) => (a.pod < b.pod ? -1 : 1))
  if (request.staysCordoned) return placements()

  const back = afterwards.map((node) => addNode(snapshot, node))
  for (const host of leaving) if (!back.includes(host)) snapshot.removeNode(host)
  for (const { at } of back) closed.delete(at)
  letWait(snapshot, unplaced, { closed, preferred: back, before })
  enforceBudgets(unplaced, facts.budgets, request)
  return placements()
}

const hasNoPlace = ({ resident, needsRoom }: Mover): boolean => resident.host === undefined && !needsRoom

const UNPROVEN_CLAIM =
  'it has a resource claim, and Kobe can neither tell whether a device is free nor make room for it'

/** Marks the pods that may lack a place: either room will be made for them, or no placeholder can stand for them. */
function planRoom(facts: SchedulingFacts, movers: readonly Mover[], request: PlacementRequest, search: Search): void {
  const { getsRoom, rejectsClaims } = request
  if (getsRoom === undefined) return
  const whyNone = (pod: TrimmedPod): NoPlaceholder | undefined => {
    if (claimsDevices(pod)) return 'Claim'
    if (!getsRoom(pod)) return 'NoNewNode'
    return placeholderPreempts(facts, pod, search) ? 'Preempts' : undefined
  }
  for (const mover of movers.filter(({ resident }) => resident.host === undefined || claimsDevices(resident.pod))) {
    mover.noPlaceholder = whyNone(mover.resident.pod)
    mover.needsRoom = mover.noPlaceholder === undefined
    if (mover.noPlaceholder === 'Claim' && rejectsClaims)
      mover.judgement = { verdict: 'DoesNotFit', reason: UNPROVEN_CLAIM }
  }
}

export function uncordon(snapshot: Snapshot, names: Iterable<string> = []): void {
  for (const name of names) {
    const host = snapshot.host(name)
    if (host !== undefined) snapshot.setNode(uncordonedNode(host.node))
  }
}

/** Adds a node to the snapshot, or updates it. A new node starts with the DaemonSet and mirror pods of the node that it replaces. */
function addNode(snapshot: Snapshot, node: PlacementNode): Host {
  const isNew = snapshot.host(node.metadata.name) === undefined
  const host = snapshot.setNode(node)
  const model = isNew ? snapshot.host(node.predecessor ?? '') : undefined
  for (const { pod } of model?.residents ?? []) if (belongsToNode(pod)) snapshot.addPod(pod, host)
  return host
}

function evict(facts: SchedulingFacts, snapshot: Snapshot, from: Host): Mover[] {
  snapshot.setNode(cordonedNode(from.node))
  const evicted = from.residents.filter(({ pod }) => !belongsToNode(pod))
  for (const resident of evicted) snapshot.move(resident, undefined)
  return evicted
    .filter(({ pod }) => needsPlaceIn(facts, pod))
    .map((resident) => ({ resident, from, judgement: { verdict: 'DoesNotFit' } }))
}

const isPicky = ({ pod }: Resident): number =>
  Number(Boolean(pod.spec?.nodeSelector ?? pod.spec?.affinity ?? lastingClaimsOf(pod)[0]))

function hardestFirst({ resident: a }: Mover, { resident: b }: Mover): number {
  const more = (resource: string): number =>
    (requestsOfResident(b).get(resource) ?? 0) - (requestsOfResident(a).get(resource) ?? 0)
  return isPicky(b) - isPicky(a) || more('memory') || more('cpu') || (podName(a.pod) < podName(b.pod) ? -1 : 1)
}

/**
 * Places the pods. A pod with affinity or spread constraints is tried again as long as some pod found a node in the
 * last round.
 */
function placeAll(snapshot: Snapshot, movers: readonly Mover[], search: BatchSearch): void {
  const isUnplaced = ({ resident }: Mover): boolean => resident.host === undefined
  const dependsOnOthers = ({ resident: { pod } }: Mover): boolean =>
    affinityOf(pod).length + hardSpreadOf(pod).length > 0
  for (let round = movers; round.length > 0;) {
    placeEach(snapshot, round, search)
    const left = round.filter(isUnplaced)
    round = left.length === round.length ? [] : left.filter(dependsOnOthers)
  }
}

/**
 * Simulates preemption for the unplaced pods, and returns the preempted ones. A preemption that would harm a budget or
 * a Service blocks the batch, so it is recorded but not simulated.
 */
function preemptFor(facts: SchedulingFacts, movers: readonly Mover[], search: Search): Mover[] {
  const snapshot = snapshotOf(facts)
  const taken = new Set(movers.map(({ resident }) => resident.pod))
  const moverOf = (resident: Resident, from: Host): Mover =>
    movers.find((one) => one.resident === resident) ?? { resident, from, judgement: { verdict: 'DoesNotFit' } }
  const victims = movers
    .filter((mover) => hasNoPlace(mover) && mover.judgement.verdict === 'Unknown')
    .flatMap((mover) => {
      const found = findPreemption({ facts, search, taken }, mover.resident.pod)
      if (found === undefined) return []
      const { host, leaving, harm } = found
      mover.preemption = { victims: found.victims, harm }
      if (harm !== undefined) return []
      mover.placeholders = leaving.map(({ pod }) => pod).filter((pod) => isPlaceholder(pod, facts.budgets))
      for (const resident of leaving) snapshot.move(resident, undefined)
      for (const pod of found.victims) taken.add(pod)
      snapshot.move(mover.resident, host)
      return leaving.filter(({ pod }) => needsPlaceIn(facts, pod)).map((resident) => moverOf(resident, host))
    })
  placeAll(snapshot, victims, search)
  return victims
}

/** Returns a key that is equal for pods which the filters cannot tell apart. */
const shapeOf = ({ metadata, spec }: TrimmedPod): string =>
  JSON.stringify([metadata.namespace, metadata.labels, { ...spec, nodeName: undefined }])

/**
 * The number of nodes that failed searches may check before later ones use a shortlist. Speed then matters more than an
 * exact count of the reasons.
 */
const MAX_CHECKED_NODES = 100_000

/** Frees the room of the pod's placeholder, and returns the nodes on which one is or was bound. */
function takeReserved(snapshot: Snapshot, pod: TrimmedPod, { provenRoom }: Pick<BatchSearch, 'provenRoom'>): Host[] {
  const proven = snapshot.host(provenRoom?.get(pod.metadata.uid) ?? '')
  return snapshot.freeRoomOf(pod).concat(proven ?? [])
}

function placeEach(snapshot: Snapshot, movers: readonly Mover[], search: BatchSearch): void {
  let { before } = search
  // A failed search checks every node, so replicas share its result until the snapshot changes.
  const failures = new Map<string, Found>()
  const shortlistFor = createShortlister(snapshot)
  let looks = 0
  for (const mover of movers) {
    const { pod } = mover.resident
    const reserved = takeReserved(snapshot, pod, search)
    const known = failures.size === 0 || reserved.length > 0 ? undefined : failures.get(shapeOf(pod))
    const shortlist = looks > MAX_CHECKED_NODES ? shortlistFor(pod) : undefined
    const preferred = [...reserved, ...search.preferred]
    const found = known ?? findPlace(snapshot, pod, { ...search, preferred, reserved, before, shortlist })
    mover.judgement = found.judgement
    if (found.host === undefined) {
      failures.set(shapeOf(pod), found)
      looks += snapshot.hosts.length
    } else {
      snapshot.move(mover.resident, found.host)
      before = found.host.at
      failures.clear()
    }
  }
}

/**
 * Places the remaining pods on the cluster as it is after the batch. Those that fit get the verdict `Waits`, and keep
 * the reason why they found no node during the drain.
 */
function letWait(snapshot: Snapshot, movers: readonly Mover[], search: Search): void {
  const during = new Map(movers.map((mover) => [mover, mover.judgement]))
  placeAll(snapshot, movers, search)
  for (const [mover, earlier] of during)
    if (mover.judgement.verdict === 'Fits') mover.judgement = { ...earlier, ...mover.judgement, verdict: 'Waits' }
}

/**
 * Rejects waiting pods beyond the number that their PodDisruptionBudget allows, because they would all be down at the
 * same time. One pod may always wait, so a budget that allows no eviction at all is left for the drain to report.
 */
function enforceBudgets(
  movers: readonly Mover[],
  budgets: readonly DisruptionBudget[],
  request: PlacementRequest,
): void {
  const waiting = new Map<DisruptionBudget, Mover[]>()
  for (const mover of movers) {
    if (mover.judgement.verdict !== 'Waits' || !hasReadyCondition(mover.resident.pod)) continue
    for (const budget of budgetsOf(mover.resident.pod, budgets)) append(waiting, budget, mover)
  }
  for (const [budget, covered] of waiting) {
    const { expectedPods = 0, desiredHealthy = 0 } = budget.status ?? {}
    const allowed = Math.max(1, expectedPods - desiredHealthy)
    const limit = `PodDisruptionBudget ${budgetName(budget)} does not let ${covered.length} pods wait for the batch`
    for (const mover of covered.slice(allowed)) mover.judgement = overBudget(mover, limit, request)
  }
}

function overBudget({ judgement, resident }: Mover, limit: string, { budgetsMayOpen }: PlacementRequest): Judgement {
  const reason = `${judgement.reason}; ${limit}`
  if (!budgetsMayOpen || !isPicky(resident)) return { verdict: 'DoesNotFit', reason }
  return { ...judgement, reason: `${reason}, so the drain fails unless the budget is lifted` }
}
