/** What a pending lease reports: reason, estimate and queue timeout. */

import { isUnobserved } from '../../api/resource.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type Estimate, estimateWait, type Outlook } from '../../core/lease/estimate.ts'
import { phaseOf } from '../../core/lease/lease-state.ts'
import { queueTimeoutAt } from '../../core/lease/pending.ts'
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
  // The outlook knows only the members that are not free, and a new lease is about to get one that is. A fork has its own while it is copied.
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

/** A lease for which the pool is about to create a member does not wait for another lease to end. */
function estimateFor(outlook: Outlook, lease: ClusterLease, now: number): Estimate | undefined {
  const isMemberDue = waitingOf(lease).reason === Reason.Warming && outlook.basis.coming === 0
  return isMemberDue ? undefined : estimateWait(outlook, lease.status?.queuePosition || 1, now)
}
