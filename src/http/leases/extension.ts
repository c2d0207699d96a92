/** Decides an extension from the requester's current policy, and maps refusals to API errors. */
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { leaseGrant, type PolicyFinder } from '../../core/access/lease-grant.ts'
import { type ExtensionRefusal, planExtension } from '../../core/lease/plan-extension.ts'
import { ApiError, type ApiErrorReason } from '../errors.ts'

interface ExtensionRequest {
  readonly lease: ClusterLease
  readonly extensionMs: number
  readonly findPolicy: PolicyFinder
  /** Epoch milliseconds. */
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

/** Returns the status to write. A lease that its policy no longer covers cannot be extended. */
export function decideExtension({ lease, extensionMs, findPolicy, now }: ExtensionRequest): LeaseStatus | ApiError {
  const grant = leaseGrant(lease, findPolicy)
  if (grant.kind === 'unlimited') return refused(`No AccessPolicy covers requester type ${lease.spec.requester.type}`)
  if (grant.kind === 'refused') return refused(`${grant.message}; the cluster stays yours until the lease expires`)
  const plan = planExtension(lease, grant.policy, extensionMs, now)
  if (plan.allowed) return plan.status
  return new ApiError(REASONS[plan.refusal], { error: plan.message, field: 'extend_ttl' })
}

const refused = (detail: string): ApiError => new ApiError('extension_refused', { detail })
