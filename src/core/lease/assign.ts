/** Assigns free members to all queued leases in queue order, so that a lease that cannot be served does not block those behind it. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ownerOf } from '../access/owner.ts'
import type { Candidate } from './candidates.ts'
import { createSupply } from './supply.ts'

/** Returns how many more members the requester of a lease may hold, or undefined if there is no limit. */
export type Allowance = (lease: ClusterLease) => number | undefined

/**
 * Returns the member assigned to each lease, keyed by lease UID. Leases are served in queue order, and each gets the
 * best candidate that it accepts. A lease is skipped if it accepts none or is over its quota. No member is assigned
 * twice.
 */
export function assign(
  queue: readonly ClusterLease[],
  candidates: Iterable<Candidate>,
  allowance: Allowance = () => undefined,
): Map<string, Candidate> {
  const supply = createSupply(candidates)
  const matched = new Map<string, Candidate>()
  const given = new Map<string, number>()
  for (const lease of queue) {
    if (supply.isEmpty()) break
    const requester = ownerOf(lease)
    const before = given.get(requester) ?? 0
    const mayHave = before < (allowance(lease) ?? Number.POSITIVE_INFINITY)
    const candidate = mayHave ? supply.takeFor(lease) : undefined
    if (candidate === undefined) continue
    matched.set(lease.metadata.uid, candidate)
    given.set(requester, before + 1)
  }
  return matched
}
