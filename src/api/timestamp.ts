/** Converts between the RFC 3339 timestamps in API objects and the epoch milliseconds that Kobe uses internally. */

import { isCalendarDay } from '../base/calendar-day.ts'

/** Matches a date and a time with seconds, an optional fraction of a second, and an offset or `Z`. */
const RFC3339 = /^\d{4}-\d{2}-\d{2}[Tt]\d{2}:\d{2}:\d{2}(\.\d+)?([Zz]|[+-]\d{2}:\d{2})$/

/** Formats a time in UTC, such as `2026-01-02T03:04:05Z`. Fractions of a second are cut off. */
export function formatTimestamp(epochMs: number): string {
  return `${new Date(epochMs).toISOString().slice(0, 19)}Z`
}

/** Returns the time in epoch milliseconds, or undefined if the text is absent or not a valid RFC 3339 timestamp. */
export function parseTimestamp(text: string | undefined): number | undefined {
  if (text === undefined || !RFC3339.test(text)) return undefined
  const year = twoDigits(text, 0) * 100 + twoDigits(text, 2)
  const month = twoDigits(text, 5)
  const day = twoDigits(text, 8)
  if (!isCalendarDay(year, month, day)) return undefined
  const hours = twoDigits(text, 11)
  const minutes = twoDigits(text, 14)
  const seconds = twoDigits(text, 17)
  // This is a fast path for the format that API servers write. It allocates nothing, because each reconcile parses
  // several timestamps for every object.
  if (text[19] === 'Z' && year >= 100 && isTimeOfDay(hours, minutes, seconds))
    return Date.UTC(year, month - 1, day, hours, minutes, seconds)
  const epochMs = Date.parse(text.toUpperCase())
  return Number.isNaN(epochMs) ? undefined : epochMs
}

const ZERO = '0'.charCodeAt(0)
const twoDigits = (text: string, at: number): number =>
  (text.charCodeAt(at) - ZERO) * 10 + text.charCodeAt(at + 1) - ZERO

const isTimeOfDay = (hours: number, minutes: number, seconds: number): boolean =>
  hours < 24 && minutes < 60 && seconds < 60
