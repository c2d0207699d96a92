/** Looks up the UTC offsets of IANA time zones in the runtime's time zone database. */
import { canonicalZone } from '../../base/canonical-zone.ts'
import { DAY_MS } from '../../base/day.ts'

/** A period of time in epoch milliseconds. `end` is exclusive. */
export interface Interval {
  readonly start: number
  readonly end: number
}

interface OffsetInterval extends Interval {
  /** Local time minus UTC. */
  readonly offsetMs: number
}

const offsetFormat = (timeZone: string) => new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })

export const isTimeZone = (timeZone: string): boolean => canonicalZone(timeZone) !== undefined

/** Formats an instant in a time zone, for example as `Sun 02:30 in Europe/Berlin`. */
export function localTime(timeZone: string, instant: number): string {
  const format = new Intl.DateTimeFormat('en-GB', { timeZone, weekday: 'short', hour: '2-digit', minute: '2-digit' })
  return `${format.format(instant)} in ${timeZone}`
}

/** Splits `range` into pieces of at most a day, each with a single offset. */
export function offsetIntervals(timeZone: string, range: Interval): OffsetInterval[] {
  const format = offsetFormat(timeZone)
  const offsetAt = (instant: number): number => {
    const [, sign, hours = '0', minutes = '0'] = /GMT([-+])(\d+):(\d+)/.exec(format.format(instant)) ?? []
    return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000
  }
  const intervals: OffsetInterval[] = []
  for (let start = range.start; start < range.end;) {
    const offsetMs = offsetAt(start)
    const end = firstChange({ start, end: Math.min(start + DAY_MS, range.end) }, (at) => offsetAt(at) !== offsetMs)
    intervals.push({ start, end, offsetMs })
    start = end
  }
  return intervals
}

/**
 * Returns the first instant at which `hasChanged` is true, or `end` if there is none. Bisection works because no time
 * zone changes its offset twice in a day.
 */
function firstChange({ start, end }: Interval, hasChanged: (instant: number) => boolean): number {
  if (!hasChanged(end)) return end
  let before = start
  let after = end
  while (after - before > 1) {
    const middle = before + Math.ceil((after - before) / 2)
    if (hasChanged(middle)) after = middle
    else before = middle
  }
  return after
}
