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

/** The longest time that diagnostics can delay the end of a lease, whatever their outcome, in milliseconds. */
export const DIAGNOSTICS_WAIT_MS = 60_000

/** The state of the capture in this process. */
export type CaptureState =
  /** Not started. */
  | { readonly state: 'none' }
  | { readonly state: 'running' }
  /** `complete` is false if a limit truncated the bundle. */
  | { readonly state: 'stored'; readonly complete: boolean }
  /** No diagnostics were stored, and the capture is not retried. */
  | { readonly state: 'failed'; readonly message: string }

/** The lease's setting overrides the pool's. A lease with a verified cleanup gets no diagnostics, so that no copy remains. */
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

/** A lease that is being deleted counts as ended from its deletion, because its planner ends it as soon as it sees it. */
function endOf({ metadata, status }: ClusterLease): number | undefined {
  const over = status?.phase === LeasePhase.Released || status?.phase === LeasePhase.Expired
  return parseTimestamp(over ? status.endedAt : metadata.deletionTimestamp)
}

/** The status that records the outcome of the capture. */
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
 * A lease needs a finalizer if work remains after its end (a cleanup receipt, diagnostics), or if it can be garbage-
 * collected with an owner.
 */
export function needsFinalizer(lease: ClusterLease, pool: ClusterPool | undefined): boolean {
  const { metadata } = lease
  if (metadata.finalizers?.includes(Finalizer.leaseCleanup)) return false
  const owned = (metadata.ownerReferences ?? []).length > 0
  return wantsProof(lease) || owned || wantsDiagnostics(lease, pool)
}
