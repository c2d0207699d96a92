import type { SizeSetting } from '../pool/limiting-setting.ts'
import type { PoolOptions } from '../pool/resolve-options.ts'
import { percentile, requestedLeases, type Service, serviceOf } from './figures.ts'
import { outlastsTimeout, sizeOfFailures } from './limits.ts'
import { arrivalOf, type UsageRecord, waitOf } from './record.ts'
import { type Demand, replay } from './replay.ts'

export const SIZING_GOALS = ['LongerTimeout', 'ShorterQueue', 'ServeAtOnce', 'FewerIdle'] as const

export interface Suggestion {
  readonly goal: (typeof SIZING_GOALS)[number]
  readonly options: PoolOptions
  /** Whether it turns the forecast on. */
  readonly addsForecast?: true
  readonly predicted: Service
}

/** The longest wait that is acceptable. Avoiding such a short wait is not worth keeping another member idle. */
const SHORT_WAIT_SECONDS = 10
/** The share of leases that may wait longer than a member takes to start. */
const TOLERATED_DELAYS = 0.05
/** Below this share of leases that are served promptly, a forecast is suggested. */
const TOLERATED_SHARE = 0.8
/** How much more of the leases a forecast must have served at once. With less, it has too little history to be worth suggesting. */
const MIN_GAIN = 0.1
/** The share that a smaller pool must still serve at once. It is above the tolerated one, so that one suggestion does not call for the next. */
const KEPT_SHARE = 0.85
/** Fewer leases say too little about the warm members that a pool needs. */
const MIN_LEASES = 20
/** A member that has timed out may have needed any longer time, so the suggested timeout leaves much room. */
const TIMEOUT_FACTOR = { suggested: 3, assumedStart: 1.25 }
/**
 * The factor by which a suggested member limit exceeds the computed need. The margin is there because it is unknown how
 * long the leases that timed out would have been held.
 */
const CEILING_HEADROOM = 1.25
/** The lease duration that is assumed if the record has no lease that was ever bound. */
const ASSUMED_HOLD_SECONDS = 600
const UNLIMITED = { ceiling: Number.POSITIVE_INFINITY, maxConcurrentCreates: Number.POSITIVE_INFINITY }

/** Converts a usage record into the input of a replay. */
export function demandOf(record: UsageRecord, now: number, startSeconds: number): Demand {
  const { members, leases, since } = record
  const held = leases.flatMap(({ boundAt, endedAt = now }) => (boundAt === undefined ? [] : endedAt - boundAt))
  const usual = held.length === 0 ? ASSUMED_HOLD_SECONDS : percentile(held, 0.5)
  const jobs = leases.flatMap((lease) => {
    const { boundAt, endedAt = now + usual } = lease
    const at = arrivalOf(lease, now)
    if (at === undefined) return []
    return { at, seconds: boundAt === undefined ? usual : endedAt - boundAt }
  })
  return {
    from: since,
    to: now,
    stops: record.stops,
    jobs: jobs.filter(({ at }) => at >= since).sort((a, b) => a.at - b.at),
    heldUntil: jobs.filter(({ at }) => at < since).map(({ at, seconds }) => at + seconds),
    startSeconds,
    recycleSeconds: percentile(
      members.flatMap(({ recycleSeconds }) => recycleSeconds ?? []),
      0.5,
    ),
  }
}

export function predict(demand: Demand, options: PoolOptions): Service {
  const { waits, timedOut, idleSeconds } = replay(demand, options)
  return serviceOf(waits, timedOut, idleSeconds)
}

/** Returns the lowest value of the setting for which a replay satisfies `isEnough`, searching upwards from its value in `options`. */
function lowest(
  demand: Demand,
  options: PoolOptions,
  setting: SizeSetting,
  isEnough: (service: Service) => boolean,
): number {
  const passes = (value: number): boolean => isEnough(predict(demand, { ...options, [setting]: value }))
  const most = demand.jobs.length + demand.heldUntil.length + options.warm
  let low = options[setting]
  let high = options[setting]
  while (high < most && !passes(high)) [low, high] = [high + 1, high * 2 + 1]
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    if (passes(middle)) high = middle
    else low = middle + 1
  }
  return high
}

