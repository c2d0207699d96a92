/** Applies the forecast to a pool: it derives the goal from the spec, and words the result for the status. */

import { formatTimestamp } from '../../api/timestamp.ts'
import type { ForecastStatus, PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { plural } from '../../base/plural.ts'
import type { PoolOptions } from '../pool/resolve-options.ts'
import { isTimeZone } from '../weekly/time-zone.ts'
import { SLOT_SECONDS } from './depths.ts'
import { Forecast, type Goal, MIN_REQUESTS } from './forecast.ts'
import { HOUR_SECONDS } from './history.ts'
import type { History } from './record.ts'

/** What Kobe suggests, and assumes when it says what a forecast would have saved. */
export const SUGGESTED_SHARE = '90%'

/** Returns a forecast that has learned from the history. A caller may keep it for a while, because learning takes time. */
export type Learn = (history: History, goal: Goal, now: number) => Forecast

export const learnAnew: Learn = (history, goal, now) => new Forecast(history, goal, now)

/** Returns undefined if the time zone is unknown. No member may have started yet, and its timeout then stands in for that time. */
export function goalOf({ forecast }: PoolSpec, options: PoolOptions, { startSeconds }: History): Goal | undefined {
  const { servedAtOnce = SUGGESTED_SHARE, timeZone = 'UTC' } = forecast ?? {}
  const { ceiling, maxConcurrentCreates, creatingTimeoutMs } = options
  if (!isTimeZone(timeZone)) return undefined
  const share = Number.parseFloat(servedAtOnce) / 100
  return { share, timeZone, ceiling, maxConcurrentCreates, startSeconds: startSeconds ?? creatingTimeoutMs / 1000 }
}

export const slotStart = (seconds: number): number => seconds - (seconds % SLOT_SECONDS)

/** A forecast outlasts a restart of the operator, but not a history that cannot be read. */
const VALID_SLOTS = 3

/**
 * Returns the size that a forecast puts in force at a time. The requests of the hour before count as far as they are
 * known at `now`. Further ahead, the like days alone decide.
 */
export const sizeInForce = (forecast: Forecast, history: History, at: number, now: number): number =>
  forecast.sizeAt(slotStart(at), at < now + HOUR_SECONDS ? history : undefined)

export function forecastStatus(forecast: Forecast, history: History, now: number): ForecastStatus {
  const validUntil = formatTimestamp((slotStart(now) + VALID_SLOTS * SLOT_SECONDS) * 1000)
  if (!forecast.hasLearned)
    return {
      size: 0,
      reason: 'TooLittleHistory',
      message: `the history shows no lasting demand yet, which takes ${MIN_REQUESTS} requests that are not all in one burst; Kobe looks again every five minutes`,
      validUntil,
    }
  const size = sizeInForce(forecast, history, now, now)
  const { count, isWeekend } = forecast.likeDaysAt(now)
  const kind = isWeekend ? 'weekend day' : 'weekday'
  return count === 0
    ? {
        size,
        reason: 'LastHour',
        message: `learned from the last hour, because the history has no ${kind} yet`,
        validUntil,
      }
    : {
        size,
        reason: 'LikeDays',
        message: `learned from this time of day on ${plural(count, kind)}, and from the last hour`,
        validUntil,
      }
}

/** Returns the sizes that a forecast would have put in force during a past period, or the pool's own where those are larger. */
export function pastSizes(
  forecast: Forecast,
  history: History,
  [from, to]: [number, number],
  ownAt: (at: number) => number,
): { from: number; size: number }[] {
  const starts = Array.from(
    { length: Math.floor((to - slotStart(from)) / SLOT_SECONDS) + 1 },
    (_, at) => slotStart(from) + at * SLOT_SECONDS,
  )
  return starts.map((at) => ({
    from: at,
    size: Math.max(ownAt(Math.max(at, from)), sizeInForce(forecast, history, at, to)),
  }))
}
