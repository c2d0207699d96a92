/**
 * Observes a lease without the controller's in-memory state, so that any replica can serve `explain` and `plan`. The
 * time at which each requester was last served is derived from existing leases. Running diagnostics captures are
 * unknown.
 */
import type { LeaseObserved } from '../../core/lease/observed.ts'
import type { ControllerDeps } from '../deps.ts'
import { Binder } from './binder.ts'
import { observeLease } from './observe.ts'

/** Returns the planner's input for a lease, or undefined if the lease is not in the cache. It scans all leases, and the pool's instances. */
export async function inspectLease(
  deps: ControllerDeps,
  ref: { readonly namespace: string; readonly name: string },
): Promise<LeaseObserved | undefined> {
  const lease = deps.caches.leases.get(ref.namespace, ref.name)
  if (lease === undefined) return undefined
  const binder = new Binder(deps)
  binder.resumeTurns()
  return await observeLease(deps, { binder }, lease)
}
