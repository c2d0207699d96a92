import { signal } from '@preact/signals'

let offsetMs = 0

/** The server's time, in epoch milliseconds. It changes every second. */
export const now = signal(Date.now())
setInterval(() => {
  now.value = Date.now() + offsetMs
}, 1000)

/** Takes a `Date` header, so that a wrong clock on this machine does not change how long a lease seems to last. */
export function setServerTime(header: string | null): void {
  const difference = Date.parse(header ?? '') - Date.now()
  // The header has only whole seconds.
  offsetMs = Math.abs(difference) > 2_000 ? difference : 0
  now.value = Date.now() + offsetMs
}

const TIME = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' })
const DAY = new Intl.DateTimeFormat(undefined, { month: 'short', day: 'numeric' })

/** The local time, with the day unless that is today. */
export function momentOf(at: string | number): string {
  const date = new Date(at)
  if (Number.isNaN(date.getTime())) return `${at}`
  return DAY.format(date) === DAY.format() ? TIME.format(date) : `${DAY.format(date)} ${TIME.format(date)}`
}
