/** Worlds whose size follows the clock, and the translation of a schedule into the plain sizes that the other checks know. */
import type { ClusterPool, PoolSpec, PoolStatus } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { isOpenOnWallClock } from '../../support/checks/wall-clock.ts'
import { scaling } from '../../support/fixtures/builders.ts'
import type { WorldConfig } from './config.ts'
import { ageOf } from './encode-status.ts'
import { START, TICK_MS, type World } from './world.ts'

/** Returns the pool as if its owner had written the size that `status` names into its spec. */
export function withSizeInForce(pool: ClusterPool, status: PoolStatus | undefined = pool.status): ClusterPool {
  const size = status?.schedule?.size
  if (size === undefined) return pool
  const { scaling: scales, upgradePolicy } = pool.spec
  const floor = Math.min(upgradePolicy.minReadyDuringUpgrade ?? size, size)
  const sized = scales === undefined ? { size } : { scaling: { ...scales, minReady: size } }
  return {
    ...pool,
    spec: { ...pool.spec, ...sized, upgradePolicy: { ...upgradePolicy, minReadyDuringUpgrade: floor } },
  }
}

/** No member of these worlds takes long enough for a fill to begin earlier than this. */
const MAX_LEAD_MS = 3_600_000

/** Checks the size in force against the wall clock: that of the open windows, or a larger one that opens soon. */
export function scheduleViolations({ spec }: ClusterPool, { schedule }: PoolStatus, now: number): string[] {
  if (spec.schedule === undefined) return []
  const sizeAt = (at: number): number => {
    const open = (spec.schedule ?? []).filter((window) => isOpenOnWallClock({ windows: [window] }, at))
    return open.length === 0 ? (spec.scaling?.minReady ?? spec.size) : Math.max(...open.map(({ size }) => size))
  }
  const { size = -1, fillingFor = '' } = schedule ?? {}
  const opens = Date.parse(fillingFor)
  const isEarly = size > sizeAt(now) && opens > now && opens - now < MAX_LEAD_MS && size === sizeAt(opens)
  return size === sizeAt(now) || isEarly ? [] : [`Schedule: the size is ${size}, and the clock says ${sizeAt(now)}`]
}

/** The window of these worlds has closed after this many ticks, and next opens in a week. */
const LAST_TICK = 6

export function encodeSchedule({ now }: World, { spec, status }: ClusterPool): string {
  if (spec.schedule === undefined) return ''
  const { size, fillingFor, nextChangeAt, startSeconds } = status?.schedule ?? {}
  const tick = Math.min(LAST_TICK, Math.floor((now - START) / TICK_MS))
  return [tick, size, ageOf(fillingFor, now), ageOf(nextChangeAt, now), startSeconds].join('/')
}

/**
 * The worlds begin unfilled on a Monday at 12:00, because filling them first would use up the window.
 * This window is open at the ticks 3 and 4.
 */
const during = (size: number): Partial<PoolSpec> => ({
  schedule: [{ days: ['Mon'], start: '12:20', end: '12:30', size }],
})

export const SMALL_SCHEDULE_WORLD: WorldConfig = {
  name: 'small-schedule',
  spec: { size: 1, ...during(2) },
  filled: false,
  budget: { crashes: 1 },
}

export const SCHEDULE_WORLDS: readonly WorldConfig[] = [
  { name: 'schedule-leased', spec: { size: 0, ...during(1) }, filled: false, budget: { claims: 1, releases: 1 } },
  {
    name: 'schedule-rolls',
    spec: { size: 1, ...during(2), upgradePolicy: { maxSurge: 1, maxRecycling: 1, minReadyDuringUpgrade: 2 } },
    filled: false,
    budget: { edits: 1 },
    edits: ['v2'],
  },
  {
    name: 'schedule-to-zero',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 2 }), ...during(0) },
    filled: false,
    budget: { edits: 1 },
    edits: ['v2'],
  },
]
