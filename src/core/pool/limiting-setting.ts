/** Determines which of a pool's size settings makes a lease wait. */
import type { PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { ceilingField, hasSchedule, type PoolOptions } from './resolve-options.ts'

export type SizeSetting = 'warm' | 'ceiling' | 'maxConcurrentCreates'

/**
 * Returns the setting that makes a lease wait. `place` is the lease's position in the queue, starting at 1. `taken` is
 * the number of leased or quarantined members.
 */
export function limitingSetting(
  { ceiling, maxConcurrentCreates }: PoolOptions,
  place: number,
  taken: number,
): SizeSetting {
  if (place > ceiling - taken) return 'ceiling'
  return place > maxConcurrentCreates ? 'maxConcurrentCreates' : 'warm'
}

export const unscheduledSizeField = ({ scaling }: PoolSpec): string =>
  scaling === undefined ? 'spec.size' : 'spec.scaling.minReady'

function warmField(spec: PoolSpec): string {
  if (spec.forecast !== undefined) return 'spec.forecast'
  return hasSchedule(spec) ? 'spec.schedule' : unscheduledSizeField(spec)
}

/** Returns the path of the spec field behind each setting, for use in messages. */
export const sizeFields = (spec: PoolSpec): Record<SizeSetting | 'queueTimeoutMs' | 'creatingTimeoutMs', string> => ({
  warm: warmField(spec),
  ceiling: ceilingField(spec),
  maxConcurrentCreates: 'spec.maxConcurrentCreates',
  queueTimeoutMs: spec.scaling === undefined ? 'spec.queueTimeout' : 'spec.scaling.queueTimeout',
  creatingTimeoutMs: spec.scaling === undefined ? 'spec.creatingTimeout' : 'spec.scaling.creatingTimeout',
})
