/**
 * Plans the Recycling phase. The backend's destroy is called until it *observes* that nothing is left. Then the object is deleted, and its
 * finalizer is removed last. IMPORTANT: a member with a live lease is not touched, however it entered Recycling. The lease planner ends
 * that lease, and the teardown continues in the next pass.
 */

import { parseTimestamp } from '../../api/timestamp.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { heldBy } from './holder.ts'
import { withNotice } from './instance-status.ts'
import { leaseHolds } from './lease-holds.ts'
import type { DestroyEvidence, InstanceObserved } from './observed.ts'
import { note, poll, removeObject, type Step } from './step.ts'
import { bindingToProve, planVerifiedTeardown } from './verified-teardown.ts'

/** Polling interval for a destroy in progress; the backend usually notifies sooner. */
const DESTROY_POLL_MS = 1_000
/** The delay before a failed `Backend.destroy` call is retried. */
const DESTROY_RETRY_MS = 5_000
/** How long a teardown may take before the remaining resources are shown in the Notice condition of the instance and its pool. */
const SLOW_DESTROY_MS = 60_000

export function planTeardown(observed: InstanceObserved, now: number): Step {
  const { instance, lease, evidence } = observed
  if (lease.state === 'found' && (leaseHolds(instance, lease.lease) || heldBy(lease.lease) === instance.metadata.uid)) {
    const message = `not destroying yet: lease ${lease.lease.metadata.name} still holds the instance`
    return { notes: [note({ reason: Reason.WaitingForLease, message }, 'Warning')] }
  }
  const binding = bindingToProve(observed)
  if (binding !== undefined) return planVerifiedTeardown(observed, binding, now)
  const { destroy } = evidence
  if (destroy === undefined) return { actions: [{ kind: 'DestroyMember' }] }
  return destroy.gone ? removeObject(observed) : retryDestroy(observed, destroy, now)
}

function retryDestroy({ instance }: InstanceObserved, destroy: DestroyEvidence, now: number): Step {
  const failed = destroy.error !== undefined
  const due = destroy.at + (failed ? DESTROY_RETRY_MS : DESTROY_POLL_MS)
  const cause = failed
    ? { reason: Reason.DestroyFailed, message: `destroy failed and will be retried: ${destroy.error}` }
    : pendingCause(instance, destroy)
  const isSlow = now - (parseTimestamp(instance.status?.stateSince) ?? now) > SLOW_DESTROY_MS
  return {
    status: withNotice(instance, cause.reason !== Reason.DestroyPending || isSlow ? cause : undefined, now),
    ...poll({ kind: 'DestroyMember' }, due, DESTROY_POLL_MS, now),
    notes: [note(cause, failed ? 'Warning' : 'Debug')],
  }
}

/**
 * Returns the cause to report while a teardown is unfinished. An unused member on a lost host node is `Stranded` and
 * stops counting towards the pool's limit. A member that was leased keeps counting, because its tenant's workloads may
 * still run on that node.
 */
function pendingCause({ status }: InstanceObserved['instance'], { remaining, lostNode }: DestroyEvidence) {
  const message = `waiting for the deletion of ${remaining.join(', ')}`
  if (lostNode === undefined) return { reason: Reason.DestroyPending, message }
  return {
    reason: status?.binding || status?.leaseRef ? Reason.DestroyPending : Reason.Stranded,
    message: `${message}. Bring host node ${lostNode} back, or delete the Node if its machine is gone`,
  }
}
