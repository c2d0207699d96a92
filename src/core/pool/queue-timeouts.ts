/**
 * Counts in the pool's status the leases that timed out in its queue, so that every replica can report them without
 * reading the pool's usage records.
 */
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import type { PoolStatus } from '../../api/v1alpha1/pool-status.ts'
import type { PoolObserved } from './observed.ts'

type QueueTimeouts = PoolStatus['queueTimeouts']

const RECENT_MS = 3_600_000

export function recentQueueTimeouts({ status }: ClusterPool, now: number): QueueTimeouts {
  return now - (parseTimestamp(status?.queueTimeouts?.lastAt) ?? 0) < RECENT_MS ? status?.queueTimeouts : undefined
}

/**
 * Adds newly reported queue timeouts to the count. An old count is left in the status and not cleared, so that an idle
 * pool causes no writes.
 */
export function countQueueTimeouts({ pool, reports }: PoolObserved, now: number): QueueTimeouts {
  if (!reports?.queueTimeouts) return pool.status?.queueTimeouts
  const lastAt = formatTimestamp(now)
  const { count = 0, since = lastAt } = recentQueueTimeouts(pool, now) ?? {}
  return { count: count + reports.queueTimeouts, since, lastAt }
}
