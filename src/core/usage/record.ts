/** Maintains the usage record of a pool's leases and members. Times are epoch seconds, which is the precision of Kubernetes timestamps. */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { DAY_MS } from '../../base/day.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { teamOf } from '../access/owner.ts'
import { isActive, isPending } from '../lease/lease-state.ts'
import type { SizeSetting } from '../pool/limiting-setting.ts'
import { bucketOf, isGolden } from '../pool/member.ts'

export interface UsageEntry {
  /** The last 12 characters of the object's UID. */
  readonly id: string
  readonly createdAt: number
  /** The time at which the lease ended, or the member stopped being idle. */
  readonly endedAt?: number
  /** The time until which the history has the hours of this entry. */
  readonly countedUntil?: number
  /** Set if a time of the object came from a wrong clock. The entry then keeps its own times. */
  readonly isCorrected?: true
}

export interface LeaseEntry extends UsageEntry {
  readonly boundAt?: number
  readonly timedOut?: true
  /** The reason why the lease waited: a `SizeSetting`, or else the reason from its status. */
  readonly cause?: string
  /** The key of its team. The records of releases before 0.10.0 lack it. */
  readonly team?: string
  /** Set once the history has the request. */
  readonly isCounted?: true
}

export const WASTES = ['Failed', 'TimedOut', 'NeverLeased'] as const
export type Waste = (typeof WASTES)[number]

export interface MemberEntry extends UsageEntry {
  /** It is absent if the member has never become Ready. */
  readonly readyAt?: number
  /** Set if the member was thrown away without a lease. */
  readonly waste?: Waste
  /** How long the member took to be destroyed, during which it still counted towards the pool's limit. */
  readonly recycleSeconds?: number
}

/** The sums of one day in UTC. */
export interface DayOfUse {
  /** The number of the day since the epoch. */
  readonly day: number
  /** The requests as pairs of numbers: the distance from the last pair's bin, and how many came in this one. */
  readonly requests: readonly number[]
  /** The time that members were idle, for each hour. */
  readonly idleSeconds: readonly number[]
  readonly heldSeconds: readonly (readonly [team: string, seconds: number])[]
}

/** What remains of the entries after they have been dropped. Its size is limited, however busy the pool is. */
export interface History {
  readonly since: number
  readonly days: readonly DayOfUse[]
  /** The median time that a member takes to start. It outlasts a day on which the pool has had none. */
  readonly startSeconds?: number | undefined
  /** Set if this history has begun because the stored one could not be read. */
  readonly isAfterDamage?: true | undefined
}

/** A time in which nobody could use the pool, because Kobe's own clusters were stopped, or which the clock has jumped over. */
export interface Stop {
  readonly from: number
  readonly to: number
}

/** Returns the seconds from `from` until `to` that lie in none of the stops, which must not overlap. */
export const usableSeconds = (from: number, to: number, stops: readonly Stop[] = []): number =>
  stops.reduce(
    (left, stop) => left - Math.max(0, Math.min(to, stop.to) - Math.max(from, stop.from)),
    Math.max(0, to - from),
  )

export interface UsageRecord {
  readonly history?: History | undefined
  readonly stops?: readonly Stop[] | undefined
  /** The time from which the entries are complete. */
  readonly since: number
  readonly leases: readonly LeaseEntry[]
  readonly members: readonly MemberEntry[]
}

/** The most finished leases, and the most finished members, that a record keeps. The record of a busier pool covers less than a day. */
export const MAX_ENTRIES = 5_000

export const toSeconds = (ms: number): number => Math.floor(ms / 1000)
export const entryId = (uid: string): string => uid.slice(-12)

export function secondsAt(timestamp: string | undefined): number | undefined {
  const ms = parseTimestamp(timestamp)
  return ms === undefined ? undefined : toSeconds(ms)
}

interface Sighting<Entry> {
  readonly known: Entry | undefined
  readonly isDeleted: boolean
  readonly now: number
}

