/** Formats durations and times for the progress of an operation. */
import { elapsed } from '../../../base/short-duration.ts'

/** Returns the time since an RFC 3339 timestamp, or undefined without one. */
export function since(moment: string | undefined, now: number): string | undefined {
  const at = Date.parse(moment ?? '')
  return Number.isNaN(at) ? undefined : elapsed(now - at)
}

/** Returns local time such as `07:41:02`, with the date if it is not today. */
export function clockTime(moment: string | number, now: number): string {
  const date = new Date(moment)
  if (Number.isNaN(date.getTime())) return String(moment)
  const pad = (value: number): string => String(value).padStart(2, '0')
  const time = `${pad(date.getHours())}:${pad(date.getMinutes())}:${pad(date.getSeconds())}`
  const day = `${date.getFullYear()}-${pad(date.getMonth() + 1)}-${pad(date.getDate())}`
  return new Date(now).toDateString() === date.toDateString() ? time : `${day} ${time}`
}
