/**
 * Orders a pool's Pending leases into its queue. Higher priority goes first. Within a priority, teams take turns with one
 * lease each, starting with the team that was served longest ago. A team's identities share its turns in the same way.
 * Remaining ties go to the older lease. At equal priority, a team that asks for 500 members therefore delays another by
 * at most one member per round, however many identities it has.
 */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { ownerOf, teamOf } from '../access/owner.ts'
import { phaseOf } from './lease-state.ts'

/** Whether the lease waits for a member and has not chosen one. */
export const isQueued = (lease: ClusterLease): boolean =>
  phaseOf(lease) === LeasePhase.Pending &&
  lease.status?.binding === undefined &&
  lease.metadata.deletionTimestamp === undefined

/** When each requester (`ownerOf`) and each team (`teamOf`) was last given a member, in epoch milliseconds. */
export type LastServed = Pick<ReadonlyMap<string, number>, 'get'>

interface Waiting {
  readonly lease: ClusterLease
  /** The lease's `creationTimestamp`, whose fixed format can be sorted as text. */
  readonly createdAt: string
}

export function queueOrder(pending: readonly ClusterLease[], lastServed: LastServed = new Map()): ClusterLease[] {
  const oldestFirst = pending
    .filter(isQueued)
    .map((lease) => ({ lease, createdAt: createdAt(lease) }))
    .sort(byAge)
  const teams = Map.groupBy(oldestFirst, ({ lease }) => teamOf(lease))
  const withinTeams = [...teams.values()].flatMap((team) => inTurns(team, ownerOf, lastServed))
  return inTurns(withinTeams, teamOf, lastServed).map(({ lease }) => lease)
}

/** Sorts leases by priority, and then so that the parties of `partyOf` take turns. Each party's leases keep their order. */
function inTurns(
  leases: readonly Waiting[],
  partyOf: (lease: ClusterLease) => string,
  lastServed: LastServed,
): Waiting[] {
  const turns = new Map<string, number>()
  return leases
    .map(({ lease, createdAt }) => {
      const party = partyOf(lease)
      const key = `${lease.spec.priority}\n${party}`
      const turn = turns.get(key) ?? 0
      turns.set(key, turn + 1)
      return { lease, createdAt, turn, servedAt: lastServed.get(party) ?? Number.NEGATIVE_INFINITY }
    })
    .sort(
      (left, right) =>
        right.lease.spec.priority - left.lease.spec.priority ||
        left.turn - right.turn ||
        compare(left.servedAt, right.servedAt) ||
        byAge(left, right),
    )
}

/** Sorts leases oldest first. Timestamps have only whole seconds, so ties are broken by name to give every reconcile the same order. */
const byAge = (left: Waiting, right: Waiting): number =>
  compare(left.createdAt, right.createdAt) || compare(left.lease.metadata.name, right.lease.metadata.name)

const compare = <T extends number | string>(left: T, right: T): number => (left === right ? 0 : left < right ? -1 : 1)

const createdAt = ({ metadata }: ClusterLease): string => metadata.creationTimestamp ?? ''

/**
 * Returns the position to write to `status.queuePosition`. It is exact for the first three leases. Further back it changes only when it has
 * halved or become worse, so a queue of n leases costs n log n writes instead of n squared. It is never understated.
 */
export function positionToRecord(recorded: number, actual: number): number {
  const stillGood = actual > 3 && recorded >= actual && recorded < 2 * actual
  return stillGood ? recorded : actual
}
