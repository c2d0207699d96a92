/** Decides whether a lease may be extended under the limits of its caller's rule, and maps refusals to API errors. */

import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import type { LeasePolicy } from '../../core/access/lease-grant.ts'
import { usableUntil } from '../../core/lease/lease-state.ts'
import { type ExtensionRefusal, planExtension, planKeep } from '../../core/lease/plan-extension.ts'
import { ApiError, type ApiErrorReason } from '../errors.ts'

export interface Extension {
  readonly ms: number
  /** The limits of the rule that the caller's credential matches. */
  readonly policy: LeasePolicy
}

const REASONS: Readonly<Record<ExtensionRefusal, ApiErrorReason>> = {
  NotBound: 'lease_not_bound',
  Expired: 'lease_not_bound',
  MaxExtensions: 'extension_budget_exhausted',
  MaxTtl: 'extension_too_long',
  InvalidDuration: 'invalid_ttl',
  InvalidState: 'extension_refused',
}

/**
 * Returns the status of the extended lease. `now` is in epoch milliseconds.
 * @throws ApiError if the extension is refused.
 */
export function decideExtension(lease: ClusterLease, { ms, policy }: Extension, now: number): LeaseStatus {
  const plan = planExtension(lease, policy, ms, now)
  if (plan.allowed) return plan.status
  throw new ApiError(REASONS[plan.refusal], { error: plan.message, field: 'extend_ttl' })
}

/**
 * Returns the status that keeps a lease's cluster for inspection. Returns undefined if the lease is already kept, so
 * that a repeated request changes nothing.
 */
export function decideKeep(lease: ClusterLease, { ms, policy }: Extension, now: number): LeaseStatus | undefined {
  if (usableUntil(lease, now) === undefined)
    throw new ApiError('lease_not_bound', { error: 'Only a Bound lease can be kept' })
  return lease.status?.keptAt === undefined ? planKeep(lease, policy, ms, now) : undefined
}
