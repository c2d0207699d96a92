/** Builds what the API reports about a pending lease: why it waits, the estimated wait and the time until its queue timeout. */

import { isUnobserved } from '../../api/resource.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { someOf } from '../../base/some-of.ts'
import { hasRight } from '../../core/access/lease-rights.ts'
import { teamOf } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import { type Estimate, estimateWait, type Outlook } from '../../core/lease/estimate.ts'
import { phaseOf } from '../../core/lease/lease-state.ts'
import { queueTimeoutAt } from '../../core/lease/queue-deadline.ts'
import type { LeaseServices } from './lease-services.ts'
import { type WaitingView, waitingOf } from './lease-view.ts'

export function waitingView(
  { deps, outlooks }: Pick<LeaseServices, 'deps' | 'outlooks'>,
  lease: ClusterLease,
): WaitingView {
  const waiting = waitingOf(lease)
  if (phaseOf(lease) !== 'Pending') return waiting
  const { poolRef } = lease.spec
  const pool = deps.caches.pools.get(deps.namespace, poolRef)
  const now = deps.clock.now()
  // A lease that is about to be bound gets no estimate, because the outlook forecasts only members that are not free
  // yet. That applies to a new lease whose pool has a Ready member. It also applies once a member is chosen, as for a
  // fork whose cluster is being copied.
  const isAboutToBind = isUnobserved(lease) ? (pool?.status?.ready ?? 0) > 0 : lease.status?.binding !== undefined
  const estimate = isAboutToBind ? undefined : estimateFor(outlooks.of(poolRef), lease, now)
  const timeoutAt = queueTimeoutAt({ lease, pool })
  return omitUndefined({
    ...waiting,
    estimate_seconds: estimate?.seconds,
    estimate_basis: estimate?.basis,
    queue_timeout_seconds: timeoutAt === undefined ? undefined : Math.max(0, Math.ceil((timeoutAt - now) / 1000)),
  })
}

/** Returns the view for the answer about one lease. If its team's limit holds it, that names the leases in its way which the caller may see. */
export function waitingViewFor(services: LeaseServices, lease: ClusterLease, principal: Principal): WaitingView {
  const view = waitingView(services, lease)
  if (view.reason !== Reason.TeamLimit || phaseOf(lease) !== 'Pending') return view
  const holders = services.store
    .ofPool(lease.spec.poolRef)
    .filter(
      (other) => phaseOf(other) === 'Bound' && teamOf(other) === teamOf(lease) && hasRight(principal, 'state', other),
    )
  if (holders.length === 0) return view
  const names = holders.map(({ metadata, spec }) => `${metadata.name} (${spec.requester.identity})`)
  return {
    ...view,
    message: `${view.message}; it waits for ${someOf(names)}`,
    waits_for: holders.map(({ metadata }) => metadata.name),
  }
}

/**
 * Estimates a pending lease's wait. There is no estimate if the pool is about to create a member for the lease, because
 * the outlook would wrongly assume that it waits for another lease to end. Nor is there one for a lease that the next free
 * member would not go to.
 */
function estimateFor(outlook: Outlook, lease: ClusterLease, now: number): Estimate | undefined {
  const { reason } = waitingOf(lease)
  const isMemberDue = reason === Reason.Warming && outlook.basis.coming === 0
  return isMemberDue || reason === Reason.TeamLimit || reason === Reason.ClientSilent
    ? undefined
    : estimateWait(outlook, lease.status?.queuePosition || 1, now)
}
