/** Decides whether a lease may be extended under its requester's current AccessPolicy, and maps refusals to API errors. */

import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { leaseGrant, type PolicyFinder } from '../../core/access/lease-grant.ts'
import type { GivesRoot } from '../../core/access/rule.ts'
import { usableUntil } from '../../core/lease/lease-state.ts'
import { type ExtensionRefusal, planExtension, planKeep } from '../../core/lease/plan-extension.ts'
import { ApiError, type ApiErrorReason } from '../errors.ts'

interface ExtensionRequest {
  readonly lease: ClusterLease
  readonly extensionMs: number
  readonly givesRoot?: GivesRoot | undefined
  readonly findPolicy: PolicyFinder
  /** The current time, in epoch milliseconds. */
  readonly now: number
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
 * Returns the status of the extended lease, or the error that refuses the extension. A lease that its AccessPolicy does
 * not cover any more cannot be extended.
 */
export function decideExtension({
  lease,
  extensionMs,
  findPolicy,
  givesRoot,
  now,
}: ExtensionRequest): LeaseStatus | ApiError {
  const grant = leaseGrant(lease, findPolicy, givesRoot)
  if (grant.kind === 'unlimited') return refused(`No AccessPolicy covers requester type ${lease.spec.requester.type}`)
  if (grant.kind === 'refused') return refused(`${grant.message}; the cluster stays yours until the lease expires`)
  const plan = planExtension(lease, grant.policy, extensionMs, now)
  if (plan.allowed) return plan.status
  return new ApiError(REASONS[plan.refusal], { error: plan.message, field: 'extend_ttl' })
}

/**
 * Returns the status that keeps a lease's cluster for inspection. Returns undefined if the lease is already kept, so
 * that a repeated request changes nothing.
 */
export function decideKeep({
  lease,
  extensionMs,
  findPolicy,
  givesRoot,
  now,
}: ExtensionRequest): LeaseStatus | undefined {
  if (usableUntil(lease, now) === undefined)
    throw new ApiError('lease_not_bound', { error: 'Only a Bound lease can be kept' })
  if (lease.status?.keptAt !== undefined) return undefined
  const grant = leaseGrant(lease, findPolicy, givesRoot)
  return planKeep(lease, grant.kind === 'granted' ? grant.policy : { maxExtensions: 0 }, extensionMs, now)
}

const refused = (detail: string): ApiError => new ApiError('extension_refused', { detail })
