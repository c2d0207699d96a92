/** The ways to size a pool for one week, each measured with the product's replay, which has no failures and one start time. */

import { resolvePoolOptions } from '../../../src/core/pool/resolve-options.ts'
import { scheduledSizes } from '../../../src/core/pool/schedule.ts'
import { SLOT_SECONDS } from '../../../src/core/usage/depths.ts'
import { percentile } from '../../../src/core/usage/figures.ts'
import { Forecast } from '../../../src/core/usage/forecast.ts'
import { DAY_SECONDS, MAX_DEMAND_DAYS, withHistory } from '../../../src/core/usage/history.ts'
import { goalOf } from '../../../src/core/usage/pool-forecast.ts'
import { AT_ONCE_SECONDS } from '../../../src/core/usage/record.ts'
import { type Demand, replay } from '../../../src/core/usage/replay.ts'
import { aPool } from '../../../test/support/fixtures/builders.ts'
import { HOUR, type Load } from './load.ts'

export interface Setting {
  readonly load: Load
  readonly startSeconds: number
  readonly maxClusters: number
}

export interface Figures {
  /** The share in percent. */
  readonly atOnce: number
  readonly p95Seconds: number
  readonly wastedHours: number
}

export const DESTROY_SECONDS = 60
export const FORECAST = { size: 1, forecast: { servedAtOnce: '90%' } }

/** Only the size differs among the ways. */
export const specOf = ({ maxClusters }: Setting, size: object) => ({
  maxClusters,
  maxConcurrentCreates: maxClusters,
  creatingTimeout: '1h',
  ...size,
})

export const measuredJobs = ({ jobs, from, to }: Load): Load['jobs'] => jobs.filter(({ at }) => from <= at && at < to)

export const figuresOf = (waits: readonly number[], jobs: number, wastedSeconds: number): Figures => ({
  atOnce: Number(((100 * waits.filter((wait) => wait <= AT_ONCE_SECONDS).length) / jobs).toFixed(1)),
  p95Seconds: percentile(waits, 0.95),
  wastedHours: Math.round(wastedSeconds / HOUR),
})

function replayed(setting: Setting, size: number, sizes?: Demand['sizes']): Figures {
  const { load, startSeconds } = setting
  const jobs = measuredJobs(load)
  const demand = {
    ...load,
    jobs,
    heldUntil: [],
    startSeconds,
    recycleSeconds: DESTROY_SECONDS,
    ...(sizes && { sizes }),
  }
  const { waits, idleSeconds, neverLeased } = replay(
    demand,
    resolvePoolOptions(aPool(specOf(setting, { size })).spec, 1),
  )
  return figuresOf(waits, jobs.length, idleSeconds + neverLeased * startSeconds)
}

/** The operator learns every hour. Here that is less often, which can only make the forecast worse. */
const LEARN_SECONDS = 6 * HOUR

export function withForecast(setting: Setting): Figures {
  const { load, startSeconds } = setting
  const since = Math.max(load.jobs[0]?.at ?? 0, load.from - MAX_DEMAND_DAYS * DAY_SECONDS)
  const leases = load.jobs.map(({ at }, index) => ({ id: `${index}`, createdAt: at, boundAt: at, endedAt: at }))
  // The history has the measured week too, but a forecast reads nothing after the time that it is given.
  const history = { ...withHistory({ since, leases, members: [] }, load.from).history, startSeconds }
  const { spec } = aPool(specOf(setting, FORECAST))
  const goal = goalOf(spec, resolvePoolOptions(spec, 1), history)
  if (goal === undefined) throw new TypeError('UTC is a time zone')
  const sizes: { from: number; size: number }[] = []
  for (let learned = load.from; learned < load.to; learned += LEARN_SECONDS) {
    const forecast = new Forecast(history, goal, learned)
    for (let from = learned; from < learned + LEARN_SECONDS; from += SLOT_SECONDS)
      sizes.push({ from, size: Math.max(FORECAST.size, forecast.sizeAt(from, history)) })
  }
  return replayed(setting, FORECAST.size, sizes)
}

/** Returns the smallest size that serves this share, and its figures. */
function smallest(most: number, atOnce: number, figuresAt: (size: number) => Figures): Figures & { size: number } {
  let [low, high] = [0, most]
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    if (figuresAt(middle).atOnce >= atOnce) high = middle
    else low = middle + 1
  }
  return { size: high, ...figuresAt(high) }
}

export const bestFixed = (setting: Setting, atOnce: number): Figures & { size: number } =>
  smallest(setting.maxClusters, atOnce, (size) => replayed(setting, size))

/** Tunes a window for the working day, one for the nightly burst and the size between them, with hindsight. */
export function bestSchedule(
  setting: Setting,
  atOnce: number,
  fixedSize: number,
): (Figures & { size: number }) | undefined {
  const { load, startSeconds } = setting
  function figuresAt(day: number, night: number, size: number): Figures {
    const office = { days: ['Mon', 'Tue', 'Wed', 'Thu', 'Fri'], start: '08:00', end: '18:00', size: day }
    const schedule = [office, { start: '02:00', end: '02:05', size: Math.max(night, size) }]
    const pool = { ...aPool(specOf(setting, { size, schedule })), status: { schedule: { size, startSeconds } } }
    return replayed(setting, size, scheduledSizes(pool as never, 1, { start: load.from * 1000, end: load.to * 1000 }))
  }
  const part = (share: number): number => Math.ceil(share * fixedSize)
  const tuned = [0.05, 0.25, 0.6].flatMap((other) =>
    [0, 1, 2].map((night) => smallest(3 * fixedSize, atOnce, (day) => figuresAt(day, part(night), part(other)))),
  )
  return tuned.filter((one) => one.atOnce >= atOnce).sort((a, b) => a.wastedHours - b.wastedHours)[0]
}
