/**
 * Finds the periods in which a weekly window is open. A window opens when the local clock first reaches its start and
 * closes when it first reaches its end, so it opens once a day even if daylight saving time repeats an hour. An hour
 * that daylight saving time skips is not part of any window.
 */
import { WEEKDAYS, type WeeklyWindow } from '../../api/v1alpha1/weekly-window.ts'
import { DAY_MS } from '../../base/day.ts'
import { type Interval, offsetIntervals } from './time-zone.ts'

const timeOfDayMs = (text: string): number => (Number(text.slice(0, 2)) * 60 + Number(text.slice(3))) * 60_000

/** Returns the periods in which the window is open, cut to the given range. Some of them may be empty. */
export function occurrences(window: WeeklyWindow, { start, end }: Interval): Interval[] {
  const opens = timeOfDayMs(window.start)
  const length = (timeOfDayMs(window.end) - opens + DAY_MS) % DAY_MS || DAY_MS
  // The search starts two days early, to include a window that opened yesterday in any time zone.
  const margin = 2 * DAY_MS
  const pieces = offsetIntervals(window.timeZone ?? 'UTC', { start: start - margin, end })
  const firstReached = (local: number): number => {
    const piece = pieces.find((one) => local < one.end + one.offsetMs)
    return piece === undefined ? end : Math.max(start, piece.start, local - piece.offsetMs)
  }
  const intervals: Interval[] = []
  for (let day = Math.floor((start - margin) / DAY_MS); day * DAY_MS < end + DAY_MS; day += 1) {
    // Day 0 of the epoch was a Thursday.
    if (window.days?.some((name) => name === WEEKDAYS[(day + 3) % 7]) === false) continue
    const opening = day * DAY_MS + opens
    intervals.push({ start: firstReached(opening), end: firstReached(opening + length) })
  }
  return intervals
}

/** Returns the intervals sorted and merged, without the empty ones. */
export function union(intervals: readonly Interval[]): Interval[] {
  const merged: { start: number; end: number }[] = []
  for (const { start, end } of intervals.filter((one) => one.start < one.end).sort((a, b) => a.start - b.start)) {
    const last = merged.at(-1)
    if (last !== undefined && start <= last.end) last.end = Math.max(last.end, end)
    else merged.push({ start, end })
  }
  return merged
}
