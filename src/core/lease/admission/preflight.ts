/** Whether a pool can serve a new lease at all. Checked in this order; a pool with a Ready member always accepts. */
import { parseTimestamp } from '../../../api/timestamp.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { whyIneligible } from '../../cleanup/eligibility.ts'
import { poolCeiling } from '../../pool/resolve-options.ts'
import { grantedTtlMs } from './new-lease.ts'
import type { LeaseRefusal, LeaseRequest } from './request.ts'

const DEFAULT_RETRY_SECONDS = 30

interface Preflight {
  readonly request: LeaseRequest
  readonly pool: ClusterPool | undefined
  readonly now: number
  supportsVerifiedDestroy(pool: ClusterPool): boolean
}

/** The pool, or why it cannot serve. */
export function checkPool({ request, pool, now, supportsVerifiedDestroy }: Preflight): ClusterPool | LeaseRefusal {
  if (pool === undefined) return poolNotFound(request.pool)
  if (pool.metadata.deletionTimestamp !== undefined) {
    return {
      reason: 'pool_deleting',
      detail: `Pool ${request.pool} takes no new leases; use another pool`,
      field: 'profile',
    }
  }
  const ineligible =
    request.cleanupMode === 'VerifiedDestroy' &&
    whyIneligible({
      backend: pool.spec.backend,
      supportsVerifiedDestroy: supportsVerifiedDestroy(pool),
      diagnostics: request.diagnostics,
    })
  if (ineligible) {
    const detail = `VerifiedDestroy is refused in pool ${request.pool}: ${ineligible}`
    return { reason: 'cleanup_mode_unsupported', detail, field: 'cleanup_mode' }
  }
  return cannotServe(pool, now) ?? ttlTooShort(request, pool) ?? pool
}

function ttlTooShort(request: LeaseRequest, pool: ClusterPool): LeaseRefusal | undefined {
  if (grantedTtlMs(request, pool) >= 1000) return undefined
  return { reason: 'ttl_too_short', detail: `The policy allows ${request.principal.rule.maxTtl}`, field: 'ttl' }
}

export function poolNotFound(name: string, field = 'profile'): LeaseRefusal {
  return {
    reason: 'pool_not_found',
    error: `Profile '${name}' not found`,
    detail: `There is no pool named '${name}' in the operator's namespace; GET /v1/pools lists those you may use`,
    field,
  }
}

function cannotServe(pool: ClusterPool, now: number): LeaseRefusal | undefined {
  const { status } = pool
  if (status === undefined || status.ready > 0) return undefined
  // If the pool is failing for another cause, the lease is queued and then reports that cause.
  if (status.phase === 'Failing' && status.consecutiveFailures > 0) return refusal('pool_exhausted', pool, now)
  if (status.phase === 'Backoff' && membersOf(pool) >= poolCeiling(pool.spec))
    return refusal('capacity_blocked', pool, now)
  return undefined
}

function membersOf({ status }: ClusterPool): number {
  if (status === undefined) return 0
  return status.leased + status.creating + status.recycling + status.unhealthy + status.quarantined
}

function refusal(reason: 'pool_exhausted' | 'capacity_blocked', pool: ClusterPool, now: number): LeaseRefusal {
  const { status } = pool
  const facts = [
    `phase=${status?.phase ?? 'unknown'}`,
    `consecutiveFailures=${status?.consecutiveFailures ?? 0}`,
    ...(status?.lastFailureReason ? [`lastFailureReason=${status.lastFailureReason}`] : []),
    ...(status?.nextAttemptAt ? [`nextAttemptAt=${status.nextAttemptAt}`] : []),
  ]
  const next = parseTimestamp(status?.nextAttemptAt)
  const retryAfterSeconds = next === undefined || next <= now ? DEFAULT_RETRY_SECONDS : Math.ceil((next - now) / 1000)
  return {
    reason,
    detail: `no Ready cluster; pool ${pool.metadata.name} ${facts.join(', ')}`,
    retryAfterSeconds,
    field: 'profile',
  }
}
