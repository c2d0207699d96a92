/**
 * Orders a pool's Pending leases into its queue. Higher priority goes first. Within a priority, teams take turns with one
 * lease each, starting with the team that was served longest ago. A team's identities share its turns in the same way.
 * Remaining ties go to the older lease. At equal priority, a team that asks for 500 members therefore delays another by
 * at most one member per round, however many identities it has.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { memoize } from '../../base/memoize.ts'
import { ownerOf, teamOf } from '../access/owner.ts'
import { phaseOf } from './lease-state.ts'

/** Whether the lease waits for a member and has not chosen one. */
export const isQueued = (lease: ClusterLease): boolean =>
  phaseOf(lease) === LeasePhase.Pending &&
  lease.status?.binding === undefined &&
  lease.metadata.deletionTimestamp === undefined

/** When each requester (`ownerOf`) and each team (`teamOf`) was last given a member, in epoch milliseconds. */
export type LastServed = Pick<ReadonlyMap<string, number>, 'get'>

/**
 * Derives from the stored leases when each requester and team was last served, so that the turns go on after a restart.
 * A released lease is soon deleted, and its `boundAt` with it. The recorded positions fill that gap: a party that waits
 * behind another one was served after it.
 */
export function lastServedIn(leases: readonly ClusterLease[]): Map<string, number> {
  const served = new Map<string, number>()
  const servedAt = (party: string): number => served.get(party) ?? 0
  for (const lease of leases) {
    const at = parseTimestamp(lease.status?.boundAt)
    if (at === undefined) continue
    for (const party of [ownerOf(lease), teamOf(lease)]) served.set(party, Math.max(at, servedAt(party)))
  }
  const keepOrder = (line: readonly ClusterLease[], partyOf: (lease: ClusterLease) => string): void => {
    const inOrder = line.toSorted(
      (left, right) => positionOf(left) - positionOf(right) || servedAt(partyOf(left)) - servedAt(partyOf(right)),
    )
    let ahead: string | undefined
    for (const party of new Set(inOrder.map(partyOf))) {
      if (ahead !== undefined) served.set(party, Math.max(servedAt(party), servedAt(ahead) + 1))
      ahead = party
    }
  }
  const lines = Map.groupBy(leases.filter(isPlacedByTurn), ({ spec }) => `${spec.priority}\n${spec.poolRef}`)
  for (const line of lines.values()) {
    keepOrder(line, teamOf)
    for (const team of Map.groupBy(line, teamOf).values()) keepOrder(team, ownerOf)
  }
  return served
}

const positionOf = ({ status }: ClusterLease): number => status?.queuePosition ?? 0

/** Reports whether a lease's recorded position shows its turn. A lease that holds up nobody is at the back, whatever its turn. */
function isPlacedByTurn(lease: ClusterLease): boolean {
  const reason = findCondition(lease.status?.conditions, ConditionType.Bound)?.reason
  return isQueued(lease) && positionOf(lease) > 0 && reason !== Reason.TeamLimit && reason !== Reason.ClientSilent
}

/** A queued lease with the keys that it is sorted by. They are read once, because a long queue is sorted for every free member. */
interface Waiting {
  readonly lease: ClusterLease
  readonly team: string
  readonly owner: string
  readonly priority: number
  /** Sorts oldest first, as text. Timestamps have only whole seconds, so the name follows, to give every reconcile the same order. */
  readonly age: string
}

const toWaiting = memoize(
  (lease: ClusterLease): Waiting => ({
    lease,
    team: teamOf(lease),
    owner: ownerOf(lease),
    priority: lease.spec.priority,
    age: `${lease.metadata.creationTimestamp ?? ''} ${lease.metadata.name}`,
  }),
)

export function queueOrder(pending: readonly ClusterLease[], lastServed: LastServed = new Map()): ClusterLease[] {
  const byPriority = Map.groupBy(pending.filter(isQueued).map(toWaiting), ({ priority }) => priority)
  const withinTeam = (team: readonly Waiting[]): Waiting[] => inTurns(team, 'owner', lastServed, oldestFirst)
  return [...byPriority]
    .sort(([left], [right]) => right - left)
    .flatMap(([, leases]) => inTurns(leases, 'team', lastServed, withinTeam))
    .map(({ lease }) => lease)
}

/** Sorts leases into rounds, in each of which every party has one turn. `lineUp` orders the leases of one party. */
function inTurns(
  leases: readonly Waiting[],
  party: 'team' | 'owner',
  lastServed: LastServed,
  lineUp: (leases: readonly Waiting[]) => Waiting[],
): Waiting[] {
  const rounds: { readonly waiting: Waiting; readonly servedAt: number }[][] = []
  for (const [name, own] of Map.groupBy(leases, (waiting) => waiting[party])) {
    const servedAt = lastServed.get(name) ?? Number.NEGATIVE_INFINITY
    for (const [turn, waiting] of lineUp(own).entries()) {
      rounds[turn] ??= []
      rounds[turn].push({ waiting, servedAt })
    }
  }
  return rounds.flatMap((round) =>
    round
      .sort((left, right) => compare(left.servedAt, right.servedAt) || byAge(left.waiting, right.waiting))
      .map(({ waiting }) => waiting),
  )
}

const byAge = (left: Waiting, right: Waiting): number => compare(left.age, right.age)

const oldestFirst = (leases: readonly Waiting[]): Waiting[] => leases.toSorted(byAge)

const compare = <T extends number | string>(left: T, right: T): number => (left === right ? 0 : left < right ? -1 : 1)

/**
 * Returns the position to write to `status.queuePosition`. It is exact for the first three leases. Further back it changes only when it has
 * halved or become worse, so a queue of n leases costs n log n writes instead of n squared. It is never understated.
 */
export function positionToRecord(recorded: number, actual: number): number {
  const stillGood = actual > 3 && recorded >= actual && recorded < 2 * actual
  return stillGood ? recorded : actual
}
