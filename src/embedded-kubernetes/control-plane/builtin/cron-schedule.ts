/** Validates a CronJob schedule: five fields, or a macro such as `@daily` or `@every 1h30m`. */
import { isGoDuration } from '../../../base/go-duration.ts'

interface CronField {
  readonly min: number
  readonly max: number
  readonly names?: readonly string[]
}

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
const WEEKDAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']

const FIELDS: readonly CronField[] = [
  { min: 0, max: 59 },
  { min: 0, max: 23 },
  { min: 1, max: 31 },
  { min: 1, max: 12, names: MONTHS },
  { min: 0, max: 6, names: WEEKDAYS },
]

const WORDS = ['@yearly', '@annually', '@monthly', '@weekly', '@daily', '@midnight', '@hourly']
const EVERY = '@every '

/** Returns the first error in a cron schedule, or undefined if the schedule is valid. The wording follows kube-apiserver's. */
export function scheduleFault(schedule: string): string | undefined {
  if (schedule.startsWith(EVERY) && isGoDuration(schedule.slice(EVERY.length))) return undefined
  if (schedule.startsWith('@')) return WORDS.includes(schedule) ? undefined : `unrecognized descriptor: ${schedule}`
  const parts = schedule.trim().split(/\s+/)
  if (parts.length !== FIELDS.length) return `expected exactly 5 fields, found ${parts.length}: [${parts.join(' ')}]`
  return FIELDS.flatMap((field, index) =>
    parts[index]?.split(',').flatMap((range) => rangeFault(range, field) ?? []),
  )[0]
}

/** Returns the error in one range of a cron field, if any. A range is `*`, `?`, `5` or `1-5`, each with an optional `/step`. */
function rangeFault(text: string, field: CronField): string | undefined {
  const [range = '', step = '1', ...more] = text.split('/')
  const bounds = /^[*?]$/.test(range) ? [] : range.split('-')
  if (bounds.length > 2) return `too many hyphens: ${text}`
  if (more.length > 0) return `too many slashes: ${text}`
  const word = [...bounds.filter((bound) => !field.names?.includes(bound.toLowerCase())), step].find(
    (one) => !/^\d+$/.test(one),
  )
  if (word !== undefined) return `failed to parse int from ${word}: strconv.Atoi: parsing "${word}": invalid syntax`
  const fault =
    boundsFault(bounds, field) ?? (Number(step) === 0 ? 'step of range should be a positive number' : undefined)
  return fault && `${fault}: ${text}`
}

function boundsFault(bounds: readonly string[], { min, max, names = [] }: CronField): string | undefined {
  const [low = min, high = low] = bounds.map((text) =>
    /^\d/.test(text) ? Number(text) : names.indexOf(text.toLowerCase()) + min,
  )
  if (low < min) return `beginning of range (${low}) below minimum (${min})`
  if (high > max) return `end of range (${high}) above maximum (${max})`
  return low > high ? `beginning of range (${low}) beyond end of range (${high})` : undefined
}
