/** Plans the Bound phase of a lease. The lease ends when it is deleted, expires, goes idle, is not collected or loses its instance. */

import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { needsRepair } from '../instance/holder.ts'
import { outageOf } from '../instance/leased.ts'
import { instanceCarries } from './candidates.ts'
import { needsFinalizer } from './diagnostics.ts'
import { collectDeadline, idleDeadline, idleTimeoutOf } from './idle.ts'
import type { LeaseCause } from './lease-status.ts'
import { expiryOf, leaseStatusOf, readinessStatus } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { restoredNote } from './restore.ts'
import { end, type LeaseStep } from './step.ts'
import { whyNotReady } from './trouble.ts'

export function planBound(observed: LeaseObserved, now: number): LeaseStep {
  const { lease } = observed
  if (lease.metadata.deletionTimestamp !== undefined) {
    return end(observed, 'Released', { reason: Reason.Released, message: 'the lease was deleted' }, now)
  }
  // The finalizer is checked on every reconcile, because an owner reference can be added at any time. It keeps garbage
  // collection from removing the lease before the lease has been ended properly.
  if (needsFinalizer(lease, observed.pool)) return { actions: [{ kind: 'AddFinalizer' }] }
  const repaired = repairedStatus(observed, now)
  if (repaired === undefined) return keepOrEnd(observed, now)
  const { clusterName } = repaired
  const isPairRestored = clusterName !== undefined && clusterName !== lease.status?.clusterName
  return { status: repaired, notes: isPairRestored ? [restoredNote(clusterName)] : [] }
}

function keepOrEnd(observed: LeaseObserved, now: number): LeaseStep {
  const { lease, connectTokenExists } = observed
  const expiry = expiryOf(observed)
  if (now >= expiry) return end(observed, 'Expired', { reason: Reason.Expired, message: expiredText(expiry) }, now)
  const collectBy = collectDeadline(observed)
  if (collectBy !== undefined && now >= collectBy) return end(observed, 'Released', whyUncollected(observed), now)
  const idleAt = idleDeadline(observed)
  if (idleAt !== undefined && now >= idleAt) {
    const message = `neither used nor kept alive by heartbeats for longer than ${idleTimeoutOf(lease)}`
    return end(observed, 'Released', { reason: Reason.IdleTimeout, message }, now)
  }
  // The member's status does not name this lease. Either the cache is stale, or the status was edited and is about to
  // be repaired, so retry instead of ending the lease.
  if (observed.bound.state === 'found' && needsRepair(observed.bound.instance, lease))
    return { wakeAt: [now + STALE_VIEW_RETRY_MS] }
  const lost = lossOf(observed)
  if (lost !== undefined) return end(observed, 'Released', { reason: Reason.InstanceVanished, message: lost }, now)
  return {
    actions: connectTokenExists ? [] : [{ kind: 'CreateConnectToken' }],
    ...readiness(observed, now),
    wakeAt: [expiry, idleAt, collectBy],
  }
}

/**
 * Updates the lease's Ready condition to show whether its cluster is up. The lease stays Bound while the cluster is
 * down, because the cluster may recover.
 */
function readiness({ lease, bound }: LeaseObserved, now: number): LeaseStep {
  const found = bound.state === 'found' ? outageOf(bound.instance) : undefined
  if (found === undefined) return whyNotReady(lease) ? { status: readinessStatus(lease, undefined, now) } : {}
  const outage = { ...found, message: `cluster ${lease.status?.clusterName} is not ready: ${found.message}` }
  const level = outage.reason === Reason.Restarting ? 'Info' : 'Warning'
  return { status: readinessStatus(lease, outage, now), notes: [{ ...outage, level }] }
}

const whyUncollected = ({ lease }: LeaseObserved): LeaseCause => ({
  reason: Reason.ClientSilent,
  message: lease.spec.awaited
    ? 'the client that waited for it did not collect its cluster within a minute'
    : 'its client stopped waiting, and nobody fetched its cluster within ten minutes',
})

const STALE_VIEW_RETRY_MS = 1_000

const expiredText = (expiry: number): string =>
  expiry === 0
    ? 'neither expiresAt nor boundAt can be read, so the lease ends now'
    : `expired at ${formatTimestamp(expiry)}`

/** Returns why the lease can no longer use its instance, or undefined if it still can. */
function lossOf({ lease, bound }: LeaseObserved): string | undefined {
  const name = lease.status?.clusterName ?? 'unknown'
  if (bound.state !== 'found') return `instance ${name} is gone`
  if (lease.status?.binding && !instanceCarries(lease, bound.instance))
    return `instance ${name} is bound to another lease`
  const { phase, conditions } = bound.instance.status ?? {}
  const ready = findCondition(conditions, ConditionType.Ready)
  if (ready?.reason === Reason.DataLost) return `cluster ${name} is lost: ${ready.message}`
  return phase === InstancePhase.Leased ? undefined : `instance ${name} is ${phase ?? 'in no phase'}`
}

/**
 * Returns the lease's status with a missing field restored, so that the lease does not end because of it, or undefined if nothing is
 * missing or nothing can be recovered. Writing the field back undoes a manual edit, and reveals an outdated CRD that prunes it.
 */
function repairedStatus(observed: LeaseObserved, now: number): LeaseStatus | undefined {
  const { lease, bound } = observed
  const status = leaseStatusOf(lease)
  const binding = bound.state === 'found' ? bound.instance.status?.binding : undefined
  if ((!status.binding || !status.clusterName) && binding?.lease.uid === lease.metadata.uid)
    return { ...status, binding, clusterName: binding.instance.name }
  if (parseTimestamp(status.expiresAt) === undefined && expiryOf(observed) > 0)
    return { ...status, expiresAt: formatTimestamp(expiryOf(observed)) }
  if (idleTimeoutOf(lease) !== undefined && !status.lastHeartbeat)
    return { ...status, lastHeartbeat: formatTimestamp(now) }
  return undefined
}
