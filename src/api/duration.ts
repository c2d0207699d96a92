/**
 * Durations in specs, such as `1h30m`, `1.5h` or `7d`: one or more numbers with the unit `d` (24 hours), `h`, `m` or `s`, added up.
 * Zero and more than 365 days are refused; space around the text is ignored.
 */

/** Completes "must be ..." wherever a duration is refused. */
export const DURATION_FORM = 'a duration above zero with the units d, h, m or s, such as 30m, 1h30m, 1.5h or 7d'

const UNIT_MS: Readonly<Record<string, number>> = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 }
const WHOLE = /^([0-9]+(\.[0-9]+)?[dhms])+$/
const MAX_MS = 365 * 24 * 3_600_000

/** Milliseconds, or undefined when the text is absent or not a duration. Rounds to whole seconds, which is what is stored. */
export function parseDuration(text = ''): number | undefined {
  const trimmed = text.trim()
  if (!WHOLE.test(trimmed)) return undefined
  let total = 0
  for (const part of trimmed.match(/[0-9.]+[dhms]/g) ?? []) {
    total += Number(part.slice(0, -1)) * (UNIT_MS[part.slice(-1)] ?? 0)
  }
  return total > 0 && total <= MAX_MS ? Math.max(1, Math.round(total / 1000)) * 1000 : undefined
}

/** `[Xh][Ym][Zs]` with zero parts left out; `0s` for nothing. Fractions of a second are cut off. */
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
