/**
 * Plans the cleanup of an ended lease: it revokes the token, waits for the instance to start recycling, and then
 * deletes the lease. A lease that the operator ended is kept for a while, so that its requester can see why.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Annotation, Finalizer } from '../../api/v1alpha1/labels.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { isAcknowledged } from '../cleanup/receipt.ts'
import { withFindings } from '../findings.ts'
import { needsRepair, takenBy } from '../instance/holder.ts'
import type { LeaseAction } from './action.ts'
import { instanceCarries } from './candidates.ts'
import { capturedStatus, diagnosticsDue } from './diagnostics.ts'
import { leaseStatusOf } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { type LeaseStep, leaseNote } from './step.ts'
import { endedByOperator, whyEnded } from './trouble.ts'
import { awaitReceipt } from './verified.ts'

/** How long a lease that the operator ended is kept, so that its requester can read why it ended. */
const ENDED_RETENTION_MS = 300_000
/**
 * How long a lease is kept after its cluster was lost or the lease was revoked. This is longer because the job is still
 * running, and may not notice until it next uses the cluster.
 */
const LOST_RETENTION_MS = 3_600_000

export function planTerminal(observed: LeaseObserved, now: number): LeaseStep {
  const { bound } = observed
  const connectTokenExists = observed.connectTokenExists && !tokenIsGarbageCollected(observed, now)
  const revoke: LeaseAction[] = connectTokenExists ? [{ kind: 'DeleteConnectToken' }] : []
  if (bound.state === 'found' && isHeld(observed, bound.instance)) {
    const step = diagnosticsStep(observed, now)
    return { ...step, actions: [...revoke, ...(step.actions ?? [])] }
  }
  const step =
    awaitReceipt(observed, now) ?? (isReceiptUnread(observed) ? keepForReceipt(observed) : removeObject(observed, now))
  return { ...step, ...deletionNotice(observed, step, now), actions: [...revoke, ...(step.actions ?? [])] }
}

/** Explains in the lease's status and in an Event why its deletion is delayed, because `kubectl delete` hangs until the lease is gone. */
function deletionNotice({ lease }: LeaseObserved, { status, notes: [kept] = [] }: LeaseStep, now: number): LeaseStep {
  if (lease.metadata.deletionTimestamp === undefined || status !== undefined || kept === undefined) return {}
  const cause = { reason: kept.reason, message: `deletion waits: ${kept.message}` }
  const before = leaseStatusOf(lease)
  const context = { generation: lease.metadata.generation, now }
  const conditions = withFindings(before.conditions, [[ConditionType.Notice, { status: 'True', ...cause }]], context)
  const message = [whyEnded(lease)?.message, cause.message].filter(Boolean).join('; ')
  const level = kept.reason === Reason.ReceiptUnacknowledged ? 'Warning' : 'Info'
  return { status: { ...before, message, conditions }, notes: [{ ...cause, level }] }
}

/**
 * Starts or awaits the capture of diagnostics, and records its outcome. At this point the lease's access is revoked,
 * and the member is still as its user left it.
 */
function diagnosticsStep({ lease, pool, diagnostics = { state: 'none' } }: LeaseObserved, now: number): LeaseStep {
  const deadline = diagnosticsDue(lease, pool, now)
  if (deadline === undefined) return {}
  if (diagnostics.state === 'none') return { actions: [{ kind: 'CaptureDiagnostics' }], wakeAt: [deadline] }
  if (diagnostics.state === 'running') return { wakeAt: [deadline] }
  const status = capturedStatus(lease, leaseStatusOf(lease), diagnostics, now)
  const condition = findCondition(status.conditions, ConditionType.DiagnosticsCaptured)
  const cause = { reason: Reason.DiagnosticsStored, message: condition?.message ?? '' }
  if (diagnostics.state === 'stored') return { status, notes: [leaseNote(cause)] }
  return { status, notes: [leaseNote({ ...cause, reason: Reason.DiagnosticsFailed }, 'Warning')] }
}

function removeObject(observed: LeaseObserved, now: number): LeaseStep {
  const { uid, resourceVersion = '', deletionTimestamp, finalizers } = observed.lease.metadata
  if (deletionTimestamp !== undefined) {
    return finalizers?.includes(Finalizer.leaseCleanup) ? { actions: [{ kind: 'RemoveFinalizer' }] } : {}
  }
  const keepUntil = retainedUntil(observed)
  return now < keepUntil ? { wakeAt: [keepUntil] } : { actions: [{ kind: 'DeleteLease', uid, resourceVersion }] }
}

function keepForReceipt({ lease }: LeaseObserved): LeaseStep {
  const message = `the teardown receipt is kept until it is acknowledged: run \`kobe receipt ${lease.metadata.name} --ack\`, or set annotation ${Annotation.teardownReceiptAcknowledged}`
  return { notes: [leaseNote({ reason: Reason.ReceiptUnacknowledged, message }, 'Debug')] }
}

/**
 * Reports whether the ended lease must be kept because its instance has not started recycling. If the instance's status
 * was edited, the lease is the only record that the instance was used.
 */
const isHeld = ({ lease }: LeaseObserved, instance: ClusterInstance): boolean =>
  (instanceCarries(lease, instance) && instance.status?.phase === InstancePhase.Leased) ||
  (takenBy(lease) === instance.metadata.uid && needsRepair(instance, lease))

const isReceiptUnread = ({ lease }: LeaseObserved): boolean =>
  lease.status?.teardownReceipt !== undefined && !isAcknowledged(lease)

/** Returns until when an ended lease stays readable, in epoch milliseconds, or 0 if it is deleted at once. */
export function retainedUntil({ lease }: LeaseObserved): number {
  if (!endedByOperator(lease)) return 0
  const reason = whyEnded(lease)?.reason
  const isLost = reason === Reason.InstanceVanished || reason === Reason.Revoked
  return (parseTimestamp(lease.status?.endedAt) ?? 0) + (isLost ? LOST_RETENTION_MS : ENDED_RETENTION_MS)
}

/**
 * Reports whether deleting the token Secret can be left to garbage collection. That is so if the lease itself is about
 * to be deleted, and the proxy refuses the token in the meantime. A lease that is kept longer, as for a verified
 * cleanup or diagnostics, needs its token deleted explicitly.
 */
function tokenIsGarbageCollected(observed: LeaseObserved, now: number): boolean {
  const { lease, pool } = observed
  const isPlain = lease.spec.cleanupMode === 'Standard' && lease.metadata.deletionTimestamp === undefined
  return isPlain && retainedUntil(observed) === 0 && diagnosticsDue(lease, pool, now) === undefined
}
