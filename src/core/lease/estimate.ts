/**
 * Estimates how much longer a queued lease has to wait, from the pool's measured creation and lease times. Each member
 * that is not available yet is treated as a slot. A Creating member's slot is free after the mean creation time. A
 * failing or recycling member's slot is free when its replacement is Ready, and a leased member's when its lease has
 * ended and its replacement is Ready. Leases beyond the number of slots wait for a slot to come free again.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { bucketOf, isGolden } from '../pool/member.ts'
import { phaseOf } from './lease-state.ts'

/**
 * Recent measurements of how long members took to create (`creations`) and how long leases were held (`holds`). The
 * values are in milliseconds, oldest first.
 */
export interface PoolTimes {
  readonly creations: readonly number[]
  readonly holds: readonly number[]
}

export interface OutlookInput {
  /** The members of the pool. */
  readonly instances: readonly ClusterInstance[]
  /** The leases of the pool, from all requesters. */
  readonly leases: readonly ClusterLease[]
  readonly times: PoolTimes
  /** The current time, in epoch milliseconds. */
  readonly now: number
}

export interface Outlook {
  /** The times at which clusters are expected to become free, in epoch milliseconds, soonest first. */
  readonly places: readonly number[]
  /** The time that it takes to hold a cluster and then replace it, in milliseconds. It is absent if unknown. */
  readonly roundMs?: number
  readonly basis: Estimate['basis']
}

export interface Estimate {
  /** The estimated wait in whole seconds, at least 1. */
  readonly seconds: number
  readonly basis: {
    readonly creations: Measure
    readonly holds: Measure
    /** The number of clusters that are being created or replaced. */
    readonly coming: number
    /** The number of clusters that are leased. */
    readonly leased: number
  }
}

interface Measure {
  /** The mean of the samples, in seconds. It is absent if there are no samples. */
  readonly seconds?: number
  readonly samples: number
}

const MIN_HOLDS = 10

export function outlookOf({ instances: all, leases, times, now }: OutlookInput): Outlook {
  const instances = all.filter((instance) => !isGolden(instance) && !isHeldUp(instance))
  const createMs = mean(times.creations)
  const bound = leases.filter((lease) => phaseOf(lease) === 'Bound')
  const creating = instances.filter(({ status }) => (status?.phase ?? 'Creating') === 'Creating')
  const expected = createMs === undefined ? [] : creating.flatMap((instance) => readyAt(instance, createMs))
  const arriving = expected.filter((at) => now - at <= graceMs(createMs)).map((at) => Math.max(now, at))
  // A member whose creation is overdue may become Ready at any moment or never, so no estimate is given for the leases
  // that wait for it or are queued behind it.
  const isOverdue = arriving.length < expected.length
  const replaced = instances.filter((instance) => isReplacementDue(instance, now))
  const replacements = createMs === undefined ? [] : replaced.map(() => now + createMs)
  // The first leases to end are the short ones, so a few of them say nothing about many that are still running.
  const isTypical = times.holds.length >= Math.min(MIN_HOLDS, bound.length)
  const ending = bound.flatMap((lease) =>
    endsAt(lease, isTypical ? times.holds : [], now).map((at) => at + (createMs ?? 0)),
  )
  const holdMs = (isTypical ? mean(times.holds) : undefined) ?? mean(bound.flatMap(wholeLife))
  return omitUndefined({
    places: [...arriving, ...replacements, ...(isOverdue ? [] : ending)].sort((a, b) => a - b),
    roundMs: holdMs === undefined || isOverdue ? undefined : holdMs + (createMs ?? 0),
    basis: {
      creations: measure(times.creations),
      holds: measure(times.holds),
      coming: creating.length + replaced.length,
      leased: bound.length,
    },
  })
}

/**
 * Estimates the wait at a queue position, where 1 is next. It returns undefined if no cluster is expected, or there are
 * no measurements to estimate from.
 */
export function estimateWait(outlook: Outlook, position: number, now: number): Estimate | undefined {
  const { places, roundMs, basis } = outlook
  const before = Math.max(1, position) - 1
  const first = places[before % Math.max(1, places.length)]
  const rounds = Math.floor(before / Math.max(1, places.length))
  if (first === undefined || (rounds > 0 && roundMs === undefined)) return undefined
  const at = first + rounds * (roundMs ?? 0)
  return { seconds: Math.max(1, Math.ceil((at - now) / 1000)), basis }
}

const MAX_PAUSE_SECONDS = 10

/**
 * Returns the seconds after which the client should poll again. This is no later than the estimate, and at most
 * `MAX_PAUSE_SECONDS` in case the estimate is wrong.
 */
export const retryAfterSeconds = (estimateSeconds: number | undefined): number =>
  Math.min(MAX_PAUSE_SECONDS, Math.max(1, estimateSeconds ?? 1))

const mean = (values: readonly number[]): number | undefined =>
  values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0) / values.length

function measure(values: readonly number[]): Measure {
  const ms = mean(values)
  return omitUndefined({ samples: values.length, seconds: ms === undefined ? undefined : Math.round(ms / 1000) })
}

const HELD_UP: ReadonlySet<string> = new Set([
  Reason.Stranded,
  Reason.DestroyPending,
  Reason.DestroyFailed,
  Reason.MemberUnreachable,
])

/**
 * Reports whether the member is stuck or unreachable. Such a member is left out of the estimate, because it may need a
 * person to intervene.
 */
const isHeldUp = ({ status }: ClusterInstance): boolean =>
  HELD_UP.has(findCondition(status?.conditions, ConditionType.Notice)?.reason ?? '')

/**
 * A member that has been unhealthy or recycling for longer than this is probably stuck, so the estimate does not count
 * on its replacement.
 */
const MAX_RECYCLING_MS = 300_000

function isReplacementDue(instance: ClusterInstance, now: number): boolean {
  const { status } = instance
  const bucket = bucketOf(instance)
  // A Ready member that fails its probes either recovers or is replaced.
  if (bucket === 'ready') return (status?.healthFailures ?? 0) > 0
  const isLeaving = bucket === 'unhealthy' || bucket === 'recycling'
  return isLeaving && now - (parseTimestamp(status?.stateSince) ?? now) < MAX_RECYCLING_MS
}

/**
 * Returns how much longer than the mean a creation may take before it counts as overdue. The minimum of 2 s allows for
 * timestamps having only whole seconds.
 */
const graceMs = (createMs = 0): number => Math.max(2_000, createMs / 4)

function readyAt({ metadata }: ClusterInstance, createMs: number): number[] {
  const created = parseTimestamp(metadata.creationTimestamp)
  return created === undefined ? [] : [created + createMs]
}

/**
 * Returns the expected end of a Bound lease, from past leases that lasted longer than its present age, capped at its
 * expiry. The list is empty if the lease has no expiry.
 */
function endsAt({ status }: ClusterLease, holds: readonly number[], now: number): number[] {
  const expiry = parseTimestamp(status?.expiresAt)
  if (expiry === undefined) return []
  const start = parseTimestamp(status?.boundAt) ?? now
  const whole = mean(holds.filter((hold) => hold > now - start))
  return [Math.max(now, whole === undefined ? expiry : Math.min(expiry, start + whole))]
}

function wholeLife({ status }: ClusterLease): number[] {
  const expiry = parseTimestamp(status?.expiresAt)
  const start = parseTimestamp(status?.boundAt)
  return expiry === undefined || start === undefined ? [] : [expiry - start]
}
