/** Defines a validated request for a lease, and the reasons for which it can be refused. */
import type { CleanupMode, ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import type { Principal } from '../../access/principal.ts'

export interface LeaseRequest {
  readonly principal: Principal
  readonly pool: string
  /** The requested TTL. Defaults to the pool's TTL. */
  readonly ttlMs?: number
  readonly alias?: string
  readonly metadata?: Readonly<Record<string, unknown>>
  readonly cleanupMode: CleanupMode
  readonly allowStale: boolean
  readonly idleTimeout?: string
  readonly diagnostics?: boolean
  /** Whether the caller has promised to wait for the lease while it is queued. */
  readonly awaited?: boolean
  /** How long the caller will wait for a cluster, if it has said so. */
  readonly waitSeconds?: number
  /** The caller's own lease that is to be forked. */
  readonly source?: ClusterLease
  readonly idempotency?: { readonly keyHash: string; readonly requestHash: string }
}

export interface LeaseRefusal {
  readonly reason:
    | 'idempotency_mismatch'
    | 'quota_exhausted'
    | 'receipts_unacknowledged'
    | 'alias_in_use'
    | 'pool_not_found'
    | 'pool_deleting'
    | 'pool_paused'
    | 'cleanup_mode_unsupported'
    | 'fork_refused'
    | 'pool_exhausted'
    | 'capacity_blocked'
    | 'ttl_too_short'
  /** The headline of the error response. If absent, the standard headline for `reason` is used. */
  readonly error?: string
  readonly detail: string
  /** The request field that caused the refusal. */
  readonly field?: string
  readonly retryAfterSeconds?: number
}

export const isRefusal = (answer: object): answer is LeaseRefusal => 'reason' in answer
