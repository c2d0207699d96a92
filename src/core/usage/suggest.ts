/**
 * Suggests size settings for a pool. Long waits must show both in the usage record and in a replay with the current
 * settings. So nothing is suggested for waits that no size would have prevented, or that a later change of the settings
 * has already fixed.
 */
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { SizeSetting } from '../pool/limiting-setting.ts'
import type { PoolOptions } from '../pool/resolve-options.ts'
import { AT_ONCE_SECONDS, percentile, requestedLeases, type Service, serviceOf, waitOf } from './figures.ts'
import type { UsageRecord } from './record.ts'
import { type Demand, replay } from './replay.ts'

export const SIZING_GOALS = ['ShorterQueue', 'ServeAtOnce', 'FewerIdle'] as const

export interface Suggestion {
  readonly goal: (typeof SIZING_GOALS)[number]
  readonly options: PoolOptions
  readonly predicted: Service
}

/** The longest wait that is acceptable. Avoiding such a short wait is not worth keeping another member idle. */
const SHORT_WAIT_SECONDS = 10
/** The share of leases that may wait longer than a member takes to start. */
const TOLERATED_DELAYS = 0.05
/**
 * The share of leases that are served promptly. More warm members are suggested below `tolerated`, and the suggestion
 * is sized to reach `aim`. The difference keeps a pool that has followed one suggestion from getting another a day
 * later.
 */
const AT_ONCE_SHARE = { tolerated: 0.8, aim: 0.9 }
/**
 * The least data that a suggestion about warm members needs: a number of leases and, for shrinking, a recorded period.
 * Fewer leases say too little, and a shorter period may have missed the busy hours.
 */
const EVIDENCE = { leases: 20, secondsToShrink: 20 * 3600 }
/**
 * The factor by which a suggested member limit exceeds the computed need. The margin is there because it is unknown how
 * long the leases that timed out would have been held.
 */
const CEILING_HEADROOM = 1.25
/** The lease duration that is assumed if the record has no lease that was ever bound. */
const ASSUMED_HOLD_SECONDS = 600
const UNLIMITED = { ceiling: Number.POSITIVE_INFINITY, maxConcurrentCreates: Number.POSITIVE_INFINITY }

const NOT_FOR_MEMBERS: ReadonlySet<unknown> = new Set([Reason.QuotaReached, Reason.NotAllowed, Reason.TeamLimit])

/** Converts a usage record into the input of a replay. It returns undefined if no member has become Ready. */
export function demandOf(record: UsageRecord, now: number): Demand | undefined {
  const { members, leases, since } = record
  if (members.length === 0) return undefined
  const held = leases.flatMap(({ boundAt, endedAt = now }) => (boundAt === undefined ? [] : endedAt - boundAt))
  const usual = held.length === 0 ? ASSUMED_HOLD_SECONDS : percentile(held, 0.5)
  const jobs = leases.flatMap((lease) => {
    const { createdAt, boundAt, endedAt = now + usual, cause } = lease
    // A lease that waited because of its AccessPolicy or its team was not waiting for a member, so it counts as arriving when it was bound.
    const at = NOT_FOR_MEMBERS.has(cause) ? boundAt : createdAt
    if (at === undefined || (boundAt === undefined && waitOf(lease, now) <= AT_ONCE_SECONDS)) return []
    return { at, seconds: boundAt === undefined ? usual : endedAt - boundAt }
  })
  return {
    from: since,
    to: now,
    jobs: jobs.filter(({ at }) => at >= since).sort((a, b) => a.at - b.at),
    heldUntil: jobs.filter(({ at }) => at < since).map(({ at, seconds }) => at + seconds),
    startSeconds: Math.max(
      1,
      percentile(
        members.map(({ createdAt, readyAt }) => readyAt - createdAt),
        0.5,
      ),
    ),
    recycleSeconds: percentile(
      members.flatMap(({ recycleSeconds }) => recycleSeconds ?? []),
      0.5,
    ),
  }
}

