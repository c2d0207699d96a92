/**
 * The idle timeout of a bound lease. Heartbeats, requests and open streams through `/connect` count as activity and are
 * stored in `status.lastHeartbeat`, at most once per quarter of the timeout. The writer has its own clock, so the stored
 * time is clamped to when this process saw it.
 */
import { parseDuration } from '../../api/duration.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import type { LeaseObserved } from './observed.ts'

const RECORDS_PER_TIMEOUT = 4
/** Timestamps have whole seconds, and activity is stored up to four times per timeout. */
const MIN_IDLE_TIMEOUT_MS = 4_000

/** Returns undefined if the lease never ends for inactivity. */
function idleTimeoutMs({ spec, status }: ClusterLease): number | undefined {
  if (status?.keptAt !== undefined) return undefined
  const asked = parseDuration(spec.idleTimeout ?? '')
  return asked === undefined ? undefined : Math.max(asked, MIN_IDLE_TIMEOUT_MS)
}

/** Returns when the lease ends unless it is used again, in epoch milliseconds, or undefined if it has no idle timeout. */
export function idleDeadline({ lease, heardAt }: Pick<LeaseObserved, 'lease' | 'heardAt'>): number | undefined {
  const timeout = idleTimeoutMs(lease)
  if (timeout === undefined) return undefined
  const stored = lastStoredActivity(lease)
  if (heardAt === undefined) return stored + timeout
  // The use may have been at the very end of the stored second.
  return clamp(stored + 1_000, heardAt - timeout / RECORDS_PER_TIMEOUT, heardAt) + timeout
}

/**
 * Who recorded the last activity: someone before this replica started watching, this replica, or another replica or
 * heartbeat.
 */
export type ActivityWriter = 'earlier' | 'us' | 'other'

/**
 * Milliseconds after the last recorded activity before the next write is due; undefined: never. After another writer's
 * update we wait a little longer, so that two writers do not double the rate.
 */
export function recordPauseMs(lease: ClusterLease, storedBy: ActivityWriter, now: number): number | undefined {
  const timeout = idleTimeoutMs(lease)
  if (timeout === undefined) return undefined
  const interval = timeout / RECORDS_PER_TIMEOUT
  if (storedBy === 'earlier') return clamp(lastStoredActivity(lease) + interval - now, 0, interval)
  return storedBy === 'us' ? interval : interval * 1.25
}

/** The status change for a use at `at`; undefined if it is already stored. */
export function usedStatus({ status }: ClusterLease, at: number): Pick<LeaseStatus, 'lastHeartbeat'> | undefined {
  const lastHeartbeat = formatTimestamp(at)
  return lastHeartbeat === status?.lastHeartbeat ? undefined : { lastHeartbeat }
}

/** Binding counts as the first activity. */
function lastStoredActivity({ status }: ClusterLease): number {
  return Math.max(parseTimestamp(status?.lastHeartbeat) ?? 0, parseTimestamp(status?.boundAt) ?? 0)
}

const clamp = (value: number, least: number, most: number): number => Math.min(Math.max(value, least), most)
