/** Evaluates maintenance windows. Windows that touch or overlap are merged. */

import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { RotationPolicy } from '../../../api/v1alpha1/rotation-policy.ts'
import type { WeeklyWindow } from '../../../api/v1alpha1/weekly-window.ts'
import { DAY_MS } from '../../../base/day.ts'
import { occurrences, union } from '../../weekly/occurrences.ts'
import { type Interval, isTimeZone, localTime } from '../../weekly/time-zone.ts'
import type { Problem } from '../state/problem.ts'
import { nodeTimeoutMs } from '../state/run-facts.ts'
import { describeNodeTimeout } from '../state/timeouts.ts'

/** The reason why automatic work may not start. */
export interface Hold extends Problem {
  /** When this reason to wait expires, in epoch milliseconds. */
  readonly until?: number
}

/**
 * How far ahead to search for a window. Windows repeat weekly, and the extra weeks allow for one that has already begun
 * and one that daylight saving time shortens.
 */
export const SEARCH_MS = 22 * DAY_MS

/**
 * Returns why the maintenance windows allow no batch to start now, or undefined if they do. A batch may take
 * `nodeTimeout`, so that much of the window must be left.
 */
export function windowHold(cluster: ManagedCluster, now: number): Hold | undefined {
  const { policy } = cluster.spec
  const unknown = policy.windows?.find(({ timeZone }) => timeZone !== undefined && !isTimeZone(timeZone))
  if (unknown !== undefined) {
    const message = `policy.windows has the unknown time zone "${unknown.timeZone}": use an IANA name such as Europe/Berlin`
    return { reason: NodeReason.PolicyInvalid, message }
  }
  const until = earliestStart(policy, now, nodeTimeoutMs(cluster))
  if (until === now) return undefined
  if (until === undefined) {
    const message = `no window is longer than ${describeNodeTimeout(cluster.spec)}, the time a batch may take: widen a window or lower that setting`
    return { reason: NodeReason.WindowTooShort, message }
  }
  const message = `${whyClosed(cluster, now)}; the next window opens at ${describeOpening(policy, until)}`
  return { reason: NodeReason.WindowClosed, message, until }
}

/** Formats the time at which a window opens, in UTC and in that window's own time zone. */
export function describeOpening({ windows = [] }: { windows?: readonly WeeklyWindow[] }, opening: number): string {
  const instant = { start: opening, end: opening + 1 }
  const timeZone = windows.find((window) => union(occurrences(window, instant)).length > 0)?.timeZone
  const local = timeZone === undefined || timeZone === 'UTC' ? '' : ` (${localTime(timeZone, opening)})`
  return `${formatTimestamp(opening)}${local}`
}

function whyClosed({ spec }: ManagedCluster, now: number): string {
  const { policy } = spec
  const exception = exceptionsOf(policy).find(({ start, end }) => start <= now && now < end)
  if (exception !== undefined) return `maintenance is suspended (${exception.reason ?? 'policy.exceptions'})`
  return earliestStart(policy, now, 0) === now
    ? `the window closes within ${describeNodeTimeout(spec)}`
    : 'no maintenance window is open'
}

/**
 * Returns the earliest instant, not before `now`, at which a window is open and has more than `neededMs` left. Returns
 * undefined if there is none.
 */
export function earliestStart(policy: RotationPolicy, now: number, neededMs: number): number | undefined {
  for (const { start, end } of betweenExceptions(policy, now)) {
    const range = { start, end: Math.min(end, start + SEARCH_MS + neededMs) }
    const fitting = openIntervals(policy, range).find((open) => open.end - open.start > neededMs)
    if (fitting !== undefined) return fitting.start
  }
  return undefined
}

/** Returns the periods in which maintenance is suspended. A start or end that cannot be parsed is treated as unbounded. */
const exceptionsOf = ({ exceptions = [] }: RotationPolicy) =>
  exceptions.map(({ start, end, reason }) => ({
    start: parseTimestamp(start) ?? Number.NEGATIVE_INFINITY,
    end: parseTimestamp(end) ?? Number.POSITIVE_INFINITY,
    reason,
  }))

function betweenExceptions(policy: RotationPolicy, now: number): Interval[] {
  const gaps: Interval[] = []
  let start = now
  for (const exception of union(exceptionsOf(policy))) {
    gaps.push({ start, end: exception.start })
    start = Math.max(start, exception.end)
  }
  return union([...gaps, { start, end: Number.POSITIVE_INFINITY }])
}

function openIntervals({ windows = [] }: RotationPolicy, range: Interval): Interval[] {
  if (windows.length === 0) return [range]
  return union(windows.flatMap((window) => occurrences(window, range)))
}
