/**
 * `planLease`: what one pass over a ClusterLease does.
 * Pending: ended early (deleted, pool going, cleanup impossible, queue timeout) · bound (two-sided, fenced) · explained.
 * Bound: kept until it expires, goes without use, is deleted, or loses its instance.
 * Released or Expired: token gone, instance let go, then the object goes.
 *
 * A binding is three writes: the reservation on the instance (compare-and-swap), the token, and Bound on the lease. A verified
 * cleanup records its intent on the lease first.
 * Whatever a crash leaves between them is finished or given up here from what is observed.
 */

import type { LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { acknowledged } from '../observed-generation.ts'
import type { Plan } from '../plan.ts'
import { requeueAt } from '../requeue.ts'
import type { LeaseAction } from './action.ts'
import { planBound } from './bound.ts'
import { leaseStatusOf, waitingStatus } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { planPending } from './pending.ts'
import { isQueued } from './queue.ts'
import { restoreBinding } from './restore.ts'
import type { LeaseStep } from './step.ts'
import { planTerminal } from './terminal.ts'

/** `now` is epoch milliseconds. */
export function planLease(observed: LeaseObserved, now: number): Plan<LeaseAction, LeaseStatus> {
  const step = stepOf(observed, now)
  const requeueAfterMs = requeueAt(now, step.wakeAt ?? [])
  return omitUndefined({
    actions: step.actions ?? [],
    notes: step.notes ?? [],
    status: acknowledged(observed.lease, step.status ?? leaseStatusOf(observed.lease)),
    requeueAfterMs,
  })
}

function stepOf(observed: LeaseObserved, now: number): LeaseStep {
  const { phase } = leaseStatusOf(observed.lease)
  if (observed.crdProblem !== undefined) return paused(observed, observed.crdProblem, now)
  if (phase === LeasePhase.Pending) return restoreBinding(observed, now) ?? planPending(observed, now)
  return phase === LeasePhase.Bound ? planBound(observed, now) : planTerminal(observed, now)
}

/** No lease is bound or ended, and a queued lease reports why. The proxy enforces expiry on its own. */
function paused({ lease }: LeaseObserved, message: string, now: number): LeaseStep {
  if (!isQueued(lease)) return {}
  return { status: waitingStatus(lease, leaseStatusOf(lease).queuePosition, { reason: Reason.Paused, message }, now) }
}
