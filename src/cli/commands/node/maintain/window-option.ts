/** Parses the `--window` option of `kobe node maintain` and `kobe node retire`. */

import { WEEKDAYS, type WeeklyWindow } from '../../../../api/v1alpha1/weekly-window.ts'
import { canonicalZone } from '../../../../base/canonical-zone.ts'
import { usageError } from '../../../user-error.ts'

const TIME = '(?:[01]?\\d|2[0-3]):[0-5]\\d'
const SYNTAX = new RegExp(`^(?:([a-z,\\- ]+?)\\s+)?(${TIME})\\s*[-–]\\s*(${TIME}|24:00)\\s+(\\S+)$`, 'i')

/** Returns the days of a range such as `Sat-Mon`, or of a single day. It is empty if that cannot be read. */
function daysOf(range: string): (typeof WEEKDAYS)[number][] {
  const ends = range
    .split('-')
    .map((day) => WEEKDAYS.findIndex((one) => one.toLowerCase() === day.trim().toLowerCase()))
  const [first = -1, last = first] = ends
  if (ends.length > 2 || ends.includes(-1)) return []
  return [...WEEKDAYS, ...WEEKDAYS].slice(first, (last < first ? last + WEEKDAYS.length : last) + 1)
}

export function parseWindow(text: string): WeeklyWindow {
  const refuse = (flaw: string): never => {
    throw usageError(
      `--window '${text}' ${flaw}`,
      "write it like '03:00-06:00 Europe/Berlin' or 'Mon-Fri,Sun 22:00-02:00 UTC'",
    )
  }
  const [, days, start = '', end = '', zone = ''] =
    SYNTAX.exec(text.trim()) ?? refuse('is not a pair of times with a time zone')
  const timeZone = canonicalZone(zone) ?? refuse('has an unknown time zone, or an abbreviation')
  const ranges = days?.split(',').map(daysOf)
  if (ranges?.some((range) => range.length === 0)) refuse(`has other days than ${WEEKDAYS.join(', ')}`)
  return {
    ...(ranges && { days: ranges.flat() }),
    start: start.padStart(5, '0'),
    end: end.replace('24:', '00:').padStart(5, '0'),
    timeZone,
  }
}
