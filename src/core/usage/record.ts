/** What is recorded about the leases and members of a pool. Times are epoch seconds, as precise as those of Kubernetes. */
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
  /** The end of the object's UID. */
  readonly id: string
  readonly createdAt: number
  /** When the lease ended, or the member stopped being idle. */
  readonly endedAt?: number
}

export interface LeaseEntry extends UsageEntry {
  readonly boundAt?: number
  readonly timedOut?: true
  /** Why it waited: a `SizeSetting`, or else the reason in its status. */
  readonly cause?: string
}

export interface MemberEntry extends UsageEntry {
  readonly readyAt: number
  /** For how long it kept its place in the pool while it was destroyed. */
  readonly recycleSeconds?: number
}

export interface UsageRecord {
  /** The record is complete from this time on. */
  readonly since: number
  readonly leases: readonly LeaseEntry[]
  readonly members: readonly MemberEntry[]
}

/** Of leases, and of members. The record of a busier pool covers less than a day. */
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

/** `settingAt` returns the setting that holds up a place in the queue. */
export function leaseEntry(
  lease: ClusterLease,
  { known, isDeleted, now }: Sighting<LeaseEntry>,
  settingAt: (place: number) => SizeSetting,
): LeaseEntry {
  const { metadata, status } = lease
  const reason = findCondition(status?.conditions, ConditionType.Bound)?.reason
  // Every lease reaches the front of the queue in the end, which must not hide what has kept it from there.
  const isSettled = !isPending(lease) || (known?.cause ?? 'warm') !== 'warm'
  const causeNow = (): string | undefined => {
    if (reason === Reason.AllLeased) return 'ceiling'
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

/** Undefined for a member that could never be leased. */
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

/** Joins the stored record with what one process has seen since it started. */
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
      // If this process has never seen the object, it went soon after the last write of the previous one.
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

/** Drops what ended more than a day ago, or does not fit. */
export function trimUsage(record: UsageRecord, now: number): UsageRecord {
  const fitsFrom = (entries: readonly UsageEntry[]): number =>
    (entries.flatMap(({ endedAt }) => endedAt ?? []).sort((a, b) => b - a)[MAX_ENTRIES - 1] ?? -1) + 1
  const since = Math.max(record.since, now - toSeconds(DAY_MS), fitsFrom(record.leases), fitsFrom(record.members))
  const isKept = ({ endedAt = since }: UsageEntry): boolean => endedAt >= since
  return { ...record, since, leases: record.leases.filter(isKept), members: record.members.filter(isKept) }
}
