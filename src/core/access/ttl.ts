/** Computes how long a lease lives once it is bound. */
import { parseDuration } from '../../api/duration.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { earliest } from '../../base/earliest.ts'

/** The TTL used when neither the lease nor its pool specifies a valid one. */
const DEFAULT_TTL_MS = 3_600_000

/** Returns the longest lifetime that both a policy's `maxMs` and the pool's `maxTtl` allow, or undefined if neither sets one. */
export const longestLifeMs = (pool: ClusterPool | undefined, maxMs: number | undefined): number | undefined =>
  earliest(maxMs, parseDuration(pool?.spec.maxTtl ?? ''))

/** Returns the lease's TTL in milliseconds, capped by `longestLifeMs`. The TTL is the requested one, else the pool's, else the default. */
export function effectiveTtlMs(
  askedMs: number | undefined,
  pool: ClusterPool | undefined,
  maxMs: number | undefined,
): number {
  const ttlMs = askedMs ?? parseDuration(pool?.spec.ttl ?? '') ?? DEFAULT_TTL_MS
  return Math.min(ttlMs, longestLifeMs(pool, maxMs) ?? ttlMs)
}
