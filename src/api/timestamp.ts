/** Timestamps are RFC 3339 on the wire and epoch milliseconds internally. */

/** Date and time with seconds, optional fraction, and an offset or `Z`. */
const RFC3339 = /^(\d{4})-(\d{2})-(\d{2})[Tt](\d{2}):(\d{2}):(\d{2})(\.\d+)?([Zz]|[+-]\d{2}:\d{2})$/

/** `2026-01-02T03:04:05Z`: UTC, fractions of a second cut off. */
export function formatTimestamp(epochMs: number): string {
  return `${new Date(epochMs).toISOString().slice(0, 19)}Z`
}

/** Epoch milliseconds, or undefined when the text is absent or not a moment in RFC 3339. */
export function parseTimestamp(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const match = RFC3339.exec(text)
  if (match === null) return undefined
  const [, year, month, day, hours, minutes, seconds, fraction, zone] = match
  if (!isCalendarDay(Number(year), Number(month), Number(day))) return undefined
  const isUsual = zone === 'Z' && fraction === undefined && Number(year) >= 100
  // Fast path for the format that the API server writes.
  const epochMs =
    isUsual && isTimeOfDay(Number(hours), Number(minutes), Number(seconds))
      ? Date.UTC(Number(year), Number(month) - 1, Number(day), Number(hours), Number(minutes), Number(seconds))
      : Date.parse(text.toUpperCase())
  return Number.isNaN(epochMs) ? undefined : epochMs
}

const isTimeOfDay = (hours: number, minutes: number, seconds: number): boolean =>
  hours < 24 && minutes < 60 && seconds < 60

/** `Date.parse` takes 30 February for 2 March. */
function isCalendarDay(year: number, month: number, day: number): boolean {
  if (month < 1 || month > 12 || day < 1) return false
  const leap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)
  return day <= (month === 2 && leap ? 29 : (DAYS[month - 1] ?? 0))
}

const DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
