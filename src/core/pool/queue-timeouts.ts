/** Counts the leases that timed out in a pool's queue, so that every replica can list them without reading the pool's usage. */
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import type { PoolStatus } from '../../api/v1alpha1/pool-status.ts'
import type { PoolObserved } from './observed.ts'

type QueueTimeouts = PoolStatus['queueTimeouts']

const RECENT_MS = 3_600_000

export function recentQueueTimeouts({ status }: ClusterPool, now: number): QueueTimeouts {
  return now - (parseTimestamp(status?.queueTimeouts?.lastAt) ?? 0) < RECENT_MS ? status?.queueTimeouts : undefined
}

/** An old count stays in the status, so that an idle pool writes nothing. */
export function countQueueTimeouts({ pool, reports }: PoolObserved, now: number): QueueTimeouts {
  if (!reports?.queueTimeouts) return pool.status?.queueTimeouts
  const lastAt = formatTimestamp(now)
  const { count = 0, since = lastAt } = recentQueueTimeouts(pool, now) ?? {}
  return { count: count + reports.queueTimeouts, since, lastAt }
}
