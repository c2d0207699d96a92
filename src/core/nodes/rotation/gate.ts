/** Windows and waves bind automatic operations only. A requested operation is the operator's override. */
import { Label } from '../../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import type { NodesObserved } from '../model.ts'
import { waveHold } from './waves.ts'
import { type Hold, windowHold } from './windows.ts'

export const isAutomatic = ({ metadata }: NodeOperation): boolean => metadata.labels?.[Label.automatic] === 'true'

/** Why the operation may not start a batch now. */
export function policyHold({ operation, cluster, earlierWaves = [] }: NodesObserved, now: number): Hold | undefined {
  if (!isAutomatic(operation)) return undefined
  return waveHold(cluster, earlierWaves, now) ?? windowHold(cluster, now)
}
