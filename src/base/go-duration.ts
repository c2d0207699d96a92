/** Parses durations in Go's syntax, such as `500ms` or `1h30m`. Kobe's own fields also accept days, and are parsed by `api/duration.ts`. */

const UNITS: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1000n,
  µs: 1000n,
  μs: 1000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
}

const UNIT = Object.keys(UNITS).join('|')
const DURATION = new RegExp(`^[+-]?(?:0|(?:(?:\\d+(?:\\.\\d*)?|\\.\\d+)(?:${UNIT}))+)$`)
const PART = new RegExp(`(\\d*)\\.?(\\d*)(${UNIT})`, 'g')

export const isGoDuration = (text: string): boolean => DURATION.test(text)

/** Returns a duration in nanoseconds, or undefined if it is invalid. Unlike in Go, the result is not limited to 64 bits. */
export function durationNanos(text: string): bigint | undefined {
  if (!isGoDuration(text)) return undefined
  let nanos = 0n
  for (const [, whole = '', fraction = '', unit = ''] of text.matchAll(PART))
    nanos += (BigInt(whole + fraction) * (UNITS[unit] ?? 0n)) / 10n ** BigInt(fraction.length)
  return text.startsWith('-') ? -nanos : nanos
}

/** Returns a duration in milliseconds, or undefined if it is absent, invalid or negative. */
export function durationMs(text = ''): number | undefined {
  const nanos = durationNanos(text)
  return nanos === undefined || nanos < 0n ? undefined : Number(nanos) / 1e6
}
