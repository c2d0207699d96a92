/**
 * Sums up the record of gaps (times in which a workload had no Ready pod or no majority) for a ManagedCluster's
 * `status.operation.gaps`, which has totals for each evicted workload.
 */

import type { Gap } from '../../../../api/v1alpha1/availability-status.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import type { RunFacts } from '../../state/run-facts.ts'
import { workloadRecords } from '../workloads.ts'

/** The suffix on a workload's UID that marks the total of the times in which it had no majority. */
export const MAJORITY = '/majority'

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
