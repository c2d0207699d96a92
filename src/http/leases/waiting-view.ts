/** What a pending lease reports: reason, estimate and queue timeout. */

import { isUnobserved } from '../../api/resource.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { estimateWait } from '../../core/lease/estimate.ts'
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
  const estimate = isAboutToBind ? undefined : estimateWait(outlooks.of(poolRef), lease.status?.queuePosition || 1, now)
  const timeoutAt = queueTimeoutAt({ lease, pool })
  return omitUndefined({
    ...waiting,
    estimate_seconds: estimate?.seconds,
    estimate_basis: estimate?.basis,
    queue_timeout_seconds: timeoutAt === undefined ? undefined : Math.max(0, Math.ceil((timeoutAt - now) / 1000)),
  })
}