function predict(demand: Demand, options: PoolOptions): Service {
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

/**
 * Raises the pool's limits until no lease waits much longer than a member takes to start, and at least `atOnce` leases
 * do not wait at all.
 */
function withRoom(demand: Demand, current: PoolOptions, atOnce = 0): PoolOptions {
  const longest = demand.startSeconds + SHORT_WAIT_SECONDS
  const isTooShort = (current.queueTimeoutMs ?? Number.POSITIVE_INFINITY) <= demand.startSeconds * 1000
  const options = isTooShort ? { ...current, queueTimeoutMs: Math.ceil(longest / 30) * 60_000 } : current
  const isEnough = ({ timedOut, waitSeconds, servedAtOnce }: Service): boolean =>
    timedOut === 0 && waitSeconds.longest <= longest && servedAtOnce >= atOnce
  const needed = lowest(
    demand,
    { ...options, ...UNLIMITED, ceiling: Math.max(options.ceiling, options.warm) },
    'ceiling',
    isEnough,
  )
  const roomy = { ...options, ceiling: needed > options.ceiling ? Math.ceil(needed * CEILING_HEADROOM) : needed }
  return { ...roomy, maxConcurrentCreates: lowest(demand, roomy, 'maxConcurrentCreates', isEnough) }
}

/** Returns the suggested settings for a pool. The suggestions are alternatives, with the cheapest first. */
export function suggest(record: UsageRecord, demand: Demand, options: PoolOptions): Suggestion[] {
  const leases = requestedLeases(record)
  const recorded = leases.map((lease) => waitOf(lease, demand.to))
  const replayed = replay(demand, options)
  const shareOver = (seconds: number): number => {
    const over = (waits: readonly number[]): number => waits.filter((wait) => wait > seconds).length
    return Math.min(over(recorded), over(replayed.waits) + replayed.timedOut) / leases.length
  }
  const found: Suggestion[] = []
  const offer = (goal: Suggestion['goal'], next: PoolOptions | undefined): void => {
    const known = [options, ...found.map((one) => one.options)].map((one) => JSON.stringify(one))
    if (next !== undefined && !known.includes(JSON.stringify(next)))
      found.push({ goal, options: next, predicted: predict(demand, next) })
  }
  if (leases.some(({ timedOut }) => timedOut) || shareOver(demand.startSeconds + SHORT_WAIT_SECONDS) > TOLERATED_DELAYS)
    offer('ShorterQueue', withRoom(demand, options))
  // One number of warm members cannot replace a schedule, so such a pool gets suggestions only for its limits.
  if (demand.jobs.length < EVIDENCE.leases || demand.sizes !== undefined) return found
  if (shareOver(SHORT_WAIT_SECONDS) > 1 - AT_ONCE_SHARE.tolerated) offer('ServeAtOnce', warmer(demand, options))
  if (found.length === 0) offer('FewerIdle', leaner(demand, options))
  return found
}

function warmer(demand: Demand, options: PoolOptions): PoolOptions {
  const aim = demand.jobs.length * AT_ONCE_SHARE.aim
  const warm = lowest(demand, { ...options, ...UNLIMITED }, 'warm', ({ servedAtOnce }) => servedAtOnce >= aim)
  return withRoom(demand, { ...options, warm }, aim)
}

/**
 * Returns settings with fewer warm members, or undefined unless fewer than half of the current number would have served
 * the leases as well.
 */
function leaner(demand: Demand, options: PoolOptions): PoolOptions | undefined {
  if (demand.to - demand.from < EVIDENCE.secondsToShrink) return undefined
  const now = predict(demand, options)
  const isAsGood = ({ servedAtOnce, timedOut }: Service): boolean => timedOut === 0 && servedAtOnce >= now.servedAtOnce
  const warm = lowest(demand, { ...options, warm: 1 }, 'warm', isAsGood)
  return warm < options.warm / 2 ? { ...options, warm } : undefined
}
