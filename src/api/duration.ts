/**
 * Parses and formats the durations in specs, such as `1h30m`, `1.5h` or `7d`. A duration is the sum of one or more
 * numbers with the unit `d` (24 hours), `h`, `m` or `s`. It must be above zero and at most 365 days. Surrounding
 * whitespace is ignored.
 */

/** Describes a valid duration. Error messages put this text after the words "must be". */
export const DURATION_FORM = 'a duration above zero with the units d, h, m or s, such as 30m, 1h30m, 1.5h or 7d'

const UNIT_MS: Readonly<Record<string, number>> = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 }
const WHOLE = /^([0-9]+(\.[0-9]+)?[dhms])+$/
const MAX_MS = 365 * 24 * 3_600_000

/**
 * Returns a duration in milliseconds, or undefined if the text is absent or invalid. The result is rounded to whole
 * seconds, and is at least one second, because durations are stored in whole seconds.
 */
export function parseDuration(text = ''): number | undefined {
  const trimmed = text.trim()
  if (!WHOLE.test(trimmed)) return undefined
  let total = 0
  for (const part of trimmed.match(/[0-9.]+[dhms]/g) ?? []) {
    total += Number(part.slice(0, -1)) * (UNIT_MS[part.slice(-1)] ?? 0)
  }
  return total > 0 && total <= MAX_MS ? Math.max(1, Math.round(total / 1000)) * 1000 : undefined
}

/**
 * Formats milliseconds as a duration such as `1h30m`, without the units that are zero. Fractions of a second are cut
 * off, so less than a second gives `0s`.
 */
export function formatDuration(ms: number): string {
  const seconds = Math.max(0, Math.trunc(ms / 1000))
  const parts: Array<[number, string]> = [
    [Math.trunc(seconds / 3600), 'h'],
    [Math.trunc((seconds % 3600) / 60), 'm'],
    [seconds % 60, 's'],
  ]
  return (
    parts
      .filter(([value]) => value > 0)
      .map(([value, unit]) => `${value}${unit}`)
      .join('') || '0s'
  )
}
