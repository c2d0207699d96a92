/**
 * Observes a lease without the controller's in-memory state, so that any replica can serve `explain` and `plan`. The
 * fairness order is derived from existing leases; running diagnostics captures are unknown.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import { ownerOf } from '../../core/access/owner.ts'
import type { LeaseObserved } from '../../core/lease/observed.ts'
import { BY_POOL, type ControllerDeps } from '../deps.ts'
import { createHolders } from './holders.ts'
import { observeLease } from './observe.ts'
import { createPoolQueues } from './pool-queues.ts'

/** Undefined: the caches do not have the lease. Costs a look at every lease. */
export async function inspectLease(
  deps: ControllerDeps,
  ref: { readonly namespace: string; readonly name: string },
): Promise<LeaseObserved | undefined> {
  const lease = deps.caches.leases.get(ref.namespace, ref.name)
  if (lease === undefined) return undefined
  const holders = createHolders(deps)
  const lastServed = lastServedIn(deps, lease.spec.poolRef)
  // Subscribing replays the cached leases; unsubscribe right away.
  holders.follow()()
  return await observeLease(deps, { holders, lastServed, queues: createPoolQueues(deps, { lastServed, holders }) }, ref)
}

function lastServedIn({ caches }: ControllerDeps, pool: string): ReadonlyMap<string, number> {
  const served = new Map<string, number>()
  for (const lease of caches.leases.byIndex(BY_POOL, pool)) {
    const at = parseTimestamp(lease.status?.boundAt)
    const key = ownerOf(lease)
    if (at !== undefined) served.set(key, Math.max(at, served.get(key) ?? 0))
  }
  return served
}
