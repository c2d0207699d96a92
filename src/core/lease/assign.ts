/** Assigns free members to all queued leases in queue order, so that a lease that cannot be served does not block those behind it. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ownerOf, teamOf } from '../access/owner.ts'
import type { Candidate } from './candidates.ts'
import { createSupply } from './supply.ts'

/** Returns how many more members the requester or team of a lease may hold, or undefined if no limit applies to the lease. */
export type Allowance = (lease: ClusterLease) => number | undefined

export interface Limits {
  /** The room under the `maxConcurrentLeases` of each requester. */
  readonly allowance?: Allowance | undefined
  /** The room under the pool's `maxLeasedPerTeam`. */
  readonly teamRoom?: Allowance | undefined
}

/** Counts leases against an allowance that all leases with the same key share. */
export function createTally(keyOf: (lease: ClusterLease) => string, allowance: Allowance | undefined) {
  const counted = new Map<string, number>()
  return {
    fits(lease: ClusterLease): boolean {
      const room = allowance?.(lease)
      return room === undefined || (counted.get(keyOf(lease)) ?? 0) < room
    },
    count(lease: ClusterLease): void {
      if (allowance?.(lease) !== undefined) counted.set(keyOf(lease), (counted.get(keyOf(lease)) ?? 0) + 1)
    },
  }
}

/**
 * Returns the member assigned to each lease, keyed by lease UID. Leases are served in queue order, and each gets the
 * best candidate that it accepts. A lease is skipped if it accepts none, or is over its team's limit or its quota. No
 * member is assigned twice.
 */
export function assign(
  queue: readonly ClusterLease[],
  candidates: Iterable<Candidate>,
  { allowance, teamRoom }: Limits = {},
): Map<string, Candidate> {
  const supply = createSupply(candidates)
  const matched = new Map<string, Candidate>()
  const tallies = [createTally(teamOf, teamRoom), createTally(ownerOf, allowance)]
  for (const lease of queue) {
    if (supply.isEmpty()) break
    const candidate = tallies.every(({ fits }) => fits(lease)) ? supply.takeFor(lease) : undefined
    if (candidate === undefined) continue
    matched.set(lease.metadata.uid, candidate)
    for (const { count } of tallies) count(lease)
  }
  return matched
}