/** A lease's cluster is closed at its expiry, even if no operator runs to end the lease. */
function endOf({ status }: ClusterLease, now: number): number {
  const [boundAt, endedAt = now, expiresAt] = [status?.boundAt, status?.endedAt, status?.expiresAt].map(secondsAt)
  return boundAt === undefined || expiresAt === undefined ? endedAt : Math.min(endedAt, Math.max(boundAt, expiresAt))
}

/** Returns the usage entry for a lease. `settingAt` returns the pool setting that makes a lease wait at a given queue position. */
export function leaseEntry(
  lease: ClusterLease,
  { known, isDeleted, now }: Sighting<LeaseEntry>,
  settingAt: (place: number) => SizeSetting,
): LeaseEntry {
  const { metadata, status } = lease
  const reason = findCondition(status?.conditions, ConditionType.Bound)?.reason
  // A cause other than `warm` is not overwritten. When the lease reaches the front of the queue, the cause would read
  // `warm` and hide what delayed it before.
  const isSettled = !isPending(lease) || (known?.cause ?? 'warm') !== 'warm'
  const causeNow = (): string | undefined => {
    if (reason === Reason.AllLeased) return 'ceiling'
    if (reason === Reason.ClientSilent) return known?.cause
    return reason === Reason.Warming ? settingAt(status?.queuePosition ?? 1) : reason
  }
  return omitUndefined({
    id: entryId(metadata.uid),
    createdAt: secondsAt(metadata.creationTimestamp) ?? now,
    boundAt: secondsAt(status?.boundAt),
    endedAt: isDeleted || !isActive(lease) ? (known?.endedAt ?? endOf(lease, now)) : undefined,
    timedOut: reason === Reason.QueueTimeout || known?.timedOut,
    cause: isSettled ? known?.cause : causeNow(),
    team: teamOf(lease),
  })
}

const TIMEOUTS: readonly unknown[] = [Reason.CreatingTimeout, Reason.BootstrapTimeout]

/** The first sight of a member's end says why it has ended. One that is first seen while it is recycled may have had a lease. */
function wasteOf(instance: ClusterInstance, known: MemberEntry | undefined): Waste | undefined {
  const { readySince, phase, conditions } = instance.status ?? {}
  if (known?.endedAt !== undefined) return known.waste
  if (bucketOf(instance) === 'leased') return undefined
  if (readySince) return known && 'NeverLeased'
  const reason = findCondition(conditions, ConditionType.Ready)?.reason
  if (TIMEOUTS.includes(reason)) return 'TimedOut'
  return phase === 'Failed' || reason === Reason.UnhealthyMember ? 'Failed' : 'NeverLeased'
}

/** Returns the usage entry for a member, or undefined while it is being created, or if it was built for a snapshot. */
export function memberEntry(
  instance: ClusterInstance,
  { known, isDeleted, now }: Sighting<MemberEntry>,
): MemberEntry | undefined {
  const { metadata, status } = instance
  const bucket = isDeleted ? 'deleted' : bucketOf(instance)
  if (isGolden(instance) || bucket === 'creating') return undefined
  const readyAt = secondsAt(status?.readySince)
  const leftAt = secondsAt(status?.phase === 'Ready' ? undefined : status?.stateSince) ?? now
  const end = bucket !== 'ready' && {
    endedAt: known?.endedAt ?? leftAt,
    waste: wasteOf(instance, known),
  }
  return omitUndefined<MemberEntry>({
    id: entryId(metadata.uid),
    createdAt: secondsAt(metadata.creationTimestamp) ?? now,
    readyAt,
    ...end,
    recycleSeconds: isDeleted && status?.phase === 'Recycling' ? now - leftAt : undefined,
  })
}

const NOT_FOR_MEMBERS: ReadonlySet<unknown> = new Set([Reason.QuotaReached, Reason.NotAllowed, Reason.TeamLimit])

/**
 * The longest wait that counts as being served at once. Timestamps have only whole seconds, so even a lease that got a
 * Ready member can seem to have waited one second.
 */
export const AT_ONCE_SECONDS = 1

export const waitOf = ({ createdAt, boundAt, endedAt }: LeaseEntry, now: number): number =>
  Math.max(0, (boundAt ?? endedAt ?? now) - createdAt)

