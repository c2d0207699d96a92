/**
 * Adds the entries of a usage record to its history, which has the hours of 100 days and the requests of four weeks.
 * Each entry notes how much of it the history has, so nothing counts twice after a restart or on another replica.
 */

import { DAY_MS } from '../../base/day.ts'
import { percentile, startSecondsOf } from './figures.ts'
import {
  arrivalOf,
  type DayOfUse,
  type History,
  type LeaseEntry,
  type MemberEntry,
  type Stop,
  type UsageEntry,
  type UsageRecord,
  usableSeconds,
} from './record.ts'

export const DAY_SECONDS = DAY_MS / 1000
export const HOUR_SECONDS = 3_600
/** Requests are counted in bins of this length, which limits the size of a day. */
export const BIN_SECONDS = 15
export const MAX_DAYS = 100
export const MAX_DEMAND_DAYS = 28
export const MAX_TEAMS = 100
/** The name under which further teams count, and the leases of releases that did not record a team. */
export const OTHER_TEAMS = '(other)'

export const dayOf = (seconds: number): number => Math.floor(seconds / DAY_SECONDS)

/** Returns the number of requests in each bin of a day that has any, in order. A bin is numbered from the epoch. */
export function binsOf({ day, requests }: DayOfUse): [bin: number, count: number][] {
  const bins: [number, number][] = []
  for (let at = 0, bin = (day * DAY_SECONDS) / BIN_SECONDS; at < requests.length; at += 2) {
    bin += requests[at] ?? 0
    bins.push([bin, requests[at + 1] ?? 0])
  }
  return bins
}

interface Tally {
  readonly bins: Map<number, number>
  readonly held: Map<string, number>
  readonly idleSeconds: number[]
}

/** Unpacks only the days that change, which are usually just today. */
class Ledger {
  readonly #stored: ReadonlyMap<number, DayOfUse>
  readonly #changed = new Map<number, Tally>()
  readonly #teams: Set<string>
  readonly #today: number
  readonly #stops: readonly Stop[] | undefined

  constructor(days: readonly DayOfUse[], today: number, stops: readonly Stop[] | undefined) {
    this.#stops = stops
    const kept = days.filter(({ day }) => day > today - MAX_DAYS)
    this.#stored = new Map(kept.map((one) => [one.day, one]))
    this.#teams = new Set(kept.flatMap(({ heldSeconds }) => heldSeconds.map(([team]) => team)))
    this.#teams.delete(OTHER_TEAMS)
    this.#today = today
  }

  addRequest(at: number): void {
    const { bins } = this.#tally(dayOf(at))
    const bin = Math.floor(at / BIN_SECONDS)
    bins.set(bin, (bins.get(bin) ?? 0) + 1)
  }

  /** Adds a time to a team, or to the idle time if there is none. If `to` is before `from`, it takes that time back. */
  addTime(from: number, to: number, team?: string): void {
    const [start, end] = [Math.min(from, to), Math.max(from, to)]
    const oldest = (this.#today - MAX_DAYS + 1) * 24
    for (let hour = Math.max(Math.floor(start / HOUR_SECONDS), oldest); hour * HOUR_SECONDS < end; hour++) {
      const within = [Math.max(start, hour * HOUR_SECONDS), Math.min(end, (hour + 1) * HOUR_SECONDS)] as const
      // A lease is held during a stop too, as the audit log and the metrics count it.
      const seconds = Math.sign(to - from) * usableSeconds(...within, team === undefined ? this.#stops : [])
      if (seconds === 0) continue
      const { held, idleSeconds } = this.#tally(Math.floor(hour / 24))
      if (team === undefined) idleSeconds[hour % 24] = (idleSeconds[hour % 24] ?? 0) + seconds
      else held.set(team, (held.get(team) ?? 0) + seconds)
    }
  }

  nameOf(team = OTHER_TEAMS): string {
    if (team !== OTHER_TEAMS && this.#teams.size < MAX_TEAMS) this.#teams.add(team)
    return this.#teams.has(team) ? team : OTHER_TEAMS
  }

  get days(): DayOfUse[] {
    const changed = [...this.#changed].map(([day, tally]): [number, DayOfUse] => [day, packed(day, tally)])
    return [...new Map([...this.#stored, ...changed]).values()]
      .map((one) => (one.day < this.#today - MAX_DEMAND_DAYS ? { ...one, requests: [] } : one))
      .sort((a, b) => a.day - b.day)
  }

  #tally(day: number): Tally {
    return this.#changed.getOrInsertComputed(day, () => {
      const stored = this.#stored.get(day)
      return {
        bins: new Map(stored && binsOf(stored)),
        held: new Map(stored?.heldSeconds),
        idleSeconds: Array.from({ length: 24 }, (_, hour) => stored?.idleSeconds[hour] ?? 0),
      }
    })
  }
}

function packed(day: number, { bins, held, idleSeconds }: Tally): DayOfUse {
  const first = (day * DAY_SECONDS) / BIN_SECONDS
  const requests = [...bins]
    .sort(([a], [b]) => a - b)
    .flatMap(([bin, count], at, all) => [bin - (all[at - 1]?.[0] ?? first), count])
  return { day, requests, idleSeconds, heldSeconds: [...held] }
}

export type FullRecord = UsageRecord & { readonly history: History }

/** Returns the record with a history that is complete until `now`. The age of its days is measured at `agedAt`. */
export function withHistory(record: UsageRecord, now: number, agedAt = now): FullRecord {
  const { since } = record
  const history: History = record.history ?? { since, days: [] }
  const ledger = new Ledger(history.days, dayOf(agedAt), record.stops)
  // An entry that has ended before the record begins was counted before it was dropped, although its object may still exist.
  const isPast = ({ endedAt = since, countedUntil = endedAt }: UsageEntry): boolean =>
    record.history !== undefined && Math.max(endedAt, countedUntil) < since
  function count<Entry extends UsageEntry>(entry: Entry, from: number | undefined, team?: () => string): Entry {
    const { countedUntil = from, endedAt = now } = entry
    const until = Math.max(endedAt, from ?? 0)
    if (countedUntil === undefined || countedUntil === until) return entry
    ledger.addTime(countedUntil, until, team?.())
    return { ...entry, countedUntil: until }
  }
  function countLease(lease: LeaseEntry): LeaseEntry {
    const at = lease.isCounted ? undefined : arrivalOf(lease, now)
    if (at !== undefined) ledger.addRequest(at)
    return count<LeaseEntry>(at === undefined ? lease : { ...lease, isCounted: true }, lease.boundAt, () =>
      ledger.nameOf(lease.team),
    )
  }
  const leases = record.leases.map((lease) => (isPast(lease) ? lease : countLease(lease)))
  const members = record.members.map((member): MemberEntry => (isPast(member) ? member : count(member, member.readyAt)))
  const starts = members.filter(({ readyAt }) => readyAt !== undefined).map(startSecondsOf)
  const startSeconds = starts.length === 0 ? history.startSeconds : Math.max(1, percentile(starts, 0.5))
  return { ...record, leases, members, history: { ...history, days: ledger.days, startSeconds } }
}
