/** Assigns free members to the whole queue in order, which avoids head-of-line blocking. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ownerOf } from '../access/owner.ts'
import type { Candidate } from './candidates.ts'
import { createSupply } from './supply.ts'

/** Returns how many more members the requester of a lease may hold, or undefined if there is no limit. */
export type Allowance = (lease: ClusterLease) => number | undefined

/**
 * Matches the queue with the candidates, best first. A lease without a usable candidate or over its quota is skipped. No
 * member is assigned twice.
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