/** Returns when a lease began to need a member, if it has. One that waits for its AccessPolicy or its team needs none yet. */
export function arrivalOf(lease: LeaseEntry, now: number): number | undefined {
  const { createdAt, boundAt, cause } = lease
  if (NOT_FOR_MEMBERS.has(cause)) return boundAt
  return boundAt === undefined && waitOf(lease, now) <= AT_ONCE_SECONDS ? undefined : createdAt
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value)

const isDay = (one: DayOfUse | null): boolean =>
  isCount(one?.day) &&
  [one?.requests, one?.idleSeconds].every((list) => Array.isArray(list) && list.every(isCount)) &&
  Array.isArray(one?.heldSeconds) &&
  one.heldSeconds.every((pair) => typeof pair?.[0] === 'string' && isCount(pair[1]))

/** Returns a stored record, or undefined if somebody has damaged it. The pool then keeps its own size, and recording starts again. */
export function intactRecord(stored: UsageRecord | null | undefined): UsageRecord | undefined {
  const { since, leases, members, stops = [], history = { since, days: [] } } = stored ?? {}
  const hasEntries = [leases, members].every(
    (list) => Array.isArray(list) && list.every((one) => isCount(one?.createdAt)),
  )
  const hasDays = isCount(history?.since) && Array.isArray(history.days) && history.days.every(isDay)
  const hasStops = Array.isArray(stops) && stops.every((one) => [one?.from, one?.to].every(isCount))
  return ([isCount(since), hasEntries, hasDays, hasStops].every(Boolean) && stored) || undefined
}

/** Merges the stored record with what this process has seen since it started. */
export function mergeUsage(stored: UsageRecord | undefined, seen: UsageRecord): UsageRecord {
  if (stored === undefined) return seen
  const latest = (entries: readonly UsageEntry[]): number =>
    entries.reduce((last, { createdAt, endedAt = createdAt }) => Math.max(last, endedAt), stored.since)
  const storedAt = Math.max(latest(stored.leases), latest(stored.members))
  const merge = <Entry extends UsageEntry>(before: readonly Entry[], after: readonly Entry[]): Entry[] => {
    const added = new Map(after.map((entry) => [entry.id, entry]))
    const kept = before.map((entry) => {
      const newer = added.get(entry.id)
      added.delete(entry.id)
      // If this process has never seen the object, it is assumed to have ended at the last time that the previous process recorded.
      return newer === undefined
        ? { ...entry, endedAt: entry.endedAt ?? Math.max(storedAt, entry.countedUntil ?? 0) }
        : { ...entry, ...newer, ...(entry.endedAt && entry) }
    })
    return [...kept, ...added.values()]
  }
  // A request that was waiting at the last write before a crash may well have been served, so it does not count as cancelled.
  const present = new Set(seen.leases.map(({ id }) => id))
  const hasKnownOutcome = ({ id, boundAt, endedAt }: LeaseEntry): boolean =>
    (boundAt ?? endedAt) !== undefined || present.has(id)
  return {
    ...stored,
    leases: merge(stored.leases.filter(hasKnownOutcome), seen.leases),
    members: merge(stored.members, seen.members),
  }
}

/** Drops the entries that ended more than a day ago, and the oldest ones beyond `MAX_ENTRIES`. */
export function trimUsage<Kept extends UsageRecord>(record: Kept, now: number): Kept {
  const fitsFrom = (entries: readonly UsageEntry[]): number =>
    (entries.flatMap(({ endedAt }) => endedAt ?? []).sort((a, b) => b - a)[MAX_ENTRIES - 1] ?? -1) + 1
  const since = Math.max(record.since, now - toSeconds(DAY_MS), fitsFrom(record.leases), fitsFrom(record.members))
  const isKept = ({ endedAt = since }: UsageEntry): boolean => endedAt >= since
  const stops = record.stops?.filter(({ to }) => to > since)
  return { ...record, since, stops, leases: record.leases.filter(isKept), members: record.members.filter(isKept) }
}
