/** Assigns free members to all queued leases in queue order, so that a lease that cannot be served does not block those behind it. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ownerOf, teamOf } from '../access/owner.ts'
import { accepts, type Candidate } from './candidates.ts'

interface Supply {
  /** Whether no candidate is left. */
  isEmpty(): boolean
  /** Takes the best member that the lease can use. Skipped members remain available to other leases. */
  takeFor(lease: ClusterLease): Candidate | undefined
}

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

/** Hands out `candidates`, which must be sorted best first. It reads them lazily, because a large pool has far more than its queue needs. */
function createSupply(candidates: Iterable<Candidate>): Supply {
  const source = candidates[Symbol.iterator]()
  /** The candidates that have been read from `source` but not taken yet. */
  const passedOver: Candidate[] = []
  const pull = (): Candidate | undefined => {
    const { done, value } = source.next()
    return done === true ? undefined : value
  }
  return {
    isEmpty() {
      if (passedOver.length > 0) return false
      const next = pull()
      if (next !== undefined) passedOver.push(next)
      return next === undefined
    },
    takeFor(lease) {
      const place = passedOver.findIndex((candidate) => accepts(lease, candidate))
      if (place >= 0) return passedOver.splice(place, 1)[0]
      for (let next = pull(); next !== undefined; next = pull()) {
        if (accepts(lease, next)) return next
        passedOver.push(next)
      }
      return undefined
    },
  }
}
