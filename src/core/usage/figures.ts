/** Computes from a pool's usage record how well the pool has served its leases. Times are epoch seconds. */
import {
  AT_ONCE_SECONDS,
  type LeaseEntry,
  type MemberEntry,
  type UsageRecord,
  usableSeconds,
  WASTES,
  type Waste,
  waitOf,
} from './record.ts'

export interface Service {
  readonly servedAtOnce: number
  readonly timedOut: number
  readonly waitSeconds: { readonly median: number; readonly p95: number; readonly longest: number }
  readonly idleHours: number
}

export interface Interval {
  readonly from: number
  readonly leased: number
  readonly queued: number
  readonly wanted: number
  readonly idle: number
  readonly timedOut: number
}

/** Returns a percentile by the nearest-rank method, or 0 if there are no values. `share` is between 0 and 1. */
export const percentile = (values: readonly number[], share: number): number =>
  Float64Array.from(values).sort()[Math.ceil(values.length * share) - 1] ?? 0

const toHours = (seconds: number): number => Math.round(seconds / 360) / 10

export const serviceOf = (waits: readonly number[], timedOut: number, idleSeconds: number): Service => ({
  servedAtOnce: waits.filter((seconds) => seconds <= AT_ONCE_SECONDS).length,
  timedOut,
  waitSeconds: { median: percentile(waits, 0.5), p95: percentile(waits, 0.95), longest: percentile(waits, 1) },
  idleHours: toHours(idleSeconds),
})

/**
 * Returns the leases that were created during the recorded period. Older leases are in the record only because they
 * were still active when it began.
 */
export const requestedLeases = ({ leases, since }: UsageRecord): LeaseEntry[] =>
  leases.filter(({ createdAt }) => createdAt >= since)

export const idleSecondsIn = ({ members, stops }: UsageRecord, from: number, to: number): number =>
  members.reduce(
    (sum, { readyAt = to, endedAt = to }) => sum + usableSeconds(Math.max(from, readyAt), Math.min(to, endedAt), stops),
    0,
  )

/** Returns how long a member was being created. */
export const startSecondsOf = ({ createdAt, readyAt, endedAt = createdAt }: MemberEntry): number =>
  (readyAt ?? endedAt) - createdAt

/** Returns the members that were thrown away without a lease, and the hours that their creation took. */
export const wasteIn = ({ members }: UsageRecord): { cause: Waste; members: number; hours: number }[] =>
  WASTES.flatMap((cause) => {
    const own = members.filter(({ waste }) => waste === cause)
    const seconds = own.reduce((sum, member) => sum + startSecondsOf(member), 0)
    return own.length === 0 ? [] : { cause, members: own.length, hours: toHours(seconds) }
  })

const MAX_INTERVALS = 96

export function intervalsOf(record: UsageRecord, now: number): Interval[] {
  const { since, leases } = record
  const step = Math.max(1, Math.ceil((now - since) / MAX_INTERVALS))
  const length = Math.max(1, Math.ceil((now - since) / step))
  const indexOf = (time: number): number => Math.max(0, Math.min(length - 1, Math.floor((time - since) / step)))
  const peaks = (startOf: (lease: LeaseEntry) => number | undefined, of = leases): number[] => {
    const most = new Array<number>(length).fill(0)
    for (const { from, to, count } of levels(of, startOf, now))
      for (let index = indexOf(from); to > since && index <= indexOf(to - 1); index += 1)
        most[index] = Math.max(most[index] ?? 0, count)
    return most
  }
  const wanted = peaks(({ createdAt }) => createdAt)
  const waits = leases
    .filter((lease) => waitOf(lease, now) > AT_ONCE_SECONDS)
    .map((lease) => ({ ...lease, endedAt: lease.createdAt + waitOf(lease, now) }))
  const queued = peaks(({ createdAt }) => createdAt, waits)
  const timeouts = Map.groupBy(
    requestedLeases(record).filter(({ timedOut }) => timedOut),
    ({ endedAt = now }) => indexOf(endedAt),
  )
  return peaks(({ boundAt }) => boundAt).map((leased, index) => {
    const from = since + index * step
    const to = Math.min(now, from + step)
    const idle = Math.round((10 * idleSecondsIn(record, from, to)) / Math.max(1, to - from)) / 10
    return {
      from,
      leased,
      queued: queued[index] ?? 0,
      wanted: Math.max(leased, wanted[index] ?? 0),
      idle,
      timedOut: timeouts.get(index)?.length ?? 0,
    }
  })
}

/**
 * Returns the number of concurrent leases for each stretch of time, counting each lease from `startOf` to its end.
 * Leases that start and end within the same second count as one lease in that second.
 */
function levels(
  leases: readonly LeaseEntry[],
  startOf: (lease: LeaseEntry) => number | undefined,
  now: number,
): { from: number; to: number; count: number }[] {
  const changes = new Map<number, number>()
  const brief = new Set<number>()
  for (const lease of leases) {
    const [start, end = now + 1] = [startOf(lease), lease.endedAt]
    if (start === undefined) continue
    if (end <= start) brief.add(start)
    else changes.set(start, (changes.get(start) ?? 0) + 1).set(end, (changes.get(end) ?? 0) - 1)
  }
  let count = 0
  const stretches = [...changes]
    .sort(([a], [b]) => a - b)
    .map(([from, change], index, all) => {
      count += change
      return { from, to: all[index + 1]?.[0] ?? from, count }
    })
  return [...stretches, ...[...brief].map((from) => ({ from, to: from + 1, count: 1 }))]
}
