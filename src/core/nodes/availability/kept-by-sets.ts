/**
 * Keeps the pods whose eviction would leave a set (a workload or a Service) with too few Ready pods. It goes through
 * the pods in the order of their eviction, and allows each one that its sets can still spare.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { memoizePair } from '../../../base/memoize.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { evictionOrder } from '../../drain/order.ts'
import { priorityOf } from '../../placement/find-place.ts'
import { harmlessPriority, victimsOfPod } from '../../placement/preemption.ts'
import { isConfinedTo } from '../../placement/successor-fits.ts'
import type { Problem } from '../state/problem.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import { mustStay } from './blocking-pods.ts'
import { unsettledPods } from './evicted-pods.ts'
import { evictionCandidates, type Kept, notKept, untilSuccessor } from './eviction-rules.ts'
import { leaderOf } from './groups.ts'
import { isPrimary } from './members.ts'
import { createdAt } from './pod-health.ts'
import { floorFor, type PodSet, setsOf } from './pod-sets.ts'
import { podState } from './pod-state.ts'
import { healthOfPod, SCHEDULING_MS } from './workload-health.ts'
import { budgetsCovering, isLeaving, isReadyPod, nodeNameOf } from './workloads.ts'

/** The state of a workload or Service after the evictions and preemptions that are already decided. */
interface Remainder {
  readonly set: PodSet
  /** The number of available pods that remain. */
  readonly left: number
  /** Whether the decided evictions and preemptions take at least one pod from the set. */
  readonly isLosing: boolean
}

export function keptBySets(facts: RunFacts, keptEarlier: readonly Kept[]): Kept[] {
  const candidates = notKept(evictionCandidates(facts), keptEarlier)
  if (candidates.length === 0) return []
  const going = new Set(pendingVictims(facts).map((pod) => leaderOf(facts, pod)))
  const kept: Kept[] = []
  for (const pod of candidates.toSorted(evictionOrderIn(facts))) {
    const hold = keptByOwnSets(facts, pod, going) ?? keptForVictims(facts, pod, going)
    if (hold !== undefined) kept.push(hold)
    else for (const lost of lostWith(facts, pod)) going.add(lost)
  }
  return kept
}

export const evictionOrderIn = (facts: RunFacts): ((a: TrimmedPod, b: TrimmedPod) => number) =>
  evictionOrder({ prefer: (a, b) => comparePreference(facts, a, b) })

/**
 * Orders pods for eviction. A pod that has come back despite the cordon goes last, because the drain does not evict it
 * again, and would wait forever for the pods behind it. A database's primary goes after its replicas, so that it does not hand its role to a pod
 * that is about to be evicted. Among the other pods, those with a PodDisruptionBudget go first, and then those of
 * higher priority. A pod whose successor has to wait for the batch goes after the others, because they would otherwise
 * have to leave while it is missing.
 */
function comparePreference(facts: RunFacts, a: TrimmedPod, b: TrimmedPod): number {
  return (
    Number(hasComeBack(facts, a)) - Number(hasComeBack(facts, b)) ||
    Number(isPrimary(facts, a)) - Number(isPrimary(facts, b)) ||
    Number(hasBudget(facts, b)) - Number(hasBudget(facts, a)) ||
    priorityOf(b) - priorityOf(a) ||
    Number(isConfinedToBatch(facts, a)) - Number(isConfinedToBatch(facts, b))
  )
}

const isConfinedToBatch = memoizePair(
  ({ observed: { scheduling }, entries }: RunFacts, pod: TrimmedPod): boolean =>
    scheduling !== undefined && isConfinedTo(scheduling, pod, entries),
)

const hasComeBack = ({ batch }: RunFacts, pod: TrimmedPod): boolean =>
  createdAt(pod) >= momentOf(batch?.startedAt, Number.POSITIVE_INFINITY)

const hasBudget = (facts: RunFacts, pod: TrimmedPod): boolean => budgetsCovering(facts, pod).length > 0

