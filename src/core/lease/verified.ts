/**
 * Plans the extra steps of a lease with a verified cleanup. After the lease has chosen a member, its token is created
 * and the member is inspected. Only then is the member reserved, so that the reservation can store the complete list of
 * resources that must later be proven gone.
 */
import { formatTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { wantsProof, whyIneligible } from '../cleanup/eligibility.ts'
import { describeSubject } from '../cleanup/inspection.ts'
import { isFinal, isOwedReceipt, receiptCause, renderReceipt, withReceipt } from '../cleanup/receipt.ts'
import { leaseStatusOf } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { end, type LeaseStep, leaseNote } from './step.ts'

const INSPECTION_RETRY_MS = 5_000

function refuse(observed: LeaseObserved, why: string, now: number): LeaseStep {
  const message = `cleanupMode VerifiedDestroy is refused in pool ${observed.lease.spec.poolRef}: ${why}`
  return end(observed, 'Released', { reason: Reason.CleanupModeUnsupported, message }, now)
}

export function refuseIneligible(observed: LeaseObserved, now: number): LeaseStep | undefined {
  const { lease, pool, supportsVerifiedDestroy } = observed
  if (pool === undefined || !wantsProof(lease)) return undefined
  const why = whyIneligible({
    backend: observed.servingBackend ?? pool.spec.backend,
    supportsVerifiedDestroy,
    diagnostics: lease.spec.diagnostics,
  })
  return why === undefined ? undefined : refuse(observed, why, now)
}

export const beginVerifiedBinding = (lease: ClusterLease, binding: LeaseBinding): LeaseStep => ({
  actions: [{ kind: 'RecordIntent', binding }, { kind: 'CreateConnectToken' }],
  status: { ...leaseStatusOf(lease), binding },
})

/** Keeps the lease waiting until the inspection of its member is complete. It returns undefined once the member may be reserved. */
export function awaitInventory(observed: LeaseObserved, now: number): LeaseStep | undefined {
  const { lease, inspection = [] } = observed
  const retained = inspection.find(({ state }) => state === 'retained')
  if (retained !== undefined) return refuse(observed, describeSubject(retained), now)
  const unknown = inspection.find(({ state }) => state === 'unknown')
  if (unknown !== undefined) {
    const message = `cannot record the creation manifest; retrying: ${describeSubject(unknown)}`
    const notes = [leaseNote({ reason: Reason.BackendError, message }, 'Warning')]
    return { status: { ...leaseStatusOf(lease), message }, notes, wakeAt: [now + INSPECTION_RETRY_MS] }
  }
  const hasToken = inspection.some(({ subject, state }) => subject === 'connectTokenSecret' && state === 'present')
  return hasToken ? undefined : { actions: [{ kind: 'CreateConnectToken' }] }
}

/**
 * Keeps an ended lease until its instance is gone and its teardown receipt is final. It returns undefined after that,
 * or if no receipt is due.
 */
export function awaitReceipt({ lease, bound }: LeaseObserved, now: number): LeaseStep | undefined {
  const { binding, endedAt, teardownReceipt } = lease.status ?? {}
  if (binding === undefined || !isOwedReceipt(lease)) return undefined
  const message = `the lease is kept until the verified cleanup of ${binding.instance.name} has ended`
  if (bound.state === 'found') return { notes: [leaseNote({ reason: Reason.DestroyPending, message }, 'Debug')] }
  if (isFinal(teardownReceipt)) return undefined
  const reason = 'the ClusterInstance was removed before its cleanup was verified'
  const subjects = [{ subject: 'instance', state: 'unknown', how: reason }] as const
  const last = teardownReceipt ?? renderReceipt({ binding, startedAt: endedAt, subjects, retryCount: 0 }, now)
  const receipt = { ...last, abandoned: { at: formatTimestamp(now), reason } }
  return { status: withReceipt(lease, receipt, now), notes: [leaseNote(receiptCause(receipt), 'Warning')] }
}
