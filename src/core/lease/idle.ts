/**
 * Implements the idle timeout of a Bound lease. Heartbeats, and requests and open streams through `/connect`, count as
 * activity, which is stored in `status.lastHeartbeat`. An awaited request in the queue has a timeout of the same kind,
 * for which its client's open waits count as activity. Once it is Bound, its client has the same time to collect the cluster.
 *
 * Activity through `/connect` is stored about four times per timeout.
 * The writer's clock may differ from this process's, so the stored time is clamped to around the time at which
 * this process saw the write.
 */
import { parseDuration } from '../../api/duration.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition, removeCondition } from '../../api/v1alpha1/conditions.ts'
import { isPending, phaseOf } from './lease-state.ts'
import type { LeaseObserved } from './observed.ts'

const RECORDS_PER_TIMEOUT = 4
/** The shortest idle timeout. It is 4 s because activity is stored up to four times per timeout, and timestamps have only whole seconds. */
const MIN_IDLE_TIMEOUT_MS = 4_000

/** How long the client of an awaited request may be silent before the request is passed over. */
const MAX_SILENCE_MS = 60_000

/** How long the cluster of a request that its client has left behind waits for somebody to fetch it. */
const MAX_UNFETCHED_MS = 10 * 60_000
/** Every lease stores its use at least this often, so that people can tell a forgotten one from one that is in use. */
const MAX_RECORD_PAUSE_MS = 5 * 60_000

/** Returns the lease's own idle timeout, or else the one that its pool had when it was bound. */
export const idleTimeoutOf = ({ spec, status }: ClusterLease): string | undefined =>
  spec.idleTimeout ?? status?.idleTimeout

/**
 * Returns how long a lease may now go without activity, in milliseconds. It is undefined if there is no limit, as for a
 * lease that is kept after a failure, or a request that no client waits for.
 */
export function idleTimeoutMs(lease: ClusterLease): number | undefined {
  const { spec, status } = lease
  if (isPending(lease)) return spec.awaited ? MAX_SILENCE_MS : undefined
  if (status?.keptAt !== undefined) return undefined
  const asked = parseDuration(idleTimeoutOf(lease) ?? '')
  return asked === undefined ? undefined : Math.max(asked, MIN_IDLE_TIMEOUT_MS)
}

/** Reports whether the client that waits for a Pending lease has been silent for too long. */
export const isClientSilent = (observed: Pick<LeaseObserved, 'lease' | 'heardAt'>, now: number): boolean =>
  isPending(observed.lease) && now >= (idleDeadline(observed) ?? Number.POSITIVE_INFINITY)

/**
 * Reports whether a lease was bound for a waiting client that has not come for it. Only the stored condition says so,
 * so a lease that an earlier release has bound never counts.
 */
export const isUncollected = (lease: ClusterLease): boolean =>
  phaseOf(lease) === 'Bound' && findCondition(lease.status?.conditions, ConditionType.Uncollected) !== undefined

/** Returns the status change that records that the client has come for its cluster, or undefined if none is needed. */
export const collectedStatus = (lease: ClusterLease): Pick<LeaseStatus, 'conditions'> | undefined =>
  isUncollected(lease)
    ? { conditions: removeCondition(lease.status?.conditions ?? [], ConditionType.Uncollected) }
    : undefined

/** Returns when a Bound lease ends unless its client collects it, in epoch milliseconds, or undefined if it need not. */
export function collectDeadline({ lease, heardAt }: Pick<LeaseObserved, 'lease' | 'heardAt'>): number | undefined {
  const { awaited } = lease.spec
  if (awaited === undefined || !isUncollected(lease) || lease.status?.keptAt !== undefined) return undefined
  return (heardAt ?? lastStoredActivity(lease)) + (awaited ? MAX_SILENCE_MS : MAX_UNFETCHED_MS)
}

/** Returns when the lease ends unless it is used again, in epoch milliseconds, or undefined if it has no idle timeout. */
export function idleDeadline({ lease, heardAt }: Pick<LeaseObserved, 'lease' | 'heardAt'>): number | undefined {
  const timeout = idleTimeoutMs(lease)
  if (timeout === undefined) return undefined
  const stored = lastStoredActivity(lease)
  if (heardAt === undefined) return stored + timeout
  // One second is added because the timestamp is rounded down, and the activity may have been at the very end of that second.
  return clamp(stored + 1_000, heardAt - timeout / RECORDS_PER_TIMEOUT, heardAt) + timeout
}

/**
 * The writer of the last recorded activity. `earlier` means that it was written before this replica started watching,
 * `us` is this replica, and `other` is another replica or a heartbeat.
 */
export type ActivityWriter = 'earlier' | 'us' | 'other'

/**
 * Returns how many milliseconds to wait before recording activity again, or undefined if the lease records none.
 * The wait is a little longer after another writer's update, so that two writers do not double the write rate.
 */
export function recordPauseMs(lease: ClusterLease, storedBy: ActivityWriter, now: number): number | undefined {
  const timeout = idleTimeoutMs(lease)
  if (timeout === undefined && phaseOf(lease) !== 'Bound') return undefined
  const interval = Math.min(MAX_RECORD_PAUSE_MS, (timeout ?? Number.POSITIVE_INFINITY) / RECORDS_PER_TIMEOUT)
  if (storedBy === 'earlier') return clamp(lastStoredActivity(lease) + interval - now, 0, interval)
  return storedBy === 'us' ? interval : Math.min(MAX_RECORD_PAUSE_MS, interval * 1.25)
}

/** Returns the status change that records activity at time `at`, or undefined if that second is already stored. */
export function usedStatus({ status }: ClusterLease, at: number): Pick<LeaseStatus, 'lastHeartbeat'> | undefined {
  const lastHeartbeat = formatTimestamp(at)
  return lastHeartbeat === status?.lastHeartbeat ? undefined : { lastHeartbeat }
}

/** Returns the time of the last activity that the lease records. Being requested and being bound count as activity. */
function lastStoredActivity({ metadata, status }: ClusterLease): number {
  const since = status?.boundAt ?? metadata.creationTimestamp
  return Math.max(parseTimestamp(status?.lastHeartbeat) ?? 0, parseTimestamp(since) ?? 0)
}

const clamp = (value: number, least: number, most: number): number => Math.min(Math.max(value, least), most)
