import { signal } from '@preact/signals'

let offsetMs = 0
let isRunning = true

/** An estimate of the server's time, in epoch milliseconds. It changes every second while the clock runs. */
export const now = signal(Date.now())
setInterval(tick, 1000)

function tick(): void {
  if (isRunning) now.value = Date.now() + offsetMs
}

/** Stops the page's clock, or lets it catch up and run on. */
export function setClockRunning(runs: boolean): void {
  isRunning = runs
  tick()
}

/** Sets the page's clock from a response's `Date` header, so that a wrong local clock does not distort how long a lease has left. */
export function setServerTime(header: string | null): void {
  const difference = Date.parse(header ?? '') - Date.now()
  // A difference of up to 2 s is ignored, because the header has only whole seconds.
  offsetMs = Math.abs(difference) > 2_000 ? difference : 0
  tick()
}

const TIME = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' })
const MINUTE = new Intl.DateTimeFormat(undefined, {
  hour: '2-digit',
  minute: '2-digit',
  hourCycle: 'h23',
  timeZoneName: 'short',
})
const DAY = new Intl.DateTimeFormat(undefined, { month: 'short', day: 'numeric' })

/** Formats a time in the local time zone, with the date unless it is today. */
export function momentOf(at: string | number, time = TIME): string {
  const date = new Date(at)
  if (Number.isNaN(date.getTime())) return `${at}`
  return DAY.format(date) === DAY.format() ? time.format(date) : `${DAY.format(date)} ${time.format(date)}`
}

/** Matches an RFC 3339 time that stands as a word of its own, and so is not part of a name or of an option. */
const TIMESTAMP = /(?<=^|[\s(])\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)/g

/** Rewrites the times in one of Kobe's messages, which are in UTC, in the form of the page's other times. */
export const withLocalTimes = (text: string): string => text.replace(TIMESTAMP, (at) => momentOf(at))

/** Formats a time as `momentOf` does, but without seconds, and names the zone. A schedule beside it may be in another one. */
export const minuteOf = (at: string): string => momentOf(at, MINUTE)
