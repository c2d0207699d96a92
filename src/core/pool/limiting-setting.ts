/** Which setting of a pool makes a lease wait. */
import type { PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { ceilingField, type PoolOptions } from './resolve-options.ts'

export type SizeSetting = 'warm' | 'ceiling' | 'maxConcurrentCreates'

/** `place` is the lease's place in the queue, from 1. `taken` counts the members that are leased or quarantined. */
export function limitingSetting(
  { ceiling, maxConcurrentCreates }: PoolOptions,
  place: number,
  taken: number,
): SizeSetting {
  if (place > ceiling - taken) return 'ceiling'
  return place > maxConcurrentCreates ? 'maxConcurrentCreates' : 'warm'
}

/** The fields that hold these options, for messages. */
export const sizeFields = (spec: PoolSpec): Record<SizeSetting | 'queueTimeoutMs', string> => ({
  warm: spec.scaling === undefined ? 'spec.size' : 'spec.scaling.minReady',
  ceiling: ceilingField(spec),
  maxConcurrentCreates: 'spec.maxConcurrentCreates',
  queueTimeoutMs: spec.scaling === undefined ? 'spec.queueTimeout' : 'spec.scaling.queueTimeout',
})
