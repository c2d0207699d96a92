/**
 * Forecasts how many members a pool should keep Ready. For each time of day and each size, it estimates the *yield* of
 * the last member of that size: how many requests it serves at once while it waits. The least idle time for a given
 * share results if the pool keeps exactly the members whose yield reaches one threshold.
 *
 * The threshold is found by asking what each past day would have got from the other days alone. A forecast that had
 * seen the day that it is judged on would promise too much.
 */
import { Depths, SLOT_SECONDS, SLOTS_PER_DAY, type Supply } from './depths.ts'
import { DAY_SECONDS, MAX_DEMAND_DAYS } from './history.ts'
import type { History } from './record.ts'

export interface Goal extends Supply {
  /** The share of the requests to serve at once, between 0 and 1. */
  readonly share: number
}

/** How many slots of all like days together estimate a time of day. Fewer would follow chance, and more would blur the morning. */
const SAMPLE_SLOTS = 240
const MAX_WINDOW_SLOTS = 36
/** Today's last hour counts as one more like day, so that the forecast follows a day that is unusual. */
const RECENT_SLOTS = 12
/** A day with less than this share of a usual day's requests is a holiday, and says nothing about the next working day. */
const QUIET_SHARE = 0.25
/** The share of the tolerated waits that is left for what depths do not show, such as members that fail. */
const RESERVE = 0.2
export const MIN_REQUESTS = 20

const dayOfSlot = (slot: number): number => Math.floor(slot / SLOTS_PER_DAY)
/** The epoch was a Thursday. */
const isWeekend = (day: number): boolean => (day + 3) % 7 >= 5

const sumOf = (counts: Float64Array): number => counts.reduce((sum, count) => sum + count, 0) - (counts[0] ?? 0)

/** What the like days have seen around one time of day. `recurs` counts the days that have reached each level just then. */
type Sample = Record<'before' | 'after' | 'during' | 'recurs', Float64Array>

/** Returns the requests for each member and slot. A member is of use only together with all smaller ones, so those yield at least as much. */
function yieldsOf(sizes: readonly number[], counts: Float64Array, more?: Float64Array): Float64Array {
  const countOf = (level: number): number => (counts[level] ?? 0) + (more?.[level] ?? 0)
  const slots = countOf(0) || 1
  const yields = new Float64Array(sizes.length)
  for (let level = sizes.length - 1, most = 0; level > 0; level--) {
    most = Math.max(most, countOf(level) / slots / ((sizes[level] ?? 0) - (sizes[level - 1] ?? 0)))
    yields[level] = most
  }
  return yields
}

export class Forecast {
  readonly #goal: Goal
  readonly #depths: Depths
  /** The past weekdays, and the past days of weekends, without holidays. */
  readonly #likeDays: ReadonlyMap<boolean, readonly number[]>
  readonly #samples = new Map<number, Sample>()
  readonly #threshold: number

