/** Parses the `--until` option of `kobe node maintain` and `kobe node retire`. */

import { parseDate } from '../../../../base/calendar-day.ts'
import { parseTypedDuration } from '../../../define-command.ts'
import { usageError } from '../../../user-error.ts'

const TIME_OF_DAY = /^([01]?\d|2[0-3]):([0-5]\d)$/
const DATE_AND_TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d)?(Z|[+-]\d\d:\d\d)?$/

/**
 * A time of day that is more hours ahead than this counts as past. Otherwise a run with `--until 05:30` that starts at
 * 05:35 would go on until the next morning.
 */
const MAX_HOURS_AHEAD = 18

function nextTimeOfDay(hours: number, minutes: number, now: number): number {
  const moment = new Date(now)
  moment.setHours(hours, minutes, 0, 0)
  if (moment.getTime() <= now) moment.setDate(moment.getDate() + 1)
  return moment.getTime() - now > MAX_HOURS_AHEAD * 3_600_000 ? now : moment.getTime()
}

function parseMoment(text: string, now: number): number {
  const [, hours, minutes] = TIME_OF_DAY.exec(text) ?? []
  if (hours !== undefined) return nextTimeOfDay(Number(hours), Number(minutes), now)
  if (DATE_AND_TIME.test(text)) return parseDate(text.replace(' ', 'T'))
  return /^\d+$/.test(text) ? Number.NaN : now + (parseTypedDuration(text) ?? Number.NaN)
}

/** Returns the time of `--until` in epoch milliseconds. A time without a zone is local time. */
export function parseUntil(text: string | undefined, now: number): number | undefined {
  if (text === undefined) return undefined
  const moment = parseMoment(text, now)
  if (moment > now) return moment
  const flaw = DATE_AND_TIME.test(text)
    ? 'names a day or time that does not exist'
    : 'is neither a time nor a duration above zero'
  throw usageError(
    `--until ${text} ${Number.isNaN(moment) ? flaw : 'has passed'}`,
    `give a duration such as 2h, a time in the next ${MAX_HOURS_AHEAD} hours such as 05:30, or a date and time such as 2030-01-31T05:30Z`,
  )
}
