/** Maintains the usage record of a pool's leases and members. Times are epoch seconds, which is the precision of Kubernetes timestamps. */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { DAY_MS } from '../../base/day.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isActive, isPending } from '../lease/lease-state.ts'
import type { SizeSetting } from '../pool/limiting-setting.ts'
import { bucketOf, isGolden } from '../pool/member.ts'

export interface UsageEntry {
  /** The last 12 characters of the object's UID. */
  readonly id: string
  readonly createdAt: number
  /** The time at which the lease ended, or the member stopped being idle. */
  readonly endedAt?: number
}

export interface LeaseEntry extends UsageEntry {
  readonly boundAt?: number
  readonly timedOut?: true
  /** The reason why the lease waited: a `SizeSetting`, or else the reason from its status. */
  readonly cause?: string
}

export interface MemberEntry extends UsageEntry {
  readonly readyAt: number
  /** How long the member took to be destroyed, during which it still counted towards the pool's limit. */
  readonly recycleSeconds?: number
}

export interface UsageRecord {
  /** The time from which the record is complete. */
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
    endedAt: isDeleted || !isActive(lease) ? (known?.endedAt ?? secondsAt(status?.endedAt) ?? now) : undefined,
    timedOut: reason === Reason.QueueTimeout || known?.timedOut,
    cause: isSettled ? known?.cause : causeNow(),
  })
}

/** Returns the usage entry for a member, or undefined if the member has never been Ready or was built for a snapshot. */
export function memberEntry(
  instance: ClusterInstance,
  { known, isDeleted, now }: Sighting<MemberEntry>,
): MemberEntry | undefined {
  const { metadata, status } = instance
  const readyAt = secondsAt(status?.readySince)
  if (readyAt === undefined || isGolden(instance)) return undefined
  const leftAt = status?.phase === 'Ready' ? now : (secondsAt(status?.stateSince) ?? now)
  return omitUndefined({
    id: entryId(metadata.uid),
    createdAt: secondsAt(metadata.creationTimestamp) ?? readyAt,
    readyAt,
    endedAt: isDeleted || bucketOf(instance) !== 'ready' ? (known?.endedAt ?? leftAt) : undefined,
    recycleSeconds: isDeleted && status?.phase === 'Recycling' ? now - leftAt : undefined,
  })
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
        ? { ...entry, endedAt: entry.endedAt ?? storedAt }
        : { ...entry, ...newer, ...(entry.endedAt && entry) }
    })
    return [...kept, ...added.values()]
  }
  return {
    since: stored.since,
    leases: merge(stored.leases, seen.leases),
    members: merge(stored.members, seen.members),
  }
}

/** Drops the entries that ended more than a day ago, and the oldest ones beyond `MAX_ENTRIES`. */
export function trimUsage(record: UsageRecord, now: number): UsageRecord {
  const fitsFrom = (entries: readonly UsageEntry[]): number =>
    (entries.flatMap(({ endedAt }) => endedAt ?? []).sort((a, b) => b - a)[MAX_ENTRIES - 1] ?? -1) + 1
  const since = Math.max(record.since, now - toSeconds(DAY_MS), fitsFrom(record.leases), fitsFrom(record.members))
  const isKept = ({ endedAt = since }: UsageEntry): boolean => endedAt >= since
  return { ...record, since, leases: record.leases.filter(isKept), members: record.members.filter(isKept) }
}