/** Keeps the pod if its workload or one of its Services is at its minimum of Ready pods, or must first wait for another pod to be Ready. */
function keptByOwnSets(facts: RunFacts, pod: TrimmedPod, going: ReadonlySet<TrimmedPod>): Kept | undefined {
  const tight = setsOf(facts, pod)
    .map((set) => remainderOf(facts, set, going))
    .find((remainder) => isAtFloor(remainder, pod) || mustWait(remainder, 1))
  return tight && { pod, problem: problemOf(facts, pod, tight) }
}

/** Keeps the pod if a workload or Service cannot spare it together with the pods that its replacement would preempt. */
function keptForVictims(facts: RunFacts, pod: TrimmedPod, going: ReadonlySet<TrimmedPod>): Kept | undefined {
  const touched = lostWith(facts, pod).flatMap((lost) => setsOf(facts, lost))
  const tight = touched
    .map((set) => remainderOf(facts, set, going))
    .find((remainder) => mustWait(remainder, touched.filter((set) => set === remainder.set).length))
  if (tight === undefined) return undefined
  return { pod, problem: problemOf(facts, pod, tight, `; its own successor would preempt a pod of ${tight.set.name}`) }
}

/** Returns the Ready replicas that are lost if this pod is evicted: its own, and those that its replacement would preempt. */
const lostWith = (facts: RunFacts, pod: TrimmedPod): TrimmedPod[] =>
  [pod, ...readyVictimsOf(facts, pod)].map((one) => leaderOf(facts, one))

/** Counts the set's Ready pods that no drain evicts, and that go down with the batch's nodes. */
const countUndrained = memoizePair(
  (facts: RunFacts, set: PodSet): number =>
    set.ready.filter((pod) => isLeaving(facts, pod) && !needsNewPlace(pod)).length,
)

function remainderOf(facts: RunFacts, set: PodSet, going: ReadonlySet<TrimmedPod>): Remainder {
  const lost = set.ready.filter((pod) => going.has(pod) && setsOf(facts, pod).includes(set)).length
  return { set, left: set.available - countUndrained(facts, set) - lost, isLosing: lost > 0 }
}

const isAtFloor = ({ set, left }: Remainder, pod: TrimmedPod): boolean =>
  set.floor !== undefined && left <= floorFor(set.floor, pod)

/**
 * Returns true if the set cannot spare `count` more pods now, but may later. A set that is losing no pod and expects no
 * further Ready pod does not wait, because it would wait forever.
 */
const mustWait = ({ set, left, isLosing }: Remainder, count: number): boolean =>
  set.mustStay > 0 && left - count < set.mustStay && (isLosing || set.expected > 0)

function problemOf(facts: RunFacts, pod: TrimmedPod, { set, isLosing }: Remainder, more?: string): Problem | undefined {
  if (set.awaited !== undefined) return untilSuccessor(facts, pod, set.awaited, more)
  return isLosing || set.floor === undefined ? undefined : mustStay(pod, set.floor.why)
}

function readyVictimsOf(facts: RunFacts, pod: TrimmedPod): TrimmedPod[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined) return []
  return victimsOfPod(scheduling, pod, facts.entries.keys()).filter((victim) => isReadyPod(facts, victim))
}

/** Returns the Ready pods that the scheduler is expected to preempt for the replacements of already evicted pods. */
function pendingVictims(facts: RunFacts): TrimmedPod[] {
  const mayStillPreempt = (pod: TrimmedPod): boolean => {
    const { kind, isDisplaced } = podState(facts, pod)
    if (kind === 'Terminating') return facts.entries.has(nodeNameOf(pod)) && !!healthOfPod(facts, pod)?.uncreated
    // If the scheduler has nominated no node within `SCHEDULING_MS`, it is assumed to have decided against preemption.
    return !!isDisplaced && (!!pod.status?.nominatedNodeName || facts.now < createdAt(pod) + SCHEDULING_MS)
  }
  const { scheduling } = facts.observed
  const harmless = scheduling === undefined ? 0 : harmlessPriority(scheduling)
  return unsettledPods(facts)
    .filter((pod) => priorityOf(pod) > harmless && mayStillPreempt(pod))
    .flatMap((pod) => readyVictimsOf(facts, pod))
}