  /** Learns from the requests until `now`. */
  constructor(history: History, goal: Goal, now: number) {
    this.#goal = goal
    this.#depths = new Depths(history, goal, Math.max(history.since, now - MAX_DEMAND_DAYS * DAY_SECONDS), now)
    const [first, today] = [dayOfSlot(this.#depths.first), dayOfSlot(this.#depths.last)]
    const days = Map.groupBy(
      Array.from({ length: today - first }, (_, at) => first + at),
      isWeekend,
    )
    this.#likeDays = new Map([...days].map(([kind, own]) => [kind, this.#withoutHolidays(own)]))
    this.#threshold = this.#findThreshold()
  }

  /** False while the history has too few requests to forecast anything. */
  get hasLearned(): boolean {
    return Number.isFinite(this.#threshold)
  }

  /** Returns how many past days are like the one of this time. */
  likeDaysAt(at: number): { count: number; isWeekend: boolean } {
    const kind = isWeekend(dayOfSlot(this.#depths.slotOf(at)))
    return { count: this.#likeDays.get(kind)?.length ?? 0, isWeekend: kind }
  }

  /**
   * Returns the size to put in force at a time, which is the largest of those that the pool must begin to fill for.
   * `history` has the requests of the hour before. Without it, the like days alone decide. For a past time, this is
   * what the other days would have forecast.
   */
  sizeAt(at: number, history?: History): number {
    const { startSeconds, maxConcurrentCreates } = this.#goal
    const recent = history && this.#recent(history, at)
    const present = this.#sizeIn(this.#depths.slotOf(at), recent)
    const leadOf = (wanted: number): number =>
      Math.max(1, Math.ceil((wanted - present) / maxConcurrentCreates)) * startSeconds
    const longest = Math.min(leadOf(this.#depths.sizes.at(-1) ?? 0), MAX_WINDOW_SLOTS * SLOT_SECONDS)
    let size = present
    for (let ahead = 0; ahead < longest; ahead += SLOT_SECONDS) {
      const wanted = this.#sizeIn(this.#depths.slotOf(at + ahead + SLOT_SECONDS), recent)
      if (ahead < leadOf(wanted)) size = Math.max(size, wanted)
    }
    return size
  }

  #recent(history: History, at: number): Float64Array {
    const slot = this.#depths.slotOf(at)
    // The depths of the last hour depend on the members that were being created when it began.
    const from = Math.min(at, Math.max(history.since, at - 2 * RECENT_SLOTS * SLOT_SECONDS))
    const depths = slot <= this.#depths.last ? this.#depths : new Depths(history, this.#goal, from, at)
    const counts = depths.counts(slot - RECENT_SLOTS, slot)
    return Float64Array.from(this.#depths.sizes, (_size, level) => counts[level] ?? 0)
  }

  #withoutHolidays(days: readonly number[]): number[] {
    const rates = days.map((day) => {
      const counts = this.#depths.counts(day * SLOTS_PER_DAY, (day + 1) * SLOTS_PER_DAY)
      return sumOf(counts) / (counts[0] || 1)
    })
    const usual = rates.toSorted((a, b) => b - a)[Math.floor(rates.length / 4)] ?? 0
    return days.filter((_day, at) => (rates[at] ?? 0) >= usual * QUIET_SHARE)
  }

  #addDay(sample: Sample, slot: number, weight: number): Sample {
    const depths = this.#depths
    const days = this.#likeDays.get(isWeekend(dayOfSlot(slot)))?.length ?? 1
    const window = Math.min(MAX_WINDOW_SLOTS, Math.ceil(SAMPLE_SLOTS / days))
    depths.addTo(sample.before, slot - window + 1, slot + 1, weight)
    depths.addTo(sample.after, slot, slot + window, weight)
    const during = depths.counts(slot, slot + 1)
    const deepest = during.findLastIndex((count) => count > 0)
    for (const [level, count] of during.entries()) {
      sample.during[level] = (sample.during[level] ?? 0) + weight * count
      sample.recurs[level] = (sample.recurs[level] ?? 0) + (level <= deepest ? weight : 0)
    }
    return sample
  }

  /** Returns the sample of the like days of a slot, without the slot's own day. */
  #sampleFor(slot: number): Sample {
    const day = dayOfSlot(slot)
    const [time, days = []] = [slot - day * SLOTS_PER_DAY, this.#likeDays.get(isWeekend(day))]
    const all = this.#samples.getOrInsertComputed(isWeekend(day) ? -1 - time : time, () => {
      const none = (): Float64Array => new Float64Array(this.#depths.sizes.length)
      const empty = { before: none(), after: none(), during: none(), recurs: none() }
      return days.reduce((sample, other) => this.#addDay(sample, other * SLOTS_PER_DAY + time, 1), empty)
    })
    if (!days.includes(day)) return all
    const copy = {
      before: all.before.slice(),
      after: all.after.slice(),
      during: all.during.slice(),
      recurs: all.recurs.slice(),
    }
    return this.#addDay(copy, slot, -1)
  }

  /**
   * Returns the yield of each level in a slot. The smaller of the yields before and after it counts, so that a burst does
   * not spread to the hours around it. The slot's own yield counts if most like days have reached that level just then.
   */
  #yields(slot: number, recent: Float64Array | undefined): Float64Array {
    const { before, after, during, recurs } = this.#sampleFor(slot)
    const { sizes } = this.#depths
    const [early, late] = [yieldsOf(sizes, before, recent), yieldsOf(sizes, after, recent)]
    const mostDays = Math.max(2, (recurs[0] ?? 0) / 2)
    const habit = yieldsOf(
      sizes,
      during.map((count, level) => (level === 0 || (recurs[level] ?? 0) >= mostDays ? count : 0)),
    )
    return habit.map((own, level) => Math.max(own, Math.min(early[level] ?? 0, late[level] ?? 0)))
  }

  #sizeIn(slot: number, recent: Float64Array | undefined): number {
    return this.#depths.sizes[this.#yields(slot, recent).findLastIndex((one) => one >= this.#threshold)] ?? 0
  }

  /** Counts the past requests by the yield of the member that they needed. Those beyond the pool's limit are not among them. */
  #requestsByYield(): Map<number, number> {
    const depths = this.#depths
    const requests = new Map<number, number>()
    const slots = Array.from({ length: depths.last - depths.first + 1 }, (_, at) => depths.first + at)
    for (const slot of slots.filter((one) => sumOf(depths.counts(one, one + 1)) > 0)) {
      const counts = depths.counts(slot, slot + 1).fill(0, 0, 1)
      this.#yields(slot, depths.counts(slot - RECENT_SLOTS, slot)).forEach((one, level) => {
        if (counts[level]) requests.set(one, (requests.get(one) ?? 0) + counts[level])
      })
    }
    return requests
  }

  #findThreshold(): number {
    const requests = this.#requestsByYield()
    const total = requests.values().reduce((sum, count) => sum + count, 0)
    let missing = total < MIN_REQUESTS ? 0 : total * (1 - (1 - this.#goal.share) * (1 - RESERVE))
    let threshold = Number.POSITIVE_INFINITY
    for (const one of Float64Array.from(requests.keys()).sort().reverse()) {
      if (missing <= 0 || one <= 0) break
      threshold = one
      missing -= requests.get(one) ?? 0
    }
    return threshold
  }
}
