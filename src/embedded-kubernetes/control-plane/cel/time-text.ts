/** Parses and formats RFC 3339 timestamps and Go durations such as `1h30m`, to the nanosecond. */
import { parseDate } from '../../../base/calendar-day.ts'
import { durationNanos } from '../../../base/go-duration.ts'
import { Duration, Timestamp } from './cel-value.ts'

const TIMESTAMP = /^(\d{4}-\d\d-\d\d)[Tt](\d\d:\d\d:\d\d)(?:\.(\d{1,9})\d*)?([Zz]|[+-]\d\d:\d\d)$/

/** Returns undefined for an invalid timestamp. */
export function parseTimestamp(text: string): Timestamp | undefined {
  const match = TIMESTAMP.exec(text)
  if (match === null) return undefined
  const [, date, time, fraction = '', zone = ''] = match
  const millis = parseDate(`${date}T${time}${zone.toUpperCase()}`)
  if (Number.isNaN(millis)) return undefined
  return new Timestamp(BigInt(millis) * 1_000_000n + BigInt(fraction.padEnd(9, '0')), offsetOf(zone))
}

/** Returns the offset of a zone such as `+02:00`, in minutes east of UTC. */
function offsetOf(zone: string): number {
  const [, sign, hours = '0', minutes = '0'] = /^([+-])(\d\d):(\d\d)$/.exec(zone) ?? []
  return (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -1 : 1)
}

/** Formats as RFC 3339 in the original zone, with as many fractional digits as needed. */
export function formatTimestamp({ nanos, offsetMinutes }: Timestamp): string {
  const second = 1_000_000_000n
  const fraction = ((nanos % second) + second) % second
  const millis = Number((nanos - fraction) / 1_000_000n) + offsetMinutes * 60_000
  const whole = new Date(millis).toISOString().slice(0, 19)
  const digits = fraction === 0n ? '' : `.${String(fraction).padStart(9, '0').replace(/0+$/, '')}`
  return `${whole}${digits}${formatOffset(offsetMinutes)}`
}

function formatOffset(minutes: number): string {
  if (minutes === 0) return 'Z'
  const size = Math.abs(minutes)
  const pad = (value: number): string => String(value).padStart(2, '0')
  return `${minutes < 0 ? '-' : '+'}${pad(Math.floor(size / 60))}:${pad(size % 60)}`
}

/** Returns undefined for an invalid duration. */
export function parseDuration(text: string): Duration | undefined {
  const nanos = durationNanos(text)
  return nanos !== undefined && BigInt.asIntN(64, nanos) === nanos ? new Duration(nanos) : undefined
}

/** Formats a duration in seconds, such as `5400s` or `0.5s`. */
export function formatDuration({ nanos }: Duration): string {
  const magnitude = nanos < 0n ? -nanos : nanos
  const fraction = magnitude % 1_000_000_000n
  const digits = fraction === 0n ? '' : `.${String(fraction).padStart(9, '0').replace(/0+$/, '')}`
  return `${nanos < 0n ? '-' : ''}${magnitude / 1_000_000_000n}${digits}s`
}
