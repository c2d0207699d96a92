/** Computes how long a lease lives once it is bound. */
import { parseDuration } from '../../api/duration.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'

/** The TTL used when neither the lease nor its pool specifies a valid one. */
const DEFAULT_TTL_MS = 3_600_000

/** Returns the lease's TTL in milliseconds, capped at `maxMs`. The TTL is the requested one, else the pool's, else the default. */
export function effectiveTtlMs(
  askedMs: number | undefined,
  pool: ClusterPool | undefined,
  maxMs: number | undefined,
): number {
  const ttlMs = askedMs ?? parseDuration(pool?.spec.ttl ?? '') ?? DEFAULT_TTL_MS
  return Math.min(ttlMs, maxMs ?? ttlMs)
}
