/** Resolves a pool's settings by applying all defaults. Durations are in milliseconds. */
import { parseDuration } from '../../api/duration.ts'
import type { ClusterPool, FailureBackoff } from '../../api/v1alpha1/cluster-pool.ts'
import { type BackoffOptions, DEFAULT_BACKOFF } from '../../base/backoff.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'

/** How many members above `size` a fixed-size pool may have if it sets no `maxClusters`. Leased and recycling members count too. */
const FIXED_POOL_HEADROOM = 10
const DEFAULT_CREATING_TIMEOUT_MS = 600_000

export interface PoolOptions {
  /** True when `spec.scaling` is set; `spec.size` is then ignored. */
  readonly scales: boolean
  /** The number of members to keep Ready: the size that the schedule has put in force, else `scaling.minReady`, else `size`. */
  readonly warm: number
  /** The maximum number of members in any state: `scaling.maxClusters`, else `maxClusters`, else `warm` + 10. */
  readonly ceiling: number
  /** The number of Ready members that must remain while outdated ones are recycled (`minReadyDuringUpgrade`). It defaults to `warm`. */
  readonly floor: number
  /** The most outdated members that may be recycled at once. The default is 1, and 0 pauses their replacement. */
  readonly maxRecycling: number
  /**
   * The number of extra members above `warm` that the pool creates while an outdated Ready member remains. The default
   * is 1, and it is always 0 if `warm` is 0.
   */
  readonly maxSurge: number
  readonly scaleUpThreshold: number
  /** How long a surplus member is idle before it is removed. If absent, it is never removed for lack of demand. */
  readonly scaleDownAfterMs?: number
  readonly creatingTimeoutMs: number
  /** The longest time that a lease waits in the queue. Unlimited if absent. */
  readonly queueTimeoutMs?: number
  readonly backoff: BackoffOptions
  /** The maximum number of members that are Creating at once. Defaults to the backend's recommendation. */
  readonly maxConcurrentCreates: number
}

/** A cache of the resolved options of frozen specs, because every waiting lease needs them. */
const kept = new WeakMap<ClusterPool['spec'], Omit<PoolOptions, 'maxConcurrentCreates'>>()

/** `scheduled` is the size that the pool's schedule has put in force. It has no effect on a pool without a schedule. */
export function resolvePoolOptions(
  spec: ClusterPool['spec'],
  maxConcurrentCreates: number,
  scheduled?: number,
): PoolOptions {
  const warm = (hasSchedule(spec) ? scheduled : undefined) ?? unscheduledSize(spec)
  const known = kept.get(spec)
  const resolved = known?.warm === warm ? known : resolveFrom(spec, warm)
  if (Object.isFrozen(spec)) kept.set(spec, resolved)
  return { ...resolved, maxConcurrentCreates: Math.max(1, spec.maxConcurrentCreates ?? maxConcurrentCreates) }
}

/** Returns the pool's settings with the size that, according to its status, is in force. */
export const optionsInForce = ({ spec, status }: ClusterPool, maxConcurrentCreates = 1): PoolOptions =>
  resolvePoolOptions(spec, maxConcurrentCreates, status?.schedule?.size)

export const hasSchedule = ({ schedule = [] }: ClusterPool['spec']): boolean => schedule.length > 0

/** Returns the number of members to keep Ready while no window of the schedule is open. */
export const unscheduledSize = ({ scaling, size }: ClusterPool['spec']): number => scaling?.minReady ?? size

function resolveFrom(spec: ClusterPool['spec'], warm: number): Omit<PoolOptions, 'maxConcurrentCreates'> {
  const { scaling, upgradePolicy } = spec
  const floor = upgradePolicy?.minReadyDuringUpgrade ?? warm
  return {
    scales: scaling !== undefined,
    warm,
    ceiling: scaling?.maxClusters ?? spec.maxClusters ?? warm + FIXED_POOL_HEADROOM,
    // A floor that suits the day would otherwise stall every upgrade at night.
    floor: hasSchedule(spec) ? Math.min(floor, warm) : floor,
    maxRecycling: upgradePolicy?.maxRecycling ?? 1,
    maxSurge: warm === 0 ? 0 : (upgradePolicy?.maxSurge ?? 1),
    scaleUpThreshold: scaling?.scaleUpThreshold ?? 0,
    ...durationsOf(spec),
    backoff: backoffOf(scaling?.failureBackoff),
  }
}

type Durations = Pick<PoolOptions, 'creatingTimeoutMs' | 'scaleDownAfterMs' | 'queueTimeoutMs'>

function durationsOf(spec: ClusterPool['spec']): Durations {
  const { scaling } = spec
  const scaleDownAfterMs = parseDuration(scaling?.scaleDownAfter)
  const queueTimeoutMs = parseDuration(scaling === undefined ? spec.queueTimeout : scaling.queueTimeout)
  return omitUndefined({
    creatingTimeoutMs: parseDuration((scaling ?? spec).creatingTimeout) ?? DEFAULT_CREATING_TIMEOUT_MS,
    scaleDownAfterMs,
    queueTimeoutMs,
  })
}

function backoffOf(spec: FailureBackoff | undefined): BackoffOptions {
  return {
    baseMs: parseDuration(spec?.base) ?? DEFAULT_BACKOFF.baseMs,
    multiplier: Math.max(1, spec?.multiplier ?? DEFAULT_BACKOFF.multiplier),
    maxMs: parseDuration(spec?.max) ?? DEFAULT_BACKOFF.maxMs,
  }
}

/** Returns the path of the spec field that sets the pool's member limit, for use in messages. */
export const ceilingField = ({ scaling }: ClusterPool['spec']): string =>
  scaling === undefined ? 'spec.maxClusters' : 'spec.scaling.maxClusters'

/** Says why a pool whose limit is 0 serves no lease. Releasing a lease would not help there. */
export const noPlace = (spec: ClusterPool['spec']): string =>
  `the pool creates no members, because ${ceilingField(spec)} is 0; raise that limit`
