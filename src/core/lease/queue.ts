/**
 * Orders a pool's Pending leases into its queue. Higher priority goes first. Within a priority, the team that holds the
 * fewest clusters goes first, so that long jobs win no larger share. Among equals, the team that was served longest ago
 * goes first. A team's identities take turns with one lease each, and remaining ties go to the older lease.
 *
 * Overdue leases go before all others of their priority, because a job that holds one cluster would otherwise never get
 * its second. Among those, teams take turns whatever they hold.
 */
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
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

/** What decides the order within a priority, apart from the turns. */
export interface Shares {
  /** Returns how many of the pool's clusters the team of a lease holds. */
  readonly heldBy?: ((lease: ClusterLease) => number) | undefined
  /** Leases that were created at this time or earlier are overdue. */
  readonly overdueUntil?: string
}

const OVERDUE_AFTER_MS = 15 * 60_000

export const overdueUntil = (queueTimeoutMs: number | undefined, now: number): string =>
  formatTimestamp(now - Math.min(OVERDUE_AFTER_MS, (queueTimeoutMs ?? Number.POSITIVE_INFINITY) / 2))

export function queueOrder(
  pending: readonly ClusterLease[],
  lastServed: LastServed = new Map(),
  { heldBy, overdueUntil: until = '' }: Shares = {},
): ClusterLease[] {
  const byPriority = Map.groupBy(pending.filter(isQueued).map(toWaiting), ({ priority }) => priority)
  const lineUp = (team: readonly Waiting[]): Waiting[] => inTurns(team, 'owner', lastServed, { lineUp: oldestFirst })
  function inShares(leases: readonly Waiting[]): Waiting[] {
    const { overdue = [], others = [] } = Object.groupBy(leases, ({ lease }) =>
      (lease.metadata.creationTimestamp ?? 'never') <= until ? 'overdue' : 'others',
    )
    const served = Map.groupBy(overdue, ({ team }) => team)
    const firstTurn = ({ lease, team }: Waiting): number => (heldBy?.(lease) ?? 0) + (served.get(team)?.length ?? 0)
    return [
      ...inTurns(overdue, 'team', lastServed, { lineUp }),
      ...inTurns(others, 'team', lastServed, { lineUp, firstTurn }),
    ]
  }
  return [...byPriority]
    .sort(([left], [right]) => right - left)
    .flatMap(([, leases]) => inShares(leases))
    .map(({ lease }) => lease)
}

interface Turns {
  /** Orders the leases of one party. */
  readonly lineUp: (leases: readonly Waiting[]) => Waiting[]
  /** Returns how many rounds the party of a lease sits out. */
  readonly firstTurn?: (waiting: Waiting) => number
}

/** Sorts leases into rounds, in each of which every party has one turn. */
function inTurns(
  leases: readonly Waiting[],
  party: 'team' | 'owner',
  lastServed: LastServed,
  { lineUp, firstTurn }: Turns,
): Waiting[] {
  const rounds: { readonly waiting: Waiting; readonly servedAt: number }[][] = []
  const parties = Map.groupBy(leases, (waiting) => waiting[party])
  if (parties.size === 1) return lineUp(leases)
  for (const [name, own] of parties) {
    const servedAt = lastServed.get(name) ?? Number.NEGATIVE_INFINITY
    const first = (own[0] && firstTurn?.(own[0])) ?? 0
    for (const [index, waiting] of lineUp(own).entries()) {
      const turn = first + index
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
