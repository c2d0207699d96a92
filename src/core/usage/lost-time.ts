/** Keeps the time in which Kobe was stopped, and the times of a wrong clock, out of a usage record. */
import { BIN_SECONDS, binsOf, dayOf, type FullRecord } from './history.ts'
import type { DayOfUse, LeaseEntry, MemberEntry, Stop, UsageRecord } from './record.ts'

/** How far the clocks of Kobe and its host may differ before a time counts as wrong. */
export const MAX_SKEW_SECONDS = 300

const TIMES = ['createdAt', 'boundAt', 'readyAt', 'endedAt'] as const
type Timed = LeaseEntry & MemberEntry

/** Returns the last time that a record knows of. Each write sets it, as long as the pool has an idle member or a lease. */
export const lastKnown = ({ since, leases, members, stops = [] }: UsageRecord): number =>
  [...leases, ...members].reduce(
    (last, { createdAt, endedAt = createdAt, countedUntil = 0 }) => Math.max(last, endedAt, countedUntil),
    stops.at(-1)?.to ?? since,
  )

/** Returns the record with these further stops, joined where they overlap. */
export function withStops(record: UsageRecord, more: readonly Stop[]): UsageRecord {
  const all = [...(record.stops ?? []), ...more].filter(({ from, to }) => from < to).sort((a, b) => a.from - b.from)
  const stops: Stop[] = []
  for (const stop of all) {
    const last = stops.at(-1)
    if (last === undefined || stop.from > last.to) stops.push(stop)
    else stops[stops.length - 1] = { from: last.from, to: Math.max(last.to, stop.to) }
  }
  return stops.length === 0 ? record : { ...record, stops }
}

/**
 * Returns an entry without times that lie in the future, or that were just stamped by a clock which is `lag` seconds
 * behind. `known` is what was recorded of the same object before.
 */
export function withRightTimes<Entry extends Timed>(entry: Entry, now: number, known?: Entry, lag = 0): Entry {
  const right = TIMES.flatMap((field) => {
    const [time, before] = [entry[field], known?.[field]]
    if (time === undefined) return []
    if (known?.isCorrected && before !== undefined) return [[field, before]]
    const isBehind = lag > MAX_SKEW_SECONDS && before === undefined && time < now - MAX_SKEW_SECONDS
    return time > now + MAX_SKEW_SECONDS || isBehind ? [[field, now]] : []
  })
  return right.length === 0 ? entry : { ...entry, ...Object.fromEntries(right), isCorrected: true }
}

/** Returns the record with no beginning or entry in the future. Counting it then takes back the hours of that future. */
export function notAhead(record: UsageRecord, now: number): UsageRecord {
  const { since, leases, members, history } = record
  const start = (time: number): number => (time > now + MAX_SKEW_SECONDS ? now : time)
  return {
    ...record,
    since: start(since),
    history: history && { ...history, since: start(history.since) },
    leases: leases.map((one) => withRightTimes(one, now)),
    members: members.map((one) => withRightTimes(one, now)),
  }
}

/** Removes the stops and requests of the future from a record that has been counted. */
export function withoutFuture(record: FullRecord, now: number): FullRecord {
  const horizon = now + MAX_SKEW_SECONDS
  const until = (one: DayOfUse): DayOfUse => {
    const past = binsOf(one).filter(([bin]) => bin * BIN_SECONDS <= horizon)
    return { ...one, requests: one.requests.slice(0, 2 * past.length) }
  }
  const days = record.history.days
    .filter(({ day }) => day <= dayOf(horizon))
    .map((one) => (one.day < dayOf(now) ? one : until(one)))
  const stops = record.stops?.filter(({ from }) => from < now).map(({ from, to }) => ({ from, to: Math.min(to, now) }))
  return { ...record, stops, history: { ...record.history, days } }
}
