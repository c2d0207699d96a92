/** Builds the teardown receipt, which records whether each part of a leased cluster is gone, and adds it to the lease's status. */
import { formatTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { LeaseBinding, TeardownCheck, TeardownReceipt } from '../../api/v1alpha1/lease-binding.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { withFindings } from '../findings.ts'
import { takenBy } from '../instance/holder.ts'
import { leaseStatusOf } from '../lease/lease-status.ts'
import { sameStatus } from '../status-equality.ts'
import { wantsProof } from './eligibility.ts'
import type { Inspection, SubjectState } from './inspection.ts'

export const RECEIPT_STATES = ['verified', 'quarantined', 'abandoned'] as const
export type ReceiptState = (typeof RECEIPT_STATES)[number]

export const receiptState = ({ outcome, abandoned }: TeardownReceipt): ReceiptState =>
  abandoned ? 'abandoned' : outcome

/** Reports whether the receipt can no longer change. A quarantined cleanup is still retried, so its receipt is not final. */
export const isFinal = (receipt: TeardownReceipt | undefined): boolean =>
  receipt !== undefined && receiptState(receipt) !== 'quarantined'

/** Reports whether the lease must get a receipt: it asked for a verified cleanup, and it was given a cluster. */
export const isOwedReceipt = (lease: ClusterLease): boolean => wantsProof(lease) && takenBy(lease) !== undefined

export const isAcknowledged = ({ metadata }: ClusterLease): boolean =>
  metadata.annotations?.[Annotation.teardownReceiptAcknowledged] !== undefined

export interface CleanupAttempt {
  readonly binding: LeaseBinding
  readonly startedAt: string | undefined
  readonly subjects: Inspection
  readonly retryCount: number
}

export function renderReceipt(
  { binding, startedAt, subjects, retryCount }: CleanupAttempt,
  now: number,
): TeardownReceipt {
  const at = formatTimestamp(now)
  const proven = subjects.length > 0 && subjects.every(({ state }) => state === 'absent')
  return omitUndefined({
    schemaVersion: 1,
    // The ID is not random, so that a restarted operator writes the same receipt.
    attemptId: binding.bindingId,
    lease: binding.lease,
    instance: { name: binding.instance.name, uid: binding.instance.uid },
    pool: binding.pool,
    backendType: binding.backend.type,
    configDigest: binding.backend.configDigest,
    instanceSpecDigest: binding.instanceSpecDigest,
    startedAt: startedAt ?? at,
    completedAt: proven ? at : undefined,
    checks: subjects.map((subject) => renderCheck(subject, at)),
    retryCount,
    outcome: proven ? 'verified' : 'quarantined',
  })
}

const CHECK_REASONS = { absent: undefined, present: 'still_present', retained: 'retained', unknown: 'unverifiable' }

const renderCheck = ({ subject, entry, state, how }: SubjectState, at: string): TeardownCheck =>
  omitUndefined({
    subject,
    result: state === 'absent' ? 'verified' : 'unknown',
    reason: CHECK_REASONS[state],
    verified: state === 'absent' && entry !== undefined ? [entry.uid] : [],
    kind: entry?.kind,
    namespace: entry?.namespace,
    name: entry?.name,
    uid: entry?.uid,
    at,
    how,
  })

/**
 * Reports whether two receipts have the same findings. The times of the checks are ignored, so that a retry that finds
 * nothing new causes no write.
 */
export function sameFindings(stored: TeardownReceipt | undefined, next: TeardownReceipt): boolean {
  const findings = (receipt: TeardownReceipt) => [
    receiptState(receipt),
    receipt.retryCount,
    receipt.checks.map(({ at: _at, ...check }) => check),
  ]
  return stored !== undefined && sameStatus(findings(stored), findings(next))
}

export function receiptCause({ outcome, abandoned, instance, checks }: TeardownReceipt): {
  reason: Reason
  message: string
} {
  if (outcome === 'verified') return { reason: Reason.Destroyed, message: `${instance.name} is proven to be gone` }
  if (abandoned)
    return {
      reason: Reason.QuarantineReleased,
      message: `the cleanup of ${instance.name} was given up without proof: ${abandoned.reason}`,
    }
  const open = checks.filter(({ result }) => result === 'unknown').length
  return {
    reason: Reason.Quarantined,
    message: `${instance.name} is quarantined: ${open} of ${checks.length} checks failed`,
  }
}

export function withReceipt(lease: ClusterLease, receipt: TeardownReceipt, now: number): LeaseStatus {
  const before = leaseStatusOf(lease)
  const expired = findCondition(before.conditions, ConditionType.Bound)?.reason === Reason.Expired
  const ended = expired ? LeasePhase.Expired : LeasePhase.Released
  const conditions = withFindings(
    before.conditions,
    [
      [
        ConditionType.CleanupVerified,
        { status: receipt.outcome === 'verified' ? 'True' : 'False', ...receiptCause(receipt) },
      ],
    ],
    { generation: lease.metadata.generation, now },
  )
  return { ...before, phase: isFinal(receipt) ? ended : LeasePhase.Quarantined, teardownReceipt: receipt, conditions }
}
