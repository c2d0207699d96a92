/**
 * Tells an outage of another operator's workload from its scale to zero. Kobe cannot read how many pods such a workload
 * wants. If somebody deletes its pods, it is therefore only recorded as stopped, and that becomes a gap if new pods follow.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import type { RecordedGap } from '../../../api/v1alpha1/operation-result.ts'
import { ownerName } from '../../drain/pod.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { hasOtherOwner, podsOfOtherOwners } from '../availability/other-owners.ts'
import { createdAt } from '../availability/pod-health.ts'
import { nodeNameOf } from '../availability/workloads.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'

/** How soon after a deletion a new pod must be created to count as its replacement. A later one is a scale-up. */
const REPLACEMENT_MS = 300_000

/** Returns true if the pod's deletion may be its owner's wish. Kobe removes pods only from nodes in progress or in doubt. */
export const mayBeStopped = ({ entries, lock }: RunFacts, pod: TrimmedPod): boolean =>
  hasOtherOwner(pod) && !entries.has(nodeNameOf(pod)) && !lock.suspicion?.nodes.includes(nodeNameOf(pod))

/** Returns what has become of a stopped workload or Service. */
export function fateOfStopped({ pods }: SchedulingFacts, gap: RecordedGap): 'stopped' | 'replaced' | 'restarted' {
  const since = momentOf(gap.since, 0)
  // Creation times are in whole seconds.
  const created = podsOfOtherOwners(pods)
    .filter((pod) => ownerName(pod) === (gap.workload ?? gap.name) && createdAt(pod) > since - 1000)
    .map(createdAt)
  if (created.length === 0) return 'stopped'
  return Math.min(...created) <= since + REPLACEMENT_MS ? 'replaced' : 'restarted'
}