/** Raises the pool's limits until no lease waits much longer than a member takes to start, but not beyond `most` members. */
function withRoom(demand: Demand, current: PoolOptions, most: number): PoolOptions {
  const longest = demand.startSeconds + SHORT_WAIT_SECONDS
  const isTooShort = (current.queueTimeoutMs ?? Number.POSITIVE_INFINITY) <= demand.startSeconds * 1000
  const options = isTooShort ? { ...current, queueTimeoutMs: Math.ceil(longest / 30) * 60_000 } : current
  const isEnough = ({ timedOut, waitSeconds }: Service): boolean => timedOut === 0 && waitSeconds.longest <= longest
  const needed = lowest(
    demand,
    { ...options, ...UNLIMITED, ceiling: Math.max(options.ceiling, options.warm) },
    'ceiling',
    isEnough,
  )
  const within = (setting: SizeSetting, value: number): number => Math.max(options[setting], Math.min(value, most))
  const ceiling = needed > options.ceiling ? Math.ceil(needed * CEILING_HEADROOM) : needed
  const creates = lowest(demand, { ...options, ceiling }, 'maxConcurrentCreates', isEnough)
  return {
    ...options,
    ceiling: within('ceiling', ceiling),
    maxConcurrentCreates: within('maxConcurrentCreates', creates),
  }
}

/** Returns the only suggestion for a pool whose members outlast their timeout. Their start time is unknown, so any size would be a guess. */
export function suggestTimeout(record: UsageRecord, now: number, options: PoolOptions): Suggestion | undefined {
  const seconds = options.creatingTimeoutMs / 1000
  if (!outlastsTimeout(record, seconds)) return undefined
  const next = { ...options, creatingTimeoutMs: options.creatingTimeoutMs * TIMEOUT_FACTOR.suggested }
  const demand = demandOf(record, now, Math.round(seconds * TIMEOUT_FACTOR.assumedStart))
  return { goal: 'LongerTimeout', options: next, predicted: predict(demand, next) }
}

/** Returns the demand with the sizes that a forecast would have put in force under these settings. */
export type WithForecast = (options: PoolOptions) => Demand

/** Returns the suggested settings for a pool, as alternatives with the cheapest first. A pool that has a forecast has no `withForecast`. */
export function suggest(
  record: UsageRecord,
  demand: Demand,
  options: PoolOptions,
  withForecast?: WithForecast,
): Suggestion[] {
  const leases = requestedLeases(record)
  const recorded = leases.map((lease) => waitOf(lease, demand.to))
  const replayed = replay(demand, options)
  const shareOver = (seconds: number): number => {
    const over = (waits: readonly number[]): number => waits.filter((wait) => wait > seconds).length
    return Math.min(over(recorded), over(replayed.waits) + replayed.timedOut) / leases.length
  }
  const isQueueLong =
    leases.some(({ timedOut }) => timedOut) || shareOver(demand.startSeconds + SHORT_WAIT_SECONDS) > TOLERATED_DELAYS
  const roomy = isQueueLong
    ? withRoom(demand, options, sizeOfFailures(record, demand.to) ?? Number.POSITIVE_INFINITY)
    : options
  const isRoomier = JSON.stringify(roomy) !== JSON.stringify(options)
  const found: Suggestion[] = isRoomier
    ? [{ goal: 'ShorterQueue', options: roomy, predicted: predict(demand, roomy) }]
    : []
  if (withForecast === undefined || demand.jobs.length < MIN_LEASES) return found
  if (shareOver(SHORT_WAIT_SECONDS) > 1 - TOLERATED_SHARE) return [...found, ...warmer(demand, roomy, withForecast)]
  return isRoomier ? found : leaner(demand, options, withForecast)
}

function warmer(demand: Demand, options: PoolOptions, withForecast: WithForecast): Suggestion[] {
  const predicted = predict(withForecast(options), options)
  const gain = (predicted.servedAtOnce - predict(demand, options).servedAtOnce) / demand.jobs.length
  return gain >= MIN_GAIN ? [{ goal: 'ServeAtOnce', options, addsForecast: true, predicted }] : []
}

/** Suggests a size of one with a forecast, if that would have halved the idle time. A schedule knows what history cannot, so it stays. */
function leaner(demand: Demand, current: PoolOptions, withForecast: WithForecast): Suggestion[] {
  if (current.warm <= 1 || demand.sizes !== undefined) return []
  const options = { ...current, warm: 1 }
  const predicted = predict(withForecast(options), options)
  const servesWell = predicted.timedOut === 0 && predicted.servedAtOnce >= demand.jobs.length * KEPT_SHARE
  const isLeaner = predicted.idleHours < predict(demand, current).idleHours / 2
  return servesWell && isLeaner ? [{ goal: 'FewerIdle', options, addsForecast: true, predicted }] : []
}
