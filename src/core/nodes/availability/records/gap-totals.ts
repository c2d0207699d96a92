/**
 * Converts between the record of gaps (times in which a workload had no Ready pod or no majority) and a
 * ManagedCluster's `status.operation.gaps`, which has totals for each evicted workload. Operators up to version 0.4
 * store only these totals.
 */

import type { Gap } from '../../../../api/v1alpha1/availability-status.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import type { GapRecord, RecordedGap } from '../../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import type { RunFacts } from '../../state/run-facts.ts'
import { workloadRecords } from '../workloads.ts'

/** The suffix on a workload's UID that marks the total of the times in which it had no majority. */
const MAJORITY = '/majority'

export function gapTotals({ observed, lock }: RunFacts): Gap[] {
  if (observed.gaps === undefined) return lock.gaps ?? []
  const evicted = observed.gaps.items?.filter(({ uid }) => workloadRecords(lock).has(uid)) ?? []
  return [...Map.groupBy(evicted, ({ uid, loses }) => (loses === 'Majority' ? uid + MAJORITY : uid))]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([uid, own]) =>
      omitUndefined<Gap>({
        uid,
        name: own[0]?.name ?? '',
        since: own.find(({ ongoing }) => ongoing)?.since,
        seconds: own.reduce((sum, { seconds = 0 }) => sum + seconds, 0),
      }),
    )
}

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
