/** The bounds of a soak. They are set for 45 minutes, and scale with its length. */
import { plural } from '../../src/base/plural.ts'
import { summarize } from './statistics.ts'

const LEASES_PER_MINUTE = 3000 / 45
const MAX_GROWTH_PERCENT = 5
/** Each end of the last third is the median of this many samples, because idle connections come and go. */
const SAMPLES_PER_END = 3

export interface Sample {
  readonly minute: number
  readonly leases: number
  readonly figures: Readonly<Record<string, number>>
  /** Not judged, because the allocators keep or return freed pages as they like. */
  readonly residentMiB: Readonly<Record<string, number>>
}

interface Soak {
  readonly minutes: number
  readonly leases: number
  readonly errors: readonly string[]
  /** How long the last operator process has lived. */
  readonly operatorMinutes: number
  readonly samples: readonly Sample[]
}

export function judgeSoak({ minutes, leases, errors, operatorMinutes, samples }: Soak) {
  const growth = growthOver(minutes / 3, samples)
  const leastLeases = Math.round(LEASES_PER_MINUTE * minutes)
  const leastMinutes = (2 * minutes) / 3
  const misses = [
    errors.length > 0 && plural(errors.length, 'error'),
    leases < leastLeases && `${plural(leases, 'lease')}, fewer than ${leastLeases}`,
    operatorMinutes < leastMinutes && `the last operator lived for ${operatorMinutes} of ${leastMinutes} minutes`,
    growth.length === 0 && 'there are too few samples to compare',
    ...growth.map(
      ({ figure, before, after }) =>
        after > before * (1 + MAX_GROWTH_PERCENT / 100) &&
        `${figure} grew from ${before} to ${after}, by more than ${MAX_GROWTH_PERCENT}%`,
    ),
  ]
  return { growth, misses: misses.filter((miss) => miss !== false) }
}

function growthOver(minutes: number, samples: readonly Sample[]) {
  const start = (samples.at(-1)?.minute ?? 0) - minutes
  const first = samples.filter(({ minute }) => minute <= start).slice(-SAMPLES_PER_END)
  const last = samples.filter(({ minute }) => minute > start).slice(-SAMPLES_PER_END)
  return Object.keys(first[0]?.figures ?? {}).map((figure) => {
    const median = (end: readonly Sample[]) => summarize(end.map(({ figures }) => figures[figure]!)).p50
    const [before, after] = [median(first), median(last)]
    return { figure, before, after, percent: Math.round((after / before - 1) * 1000) / 10 }
  })
}
