/**
 * Orders a pool's Pending leases into its queue. Higher priority goes first. Within a priority, requesters take turns
 * with one lease each, starting with the requester that was served longest ago. Remaining ties go to the older lease.
 * At equal priority, a requester that asks for 500 members therefore delays another by at most one member per round.
 */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { ownerOf } from '../access/owner.ts'
import { phaseOf } from './lease-state.ts'

/** Whether the lease waits for a member and has not chosen one. */
export const isQueued = (lease: ClusterLease): boolean =>
  phaseOf(lease) === LeasePhase.Pending &&
  lease.status?.binding === undefined &&
  lease.metadata.deletionTimestamp === undefined

/** When each requester was last given a member, in epoch milliseconds. */
export type LastServed = Pick<ReadonlyMap<string, number>, 'get'>

interface Waiting {
  readonly lease: ClusterLease
  /** The lease's `creationTimestamp`, whose fixed format can be sorted as text. */
  readonly createdAt: string
  readonly requester: string
  /** The lease's index among the leases with the same requester and priority, oldest first. */
  readonly turn: number
}

export function queueOrder(pending: readonly ClusterLease[], lastServed: LastServed = new Map()): ClusterLease[] {
  const served = (waiting: Waiting): number => lastServed.get(waiting.requester) ?? Number.NEGATIVE_INFINITY
  const inTurn = (left: Waiting, right: Waiting): number =>
    right.lease.spec.priority - left.lease.spec.priority ||
    left.turn - right.turn ||
    compare(served(left), served(right)) ||
    byAge(left, right)
  return withTurns(pending.filter(isQueued))
    .sort(inTurn)
    .map(({ lease }) => lease)
}

function withTurns(leases: readonly ClusterLease[]): Waiting[] {
  const turns = new Map<string, number>()
  const oldestFirst = leases
    .map((lease) => ({ lease, createdAt: createdAt(lease), requester: ownerOf(lease) }))
    .sort(byAge)
  return oldestFirst.map((waiting) => {
    const key = `${waiting.lease.spec.priority}\n${waiting.requester}`
    const turn = turns.get(key) ?? 0
    turns.set(key, turn + 1)
    return { ...waiting, turn }
  })
}

type QueueEntry = Pick<Waiting, 'lease' | 'createdAt'>

/** Sorts leases oldest first. Timestamps have only whole seconds, so ties are broken by name to give every reconcile the same order. */
const byAge = (left: QueueEntry, right: QueueEntry): number =>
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
