/**
 * When a bound lease with `idleTimeout` ends because nobody uses it. Signs of life are heartbeats, and requests and open
 * streams through `/connect`; all of them are stored in `status.lastHeartbeat`.
 *
 * Use is stored once in a quarter of the idle timeout, so what is stored may be older than the last use by as much. Whoever
 * stores it has a clock of its own: its moment is believed where it fits to when we heard of it.
 */
import { parseDuration } from '../../api/duration.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import type { LeaseObserved } from './observed.ts'

const RECORDS_PER_TIMEOUT = 4
/** Moments are stored in whole seconds: in less than this, four of them could not be told apart. */
const SHORTEST_IDLE_TIMEOUT_MS = 4_000

/** Undefined: the lease is never ended for want of use. */
export function idleTimeoutMs({ spec }: Pick<ClusterLease, 'spec'>): number | undefined {
  const asked = parseDuration(spec.idleTimeout ?? '')
  return asked === undefined ? undefined : Math.max(asked, SHORTEST_IDLE_TIMEOUT_MS)
}

/** Epoch milliseconds at which the lease ends unless it is used before; undefined when nobody asked for that. */
export function idleDeadline({ lease, heardAt }: Pick<LeaseObserved, 'lease' | 'heardAt'>): number | undefined {
  const timeout = idleTimeoutMs(lease)
  if (timeout === undefined) return undefined
  const stored = storedSign(lease)
  const lastUse = heardAt === undefined ? stored : clamp(stored, heardAt - timeout / RECORDS_PER_TIMEOUT, heardAt)
  return lastUse + timeout
}

/** Who stored the last sign of life: `earlier`, before anybody here looked; `us`, this replica; `other`, a replica or a heartbeat. */
export type SignStoredBy = 'earlier' | 'us' | 'other'

/**
 * How long use need not be stored, milliseconds, from when the last sign of life was heard of; undefined: never. Whoever else
 * stored it is about to store the next one too, and is waited for a little longer: two that keep a lease alive write as one.
 */
export function recordPauseMs(lease: ClusterLease, storedBy: SignStoredBy, now: number): number | undefined {
  const timeout = idleTimeoutMs(lease)
  if (timeout === undefined) return undefined
  const interval = timeout / RECORDS_PER_TIMEOUT
  if (storedBy === 'earlier') return clamp(storedSign(lease) + interval - now, 0, interval)
  return storedBy === 'us' ? interval : interval * 1.25
}

/** What is stored of a use at `at`; undefined: just that is stored already. */
export function usedStatus({ status }: ClusterLease, at: number): Pick<LeaseStatus, 'lastHeartbeat'> | undefined {
  const lastHeartbeat = formatTimestamp(at)
  return lastHeartbeat === status?.lastHeartbeat ? undefined : { lastHeartbeat }
}

/** To be bound is the first sign of life. */
function storedSign({ status }: ClusterLease): number {
  return Math.max(parseTimestamp(status?.lastHeartbeat) ?? 0, parseTimestamp(status?.boundAt) ?? 0)
}

const clamp = (value: number, least: number, most: number): number => Math.min(Math.max(value, least), most)
