/**
 * Follows a pool's schedule. The week is cut into periods of one size each. A period's size takes effect early enough
 * for its members to be Ready when the period begins, and lasts until the period ends. Of the sizes in effect at one
 * time, the largest applies.
 */
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterPool, PoolSpec, ScheduleStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { DAY_MS } from '../../base/day.ts'
import { memoize } from '../../base/memoize.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { occurrences } from '../weekly/occurrences.ts'
import { type Interval, isTimeZone } from '../weekly/time-zone.ts'
import type { Member } from './member.ts'
import type { PoolObserved } from './observed.ts'
import { ceilingField, hasSchedule, resolvePoolOptions, unscheduledSize } from './resolve-options.ts'

type Window = NonNullable<PoolSpec['schedule']>[number]

interface Period extends Interval {
  readonly size: number
}

/** Windows repeat weekly. The second week allows for a window that daylight saving time skips once. */
const SEARCH_MS = 16 * DAY_MS
/** How many of the latest members show how long a member takes to start. */
const SAMPLED_MEMBERS = 5
/** The allowance for members that start more slowly together than they did alone. */
const MARGIN = { factor: 1.5, ms: 30_000 }

const hasKnownZone = ({ timeZone = 'UTC' }: Window): boolean => isTimeZone(timeZone)

/** Returns the periods that cover `range`, in order. Neighbours differ in size. */
function periodsIn(spec: PoolSpec, range: Interval): Period[] {
  const open = (spec.schedule ?? [])
    .filter(hasKnownZone)
    .flatMap((window) => occurrences(window, range).map((interval) => ({ ...interval, size: window.size })))
  const edges = new Set([range.start, ...open.flatMap(({ start, end }) => [start, end])])
  const changes = [...edges]
    .filter((at) => at < range.end)
    .sort((a, b) => a - b)
    .map((start) => ({ start, size: largestAt(open, start) ?? unscheduledSize(spec) }))
    .filter(({ size }, index, all) => size !== all[index - 1]?.size)
  return changes.map((change, index) => ({ ...change, end: changes[index + 1]?.start ?? range.end }))
}

function largestAt(periods: readonly Period[], at: number): number | undefined {
  const sizes = periods.filter(({ start, end }) => start <= at && at < end).map(({ size }) => size)
  return sizes.length === 0 ? undefined : Math.max(...sizes)
}

/** The periods are kept for a day, because looking up time zones is slow and a busy pool is planned many times a second. */
const kept = new WeakMap<PoolSpec, readonly Period[]>()

function periodsAhead(spec: PoolSpec, now: number): readonly Period[] {
  const start = Math.floor(now / DAY_MS) * DAY_MS
  const known = kept.get(spec)
  const periods = known?.[0]?.start === start ? known : periodsIn(spec, { start, end: start + SEARCH_MS })
  if (Object.isFrozen(spec)) kept.set(spec, periods)
  return periods
}

/** Returns the periods with `start` moved to the time at which the pool must begin to fill. `opens` is the former start. */
function withLead(
  periods: readonly Period[],
  spec: PoolSpec,
  defaultCreates: number,
  startSeconds: number | undefined,
) {
  const options = resolvePoolOptions(spec, defaultCreates)
  const limit = spec.scaling?.maxClusters ?? spec.maxClusters ?? Number.POSITIVE_INFINITY
  const roundMs = (startSeconds === undefined ? options.creatingTimeoutMs : startSeconds * 1000) * MARGIN.factor
  const smallest = Math.min(...periods.map(({ size }) => size))
  return periods.map((period) => {
    const rounds = Math.ceil(Math.max(0, Math.min(period.size, limit) - smallest) / options.maxConcurrentCreates)
    const leadMs = Math.ceil((rounds * roundMs + MARGIN.ms) / 1000) * 1000
    return { ...period, opens: period.start, start: period.start - leadMs }
  })
}

/** Returns the size in force and its next change, or undefined for a pool without a schedule. */
export function scheduleOf(
  { pool: { spec, status }, capabilities }: PoolObserved,
  members: readonly Member[],
  now: number,
): ScheduleStatus | undefined {
  if (!hasSchedule(spec)) return undefined
  const { creatingTimeoutMs } = resolvePoolOptions(spec, 1)
  const startSeconds = slowestStart(members, creatingTimeoutMs) ?? status?.schedule?.startSeconds
  // A fill that has begun goes on. Its first members may start faster than expected, and would otherwise be removed as surplus.
  const begunFor = parseTimestamp(status?.schedule?.fillingFor) ?? 0
  const periods = withLead(periodsAhead(spec, now), spec, capabilities.maxConcurrentCreates, startSeconds)
    .filter(({ end }) => end > now)
    .map((period) => (period.opens <= begunFor ? { ...period, start: 0 } : period))
  const size = largestAt(periods, now) ?? unscheduledSize(spec)
  const filled = periods.find((period) => period.size === size && period.start <= now)
  return omitUndefined({
    size,
    ...nextChange(periods, size, now),
    fillingFor: filled && filled.opens > now ? formatTimestamp(filled.opens) : undefined,
    startSeconds,
  })
}

