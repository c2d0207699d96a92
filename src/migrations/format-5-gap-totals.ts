/** Reads the outages of an operation for which only the totals in its cluster's `status.operation.gaps` were stored. */
import type { OperationLock } from '../api/v1alpha1/managed-cluster-status.ts'
import type { GapRecord, RecordedGap } from '../api/v1alpha1/operation-result.ts'
import { MAJORITY } from '../core/nodes/availability/records/gap-totals.ts'

/**
 * Builds a record of outages from the stored totals, for an operation that has no detailed record yet. A total does not
 * say when its outages began, so they are dated to the start of the operation.
 */
export function recordFromTotals({ gaps = [], startedAt }: OperationLock): GapRecord {
  const items = gaps.flatMap(({ uid, name, since, seconds }): RecordedGap[] => {
    const loses: RecordedGap['loses'] = uid.endsWith(MAJORITY) ? 'Majority' : 'EveryPod'
    const gap = { uid: uid.replace(MAJORITY, ''), name, loses, nodes: [] }
    const over = seconds > 0 || since === undefined ? [{ ...gap, since: startedAt, seconds: Math.max(1, seconds) }] : []
    return since === undefined ? over : [...over, { ...gap, since, ongoing: true }]
  })
  return { watchedUntil: startedAt, ...(items.length > 0 && { items }) }
}
