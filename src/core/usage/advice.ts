/** Puts together what a pool's usage record implies: its suggestions, what a forecast would have done, and its week. */
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { type PoolOptions, resolvePoolOptions } from '../pool/resolve-options.ts'
import { scheduledSizes } from '../pool/schedule.ts'
import { SLOT_SECONDS } from './depths.ts'
import type { Service } from './figures.ts'
import type { Forecast } from './forecast.ts'
import { BIN_SECONDS, binsOf, DAY_SECONDS, dayOf, type FullRecord, HOUR_SECONDS } from './history.ts'
import { goalOf, type Learn, pastSizes, sizeInForce } from './pool-forecast.ts'
import type { History } from './record.ts'
import type { Demand } from './replay.ts'
import { demandOf, predict, type Suggestion, suggest, suggestTimeout } from './suggest.ts'

export interface Hour {
  readonly from: number
  /** Both are absent for the hours to come. */
  readonly requests?: number
  readonly idle?: number
  /** The largest size that the forecast expects. For the present hour, it is the size now. It is absent for the past. */
  readonly forecast?: number
  /** The largest number of members that the pool will keep Ready, by its size, its schedule and its forecast. */
  readonly warm?: number
}

export interface Advice {
  readonly options: PoolOptions
  /** How many leases the predictions are about. */
  readonly leases: number
  readonly suggestions: readonly Suggestion[]
  /** How a size of at most one with a forecast would have served them. It is set if the pool has no forecast, and could learn one. */
  readonly withForecast?: Service | undefined
  readonly week: readonly Hour[]
}

function pastWeek({ since, days }: History, now: number): Hour[] {
  const present = Math.floor(now / HOUR_SECONDS)
  const first = Math.max(Math.floor(since / HOUR_SECONDS), present - 7 * 24)
  const recent = days.filter(({ day }) => day >= dayOf(first * HOUR_SECONDS))
  const requests = new Map<number, number>()
  for (const [bin, count] of recent.flatMap(binsOf)) {
    const hour = Math.floor((bin * BIN_SECONDS) / HOUR_SECONDS)
    requests.set(hour, (requests.get(hour) ?? 0) + count)
  }
  function past(hour: number): Partial<Hour> {
    const idleSeconds = recent.find(({ day }) => day === Math.floor(hour / 24))?.idleSeconds[hour % 24] ?? 0
    const seconds = Math.min(now, (hour + 1) * HOUR_SECONDS) - Math.max(since, hour * HOUR_SECONDS)
    return { requests: requests.get(hour) ?? 0, idle: Math.round((10 * idleSeconds) / Math.max(1, seconds)) / 10 }
  }
  return Array.from({ length: present - first + 1 }, (_, at) => first + at).map((hour) => ({
    from: hour * HOUR_SECONDS,
    ...past(hour),
  }))
}

/** Returns what the pool will keep warm now, and at most in each hour of the next day. */
function nextDay(
  history: History,
  forecast: Forecast | undefined,
  { pool, defaultCreates }: Asked,
  now: number,
): Hour[] {
  const present = now - (now % HOUR_SECONDS)
  const range = { start: now * 1000, end: (present + DAY_SECONDS + HOUR_SECONDS) * 1000 }
  const scheduled = scheduledSizes(pool, defaultCreates, range)
  const ownAt = (at: number): number => {
    const size = scheduled?.findLast(({ from }) => from <= at)?.size
    const { warm, ceiling } = resolvePoolOptions(pool.spec, defaultCreates, size)
    return Math.min(warm, ceiling)
  }
  // The status has the size in force. A forecast that has learned since it was written takes effect only in the next slot.
  const stated = pool.spec.forecast && pool.status?.forecast?.size
  const expectedAt = (at: number): number | undefined =>
    (at === now ? stated : undefined) ?? (forecast && sizeInForce(forecast, history, at, now))
  return Array.from({ length: DAY_SECONDS / HOUR_SECONDS + 1 }, (_, hour) => {
    const from = present + hour * HOUR_SECONDS
    const slots = Array.from({ length: HOUR_SECONDS / SLOT_SECONDS }, (_slot, at) => from + at * SLOT_SECONDS)
    const times = hour === 0 ? [now] : slots
    const sizes = times.flatMap((at) => expectedAt(at) ?? [])
    const warm = Math.max(...times.map(ownAt), ...(pool.spec.forecast ? sizes : []))
    return { from, warm, ...(sizes.length > 0 && { forecast: Math.max(...sizes) }) }
  })
}

function weekOf(history: History, forecast: Forecast | undefined, asked: Asked, now: number): Hour[] {
  const past = pastWeek(history, now)
  const [present, ...coming] = nextDay(history, forecast, asked, now)
  return [...past.map((hour) => (hour.from === present?.from ? { ...hour, ...present } : hour)), ...coming]
}

export interface Asked {
  readonly pool: ClusterPool
  /** The backend's default for `maxConcurrentCreates`. */
  readonly defaultCreates: number
  readonly learn: Learn
}

/** A forecast for the last day needs another day to learn from. Without one, it would be judged on the day that it has learned. */
const MIN_ADVICE_SECONDS = 2 * DAY_SECONDS

export function adviceOn(record: FullRecord, asked: Asked, now: number): Advice {
  const { pool, defaultCreates, learn } = asked
  const { history, since } = record
  const scheduled = scheduledSizes(pool, defaultCreates, { start: since * 1000, end: (now + 1) * 1000 })
  // The limit of a fixed pool follows its schedule. The replay takes the highest, under which its busy hours ran.
  const options = resolvePoolOptions(
    pool.spec,
    defaultCreates,
    scheduled && Math.max(...scheduled.map(({ size }) => size)),
  )
  function forecastUnder(settings: PoolOptions): Forecast | undefined {
    const goal = goalOf(pool.spec, settings, history)
    const forecast = goal && learn(history, goal, now)
    return forecast?.hasLearned ? forecast : undefined
  }
  const plain = { ...demandOf(record, now, history.startSeconds ?? 0), ...(scheduled && { sizes: scheduled }) }
  function underForecast(settings: PoolOptions): Demand {
    const forecast = forecastUnder(settings)
    const ownAt = (at: number): number => scheduled?.findLast(({ from }) => from <= at)?.size ?? settings.warm
    return forecast ? { ...plain, sizes: pastSizes(forecast, history, [since, now], ownAt) } : plain
  }
  const forecast = forecastUnder(options)
  const known = { options, leases: plain.jobs.length, week: weekOf(history, forecast, asked, now) }
  const timeout = suggestTimeout(record, now, options)
  if (timeout || history.startSeconds === undefined) return { ...known, suggestions: [timeout ?? []].flat() }
  if (pool.spec.forecast) return { ...known, suggestions: suggest(record, underForecast(options), options) }
  if (now - history.since < MIN_ADVICE_SECONDS || plain.jobs.length === 0)
    return { ...known, suggestions: suggest(record, plain, options) }
  const lean = { ...options, warm: Math.min(1, options.warm) }
  const withForecast = forecast && predict(underForecast(lean), lean)
  return { ...known, withForecast, suggestions: suggest(record, plain, options, underForecast) }
}
