/**
 * Observes a lease without the controller's in-memory state, so that any replica can serve `explain` and `plan`. The
 * time at which each requester was last served is derived from existing leases. Running diagnostics captures are
 * unknown.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import { ownerOf, teamOf } from '../../core/access/owner.ts'
import type { LeaseObserved } from '../../core/lease/observed.ts'
import { BY_POOL, type ControllerDeps } from '../deps.ts'
import { Binder } from './binder.ts'
import { observeLease } from './observe.ts'

/** Returns the planner's input for a lease, or undefined if the lease is not in the cache. It scans the pool's leases and instances. */
export async function inspectLease(
  deps: ControllerDeps,
  ref: { readonly namespace: string; readonly name: string },
): Promise<LeaseObserved | undefined> {
  const lease = deps.caches.leases.get(ref.namespace, ref.name)
  if (lease === undefined) return undefined
  const binder = new Binder(deps)
  for (const other of deps.caches.leases.byIndex(BY_POOL, lease.spec.poolRef)) {
    const at = parseTimestamp(other.status?.boundAt)
    if (at === undefined) continue
    for (const party of [ownerOf(other), teamOf(other)])
      binder.lastServed.set(party, Math.max(at, binder.lastServed.get(party) ?? 0))
  }
  return await observeLease(deps, { binder }, lease)
}
