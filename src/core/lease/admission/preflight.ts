/** Checks whether a pool can serve a new lease at all. A pool that has a Ready member is never refused for being failing or full. */
import { parseTimestamp } from '../../../api/timestamp.ts'
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { closest } from '../../../base/closest.ts'
import { teamKey, teamOf } from '../../access/owner.ts'
import { requesterOf } from '../../access/principal.ts'
import { whyIneligible } from '../../cleanup/eligibility.ts'
import { optionsInForce } from '../../pool/resolve-options.ts'
import { undoAdvice } from '../../pool/revisions/history.ts'
import { whyNoneIsFresh } from '../current-template.ts'
import { whyBackendCannotFork, whyNoFork, whyTeamCannotFork } from '../fork-rules.ts'
import { countHolding } from '../team-limit.ts'
import { grantedTtlMs } from './new-lease.ts'
import type { LeaseRefusal, LeaseRequest } from './request.ts'

const DEFAULT_RETRY_SECONDS = 30

interface Preflight {
  readonly request: LeaseRequest
  readonly pool: ClusterPool | undefined
  /** Returns the names of the pools that the caller may use. It is called only if the requested pool does not exist. */
  usablePools(): readonly string[]
  /** Returns the leases of the requested pool. It is called only for a fork. */
  poolLeases(): readonly ClusterLease[]
  readonly now: number
  supportsVerifiedDestroy(pool: ClusterPool): boolean
  readonly supportsFork?: ((pool: ClusterPool) => boolean) | undefined
}

/** Returns the pool, or a refusal that says why the pool cannot serve the request. */
export function checkPool(preflight: Preflight): ClusterPool | LeaseRefusal {
  const { request, pool, now, usablePools, supportsVerifiedDestroy } = preflight
  if (pool === undefined) return poolNotFound(request.pool, usablePools())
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
  return (
    cannotFork(preflight, pool) ??
    noneIsFresh(request, pool) ??
    (awaitsAttempt(request, pool, now) ? undefined : cannotServe(pool, now)) ??
    ttlTooShort(request, pool) ??
    pool
  )
}

function cannotFork(preflight: Preflight, pool: ClusterPool): LeaseRefusal | undefined {
  const { request, supportsFork } = preflight
  const { source, principal, cleanupMode } = request
  if (source === undefined) return undefined
  const why =
    whyNoFork({ requester: requesterOf(principal), poolRef: request.pool, cleanupMode }, source) ??
    (supportsFork?.(pool) ? whyTeamIsFull(preflight, pool) : whyBackendCannotFork(pool.spec.backend))
  if (why === undefined) return undefined
  return { reason: 'fork_refused', detail: `Lease ${source.metadata.name} cannot be forked: ${why}`, field: 'from' }
}

function whyTeamIsFull({ request: { principal }, poolLeases }: Preflight, pool: ClusterPool): string | undefined {
  const limit = pool.spec.maxLeasedPerTeam
  if (limit === undefined) return undefined
  const held = countHolding(poolLeases().filter((lease) => teamOf(lease) === teamKey(principal)))
  return held < limit ? undefined : whyTeamCannotFork(principal.team ?? principal.identity, limit)
}

function noneIsFresh({ allowStale }: LeaseRequest, pool: ClusterPool): LeaseRefusal | undefined {
  const detail = allowStale ? undefined : whyNoneIsFresh(pool)
  return detail === undefined ? undefined : { reason: 'pool_paused', detail, field: 'allow_stale' }
}

function ttlTooShort(request: LeaseRequest, pool: ClusterPool): LeaseRefusal | undefined {
  if (grantedTtlMs(request, pool) >= 1000) return undefined
  const ofPool = pool.spec.maxTtl === undefined ? '' : `, and the pool ${pool.spec.maxTtl}`
  return {
    reason: 'ttl_too_short',
    detail: `The policy allows ${request.principal.rule.maxTtl}${ofPool}`,
    field: 'ttl',
  }
}

/**
 * Builds the refusal for an unknown pool, and suggests a similar name from `usable`. That list must contain only pools
 * that the caller may use, so that other pools' names are not revealed.
 */
export function poolNotFound(name: string, usable: readonly string[], field = 'profile'): LeaseRefusal {
  const meant = closest(name, usable)
  return {
    reason: 'pool_not_found',
    error: `Profile '${name}' not found`,
    detail: `There is no pool named '${name}' in the operator's namespace${meant === undefined ? '' : `; did you mean '${meant}'?`}`,
    field,
  }
}

/** Reports whether the caller will still be waiting when the pool next tries to create a member. */
const awaitsAttempt = ({ waitSeconds = 0 }: LeaseRequest, { status }: ClusterPool, now: number): boolean =>
  waitSeconds > 0 && (parseTimestamp(status?.nextAttemptAt) ?? now) < now + waitSeconds * 1000

function cannotServe(pool: ClusterPool, now: number): LeaseRefusal | undefined {
  const { status } = pool
  if (status === undefined || status.ready > 0) return undefined
  // A pool that falls back is in backoff only for its new template. The lease can still get a member of the last template that worked.
  if (status.fallback !== undefined && status.phase !== 'Failing') return undefined
  // Refuse only if members fail to start. If the pool is Failing for another cause, the lease is queued and reports that cause.
  if (status.phase === 'Failing' && status.consecutiveFailures > 0) return refusal('pool_exhausted', pool, now)
  if (status.phase === 'Backoff' && membersOf(pool) >= optionsInForce(pool).ceiling)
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
  const undo = status?.trial?.undoTo ? `; ${undoAdvice(pool.metadata.name, status.trial.undoTo, status)}` : ''
  const next = parseTimestamp(status?.nextAttemptAt)
  const retryAfterSeconds = next === undefined || next <= now ? DEFAULT_RETRY_SECONDS : Math.ceil((next - now) / 1000)
  return {
    reason,
    detail: `no Ready cluster; pool ${pool.metadata.name} ${facts.join(', ')}${undo}`,
    retryAfterSeconds,
    field: 'profile',
  }
}
