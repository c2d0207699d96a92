/**
 * Plans one reconcile of a ClusterInstance. The first case that matches applies:
 * - This operator cannot manage the member, or the CRD is outdated: the status is not written.
 * - The member is Recycling: it is torn down.
 * - A lease is bound to the member, but the member's status does not name it: the status is repaired.
 * - The member is in use: it is kept running.
 * - The member is Quarantined: its cleanup is retried, or it waits to be released.
 * - The member was deleted, has lost its pool or was used before: it goes to Recycling.
 * - The member has no finalizer: the finalizer is added.
 * - The member is Snapshot, Creating or Ready: that phase's planner runs.
 * - The member is Failed or Unhealthy: it waits for its pool to recycle it.
 */

import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { requestsOf } from '../cleanup/quarantine.ts'
import { acknowledged } from '../observed-generation.ts'
import type { Plan } from '../plan.ts'
import { requeueAt } from '../requeue.ts'
import type { InstanceAction } from './action.ts'
import { planCreating } from './creating.ts'
import { heldBy, needsRepair, takenBy, wasUsed } from './holder.ts'
import { type Cause, leasedStatus, statusOf } from './instance-status.ts'
import { planLeased } from './leased.ts'
import type { InstanceObserved } from './observed.ts'
import { planReady } from './ready.ts'
import { planSaved } from './snapshot.ts'
import { isInUse, keepRunning, note, type Step, toRecycling } from './step.ts'
import { planTeardown } from './teardown.ts'
import { whyUnmanaged } from './unmanaged.ts'
import { bindingToProve } from './verified-teardown.ts'

/** How long an instance without a pool stays Failed before it is destroyed. A pool recycles its failed members at once. */
const STANDALONE_FAILED_MS = 300_000

/** Returns the actions and the new status for one reconcile of an instance. `now` is in epoch milliseconds. */
export function planInstance(observed: InstanceObserved, now: number): Plan<InstanceAction, InstanceStatus> {
  const step = handsOff(observed, now) ?? stepOf(observed, now)
  const requeueAfterMs = requeueAt(now, step.wakeAt ?? [])
  return omitUndefined({
    actions: step.actions ?? [],
    notes: step.notes ?? [],
    status: acknowledged(observed.instance, step.status ?? statusOf(observed.instance)),
    requeueAfterMs,
  })
}

/**
 * Returns a step that writes no status if this operator cannot manage the member or the CRD is outdated. Under an
 * outdated CRD, a write would erase stored fields that the CRD lacks.
 */
function handsOff(observed: InstanceObserved, now: number): Step | undefined {
  const unmanaged = whyUnmanaged(observed.instance, observed.backends)
  if (unmanaged !== undefined)
    return { notes: [note({ reason: Reason.UnmanagedMember, message: unmanaged }, 'Warning')] }
  if (observed.crdProblem === undefined) return undefined
  return isInUse(observed) ? keepRunning(observed, now) : {}
}

function stepOf(observed: InstanceObserved, now: number): Step {
  const { instance } = observed
  const { phase } = statusOf(instance)
  if (phase === InstancePhase.Recycling) return planTeardown(observed, now)
  const repaired = repairFromLease(observed, now)
  if (repaired !== undefined) return repaired
  if (isInUse(observed)) return planLeased(observed, now)
  if (phase === InstancePhase.Quarantined) return quarantined(observed, now)
  const end = endOfService(observed)
  if (end !== undefined) return toRecycling(observed, end, now)
  if (!instance.metadata.finalizers?.includes(Finalizer.instanceCleanup)) return { actions: [{ kind: 'AddFinalizer' }] }
  return inService(observed, now)
}

function inService(observed: InstanceObserved, now: number): Step {
  const { phase, golden } = statusOf(observed.instance)
  if (phase === InstancePhase.Snapshot || golden?.savedAt !== undefined) return planSaved(observed, now)
  if (phase === InstancePhase.Creating) return planCreating(observed, now)
  if (phase !== InstancePhase.Ready) return failed(observed, now)
  return golden === undefined ? planReady(observed, now) : planSaved(observed, now)
}

/** Returns why an unused member must be recycled, or undefined if it may stay. */
function endOfService(observed: InstanceObserved): Cause | undefined {
  const { instance, pool } = observed
  if (instance.metadata.deletionTimestamp !== undefined) {
    return { reason: Reason.Recycling, message: 'the instance was deleted: recycling' }
  }
  if (pool.state === 'absent') return { reason: Reason.PoolNotFound, message: 'its pool is gone: recycling' }
  if (!wasUsed(instance) && !hadLease(observed)) return undefined
  const message = `it had been leased or recycled before its phase was changed to ${statusOf(instance).phase}: recycling`
  return { reason: Reason.StatusChanged, message }
}

const hadLease = ({ instance, lease }: InstanceObserved): boolean =>
  lease.state === 'found' && takenBy(lease.lease) === instance.metadata.uid

/**
 * Restores the member's status from its Bound lease if the two disagree. An edit of the member's status must not end
 * the lease, because its holder is still using the cluster.
 */
function repairFromLease({ instance, lease }: InstanceObserved, now: number): Step | undefined {
  if (lease.state !== 'found' || heldBy(lease.lease) !== instance.metadata.uid) return undefined
  const { binding } = lease.lease.status ?? {}
  if (binding === undefined || !needsRepair(instance, lease.lease)) return undefined
  const message = `its status did not name lease ${binding.lease.name}; restored from the lease`
  const repaired = note({ reason: Reason.StatusChanged, message }, 'Warning')
  // Use the time of the binding, not of the repair, which a scaling pool would take for new demand.
  const stateSince = lease.lease.status?.boundAt || formatTimestamp(now)
  return { status: { ...leasedStatus(instance, binding, now), stateSince }, notes: [repaired] }
}

/**
 * Plans the Quarantined phase. A failed verified cleanup is retried. A member that was quarantined by hand stays as it
 * is until somebody releases it.
 */
function quarantined(observed: InstanceObserved, now: number): Step {
  if (bindingToProve(observed) !== undefined) return planTeardown(observed, now)
  const { status } = observed.instance
  const { release } = requestsOf(observed.instance)
  if (release) {
    const message = `quarantine given up: ${release}; recycling without proof`
    return toRecycling(observed, { reason: Reason.QuarantineReleased, message }, now)
  }
  const reason = status?.quarantine?.reason ?? 'the cleanup could not be proven'
  return { notes: [note({ reason: Reason.Quarantined, message: `quarantined: ${reason}` }, 'Warning')] }
}

function failed(observed: InstanceObserved, now: number): Step {
  const { instance } = observed
  if (instance.spec.poolRef !== undefined) return {}
  const due = (parseTimestamp(instance.status?.stateSince) ?? 0) + STANDALONE_FAILED_MS
  if (now < due) return { wakeAt: [due] }
  return toRecycling(observed, { reason: Reason.UnhealthyMember, message: 'failed for 5 minutes: recycling' }, now)
}
