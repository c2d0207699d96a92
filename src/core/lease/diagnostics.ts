/**
 * Diagnostics are captured after a lease has ended and before its member is recycled. The lease planner starts the capture
 * and the instance planner waits for it, both up to a deadline.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition, setCondition } from '../../api/v1alpha1/conditions.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { wantsProof } from '../cleanup/eligibility.ts'

/** The longest time for which diagnostics can delay recycling the member of an ended lease. */
export const DIAGNOSTICS_WAIT_MS = 60_000

/** The state of a lease's diagnostics capture in this operator process. */
export type CaptureState =
  /** The capture has not started. */
  | { readonly state: 'none' }
  | { readonly state: 'running' }
  /** `complete` is false if a limit truncated the bundle. */
  | { readonly state: 'stored'; readonly complete: boolean }
  /** No diagnostics were stored, and the capture is not retried. */
  | { readonly state: 'failed'; readonly message: string }

/**
 * Reports whether diagnostics are to be captured for the lease. The lease's setting overrides the pool's. A lease with
 * a verified cleanup gets none, so that no copy of its data remains.
 */
export const wantsDiagnostics = (lease: ClusterLease, pool: ClusterPool | undefined): boolean =>
  !wantsProof(lease) && (lease.spec.diagnostics ?? pool?.spec.diagnostics?.enabled ?? false)

/** Returns until when an ended lease's member must be kept for diagnostics, in epoch milliseconds, or undefined if it need not be. */
export function diagnosticsDue(lease: ClusterLease, pool: ClusterPool | undefined, now: number): number | undefined {
  const { status } = lease
  if (status?.binding === undefined || !wantsDiagnostics(lease, pool)) return undefined
  if (findCondition(status.conditions, ConditionType.DiagnosticsCaptured) !== undefined) return undefined
  const ended = endOf(lease)
  const deadline = ended === undefined ? undefined : ended + DIAGNOSTICS_WAIT_MS
  return deadline !== undefined && now < deadline ? deadline : undefined
}

/**
 * Returns when the lease ended, in epoch milliseconds. A lease that is being deleted counts as ended from its
 * `deletionTimestamp`, because the lease planner ends it as soon as it sees the deletion.
 */
function endOf({ metadata, status }: ClusterLease): number | undefined {
  const over = status?.phase === LeasePhase.Released || status?.phase === LeasePhase.Expired
  return parseTimestamp(over ? status.endedAt : metadata.deletionTimestamp)
}

/** Returns the lease's status with the outcome of the diagnostics capture recorded in it. */
export function capturedStatus(
  lease: ClusterLease,
  status: LeaseStatus,
  seen: Extract<CaptureState, { state: 'stored' | 'failed' }>,
  now: number,
): LeaseStatus {
  const stored = seen.state === 'stored'
  const condition = {
    type: ConditionType.DiagnosticsCaptured,
    status: stored ? ('True' as const) : ('False' as const),
    reason: stored ? Reason.DiagnosticsStored : Reason.DiagnosticsFailed,
    message: stored ? storedText(seen.complete) : seen.message,
  }
  const url = stored ? { diagnosticsUrl: diagnosticsPath(lease.metadata.name) } : {}
  return { ...status, ...url, conditions: setCondition(status.conditions, condition, now) }
}

const storedText = (complete: boolean): string =>
  complete ? 'diagnostics are stored' : 'diagnostics are stored; a bound on size or time cut something off'

/** The path at which the HTTP API serves a lease's diagnostics. */
const diagnosticsPath = (lease: string): string => `/v1/leases/${lease}/diagnostics/bundle`

/**
 * Reports whether Kobe's finalizer must be added to the lease. It is needed if work remains after the lease ends (a
 * cleanup receipt or diagnostics), or if the lease can be garbage-collected with an owner.
 */
export function needsFinalizer(lease: ClusterLease, pool: ClusterPool | undefined): boolean {
  const { metadata } = lease
  if (metadata.finalizers?.includes(Finalizer.leaseCleanup)) return false
  const owned = (metadata.ownerReferences ?? []).length > 0
  return wantsProof(lease) || owned || wantsDiagnostics(lease, pool)
}