/** Returns the sizes that the schedule puts in force during `range`, each with its start in epoch seconds. */
export function scheduledSizes(
  { spec, status }: ClusterPool,
  defaultCreates: number,
  range: Interval,
): { from: number; size: number }[] | undefined {
  if (!hasSchedule(spec)) return undefined
  const periods = withLead(periodsIn(spec, range), spec, defaultCreates, status?.schedule?.startSeconds)
  return edgesOf(periods).flatMap((at) => {
    const size = largestAt(periods, at)
    return size === undefined ? [] : { from: at / 1000, size }
  })
}

const edgesOf = (periods: readonly Period[]): number[] =>
  periods.flatMap(({ start, end }) => [start, end]).sort((a, b) => a - b)

function nextChange(periods: readonly Period[], size: number, now: number): Partial<ScheduleStatus> {
  for (const at of edgesOf(periods).filter((edge) => edge > now)) {
    const nextSize = largestAt(periods, at) ?? size
    if (nextSize !== size) return { nextSize, nextChangeAt: formatTimestamp(at) }
  }
  return {}
}

/** Returns in seconds how long the slowest of the latest members took. The timeout caps a wait for room on the host. */
function slowestStart(members: readonly Member[], creatingTimeoutMs: number): number | undefined {
  const times = members
    .toSorted((a, b) => b.index - a.index)
    .flatMap(({ createdAt, readySince }) => (readySince === undefined ? [] : readySince - createdAt))
    .slice(0, SAMPLED_MEMBERS)
  return times.length === 0 ? undefined : Math.ceil(Math.min(Math.max(1, ...times), creatingTimeoutMs) / 1000)
}

/** Returns one sentence for each window that has no effect, or less than it asks for. */
export const ignoredWindows = memoize((spec: PoolSpec): string[] =>
  (spec.schedule ?? []).flatMap((window, index) => {
    const field = `spec.schedule[${index}]`
    if (!hasKnownZone(window))
      return `${field} has no effect: its time zone ${window.timeZone} is unknown; use an IANA name such as Europe/Berlin`
    const { ceiling } = resolvePoolOptions(spec, 1, window.size)
    return window.size > ceiling
      ? `${field}.size is ${window.size}, but ${ceilingField(spec)} limits the pool to ${ceiling}`
      : []
  }),
)

/** Describes a schedule with one line for each window, such as `10 on Mon, Tue from 08:00 to 18:00 in UTC`. */
export function describeSchedule(spec: PoolSpec): string[] {
  const remarkOn = (window: Window): string => {
    if (!hasKnownZone(window)) return ' (no effect: unknown time zone)'
    const { ceiling } = resolvePoolOptions(spec, 1, window.size)
    return window.size > ceiling ? ` (limited to ${ceiling} by ${ceilingField(spec)})` : ''
  }
  const lines = (spec.schedule ?? []).map((window) => {
    const { size, days, start, end, timeZone = 'UTC' } = window
    const when = days === undefined ? 'every day' : `on ${days.join(', ')}`
    return `${size} ${when} from ${start} to ${end} in ${timeZone}${remarkOn(window)}`
  })
  return lines.length === 0 ? [] : [...lines, `${unscheduledSize(spec)} at other times`]
}

/** Returns the index of the line of `describeSchedule` that gives the pool its size now, if the pool has a schedule. */
export function lineInForce({ spec: { schedule = [] }, status }: ClusterPool, now: number): number | undefined {
  if (status?.schedule === undefined) return undefined
  const { size, fillingFor } = status.schedule
  const at = parseTimestamp(fillingFor) ?? now
  const isOpen = (window: Window): boolean =>
    occurrences(window, { start: at, end: at + 1 }).some(({ start, end }) => start <= at && at < end)
  const index = schedule.findIndex((window) => window.size === size && hasKnownZone(window) && isOpen(window))
  return index === -1 ? schedule.length : index
}
