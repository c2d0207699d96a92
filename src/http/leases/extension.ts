/** Decides whether a lease may be extended under the limits of its caller's rule, and maps refusals to API errors. */

import { type ClusterLease, type LeaseStatus, MAX_EXTENSION_KEYS } from '../../api/v1alpha1/cluster-lease.ts'
import type { LeasePolicy } from '../../core/access/lease-grant.ts'
import { usableUntil } from '../../core/lease/lease-state.ts'
import { type ExtensionRefusal, planExtension, planKeep } from '../../core/lease/plan-extension.ts'
import { ApiError, type ApiErrorReason } from '../errors.ts'

export interface Extension {
  readonly ms: number
  /** The limits of the rule that the caller's credential matches. */
  readonly policy: LeasePolicy
  /** The hash of the request's idempotency key, if it has one. */
  readonly keyHash?: string | undefined
}

const KEY_LENGTH = 32

const REASONS: Readonly<Record<ExtensionRefusal, ApiErrorReason>> = {
  NotBound: 'lease_not_bound',
  Expired: 'lease_not_bound',
  MaxExtensions: 'extension_budget_exhausted',
  MaxTtl: 'extension_too_long',
  InvalidDuration: 'invalid_ttl',
  InvalidState: 'extension_refused',
}

/**
 * Returns the status of the extended lease, or undefined if an earlier request with the same key has made this
 * extension. `now` is in epoch milliseconds.
 * @throws ApiError if the extension is refused.
 */
export function decideExtension(lease: ClusterLease, extension: Extension, now: number): LeaseStatus | undefined {
  const { ms, policy, keyHash } = extension
  const marks = lease.status?.extensionKeys ?? []
  const key = keyHash?.slice(0, KEY_LENGTH)
  const mark = `${key}:${ms}`
  const earlier = marks.find((one) => one.split(':')[0] === key)
  // A lease that has ended since is refused, because a success would promise a cluster that is gone.
  if (earlier !== undefined && usableUntil(lease, now) !== undefined) {
    if (earlier === mark) return undefined
    throw new ApiError('idempotency_mismatch', {
      detail: 'The key has extended the lease by another time',
      field: 'idempotencyKey',
    })
  }
  const plan = planExtension(lease, policy, ms, now)
  // The mark is part of the same write as the expiry, so that neither can be stored without the other.
  if (plan.allowed)
    return key === undefined
      ? plan.status
      : { ...plan.status, extensionKeys: [...marks, mark].slice(-MAX_EXTENSION_KEYS) }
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
