/**
 * Plans one reconcile of a ClusterLease, according to its phase:
 * - A Pending lease is bound to a member, or reports why it waits. It ends early if it or its pool is deleted, if its
 *   verified cleanup or fork is impossible, or if it times out in the queue.
 * - A Bound lease is kept until it expires, goes idle, is deleted or loses its instance.
 * - A Released or Expired lease loses its token. It is kept at least until its instance has started recycling, and is
 *   then deleted.
 *
 * A binding takes three writes: the reservation on the instance (compare-and-swap), the token Secret, and phase Bound
 * on the lease. In a pool with a limit for each team, the lease first takes a place (`team-limit.ts`). A lease with a verified cleanup first records the intended binding in its own status. If the operator
 * crashes between these writes, the next plan finishes or abandons the binding.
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
import { leavePlaces } from './team-limit.ts'
import { planTerminal } from './terminal.ts'

/** Returns the actions and the new status for one reconcile of a lease. `now` is in epoch milliseconds. */
export function planLease(observed: LeaseObserved, now: number): Plan<LeaseAction, LeaseStatus> {
  const step = stepOf(observed, now)
  const requeueAfterMs = requeueAt(now, step.wakeAt ?? [])
  return omitUndefined({
    actions: [...leavePlaces(observed), ...(step.actions ?? [])],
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

/**
 * Plans a lease while a CRD is outdated. No lease is bound or ended then, and a queued lease reports the cause. The
 * `/connect` proxy still enforces expiry.
 */
function paused({ lease }: LeaseObserved, message: string, now: number): LeaseStep {
  if (!isQueued(lease)) return {}
  return { status: waitingStatus(lease, leaseStatusOf(lease).queuePosition, { reason: Reason.Paused, message }, now) }
}
