/** Formats durations and times for the progress of an operation. */
import { shortDuration } from '../../base/short-duration.ts'

/** `13s`, `2m 13s`, `1h 5m`. */
export function elapsed(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000))
  const showsSeconds = seconds > 60 && seconds < 3_600 && seconds % 60 > 0
  return showsSeconds ? `${shortDuration(ms)} ${seconds % 60}s` : shortDuration(ms)
}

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
