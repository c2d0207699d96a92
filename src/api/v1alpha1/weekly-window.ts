/** Defines a weekly period in local time, as maintenance windows and the schedule of a pool use it. */
import type { Static, TObject } from '@sinclair/typebox'
import { choice, list, name, optional, text } from '../field.ts'

export const WEEKDAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'] as const

const TIME_OF_DAY = { pattern: '^([01][0-9]|2[0-3]):[0-5][0-9]$', maxLength: 5 }

export const WINDOW_FIELDS = {
  days: optional(
    list('The days on which it opens. Default: every day.', choice(WEEKDAYS, 'Weekday.'), { minItems: 1, maxItems: 7 }),
  ),
  start: text('Opening time, `HH:MM`.', TIME_OF_DAY),
  end: text('Closing time, `HH:MM`. If it is not after `start`, the window closes on the next day.', TIME_OF_DAY),
  timeZone: optional(
    name('IANA time zone, such as `Europe/Berlin`, and not an abbreviation such as `BST`. Default: UTC.', {
      maxLength: 64,
    }),
  ),
}

export type WeeklyWindow = Static<TObject<typeof WINDOW_FIELDS>>
