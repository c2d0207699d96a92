/**
 * Counts each group of a LeaderWorkerSet as one replica. The workload is the leaders' StatefulSet, and has the workers
 * among its pods. Wherever replicas are counted, one pod stands for its group: the leader, if all of the group is Ready.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { memoize } from '../../../base/memoize.ts'
import { groupKeyOf, groupSetOf, groupSizeOf, isGroupWorker } from '../../drain/pod-groups.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { failureOf } from './pod-health.ts'
import { isLive, isReadyPod, nodeNameOf, type Workload, workloadOfPod } from './workloads.ts'

export const hasGroups = (workload: Workload): boolean =>
  workload.kind === 'StatefulSet' && groupSetOf(workload.object) !== undefined

const groupsOf = memoize(({ pods }: Workload) => Map.groupBy(pods.filter(isLive), groupKeyOf))

/** Returns the live pods that go down with this one, including itself. */
export function groupOf(facts: RunFacts, pod: TrimmedPod): readonly TrimmedPod[] {
  const workload = groupKeyOf(pod) === undefined ? undefined : workloadOfPod(facts, pod)
  return (workload && groupsOf(workload).get(groupKeyOf(pod))) ?? [pod]
}

export const leaderOf = (facts: RunFacts, pod: TrimmedPod): TrimmedPod =>
  isGroupWorker(pod) ? (groupOf(facts, pod).find((one) => !isGroupWorker(one)) ?? pod) : pod

/** Returns true if the pod belongs to a group that serves nobody, because one of its pods is missing or not Ready. */
export function isInBrokenGroup(facts: RunFacts, pod: TrimmedPod): boolean {
  if (groupKeyOf(pod) === undefined) return false
  const group = groupOf(facts, pod)
  return group.length < groupSizeOf(pod) || !group.every((one) => isReadyPod(facts, one))
}

/**
 * Returns one live pod for each replica of the workload. For a broken group it is the pod that explains most: one
 * without a node, which the others wait for, or else one that fails. A group that only lacks pods counts as not created.
 */
export function replicasOf(facts: RunFacts, workload: Workload): TrimmedPod[] {
  if (!hasGroups(workload)) return workload.pods.filter(isLive)
  return [...groupsOf(workload).values()].flatMap((group) => {
    const unready = group.filter((pod) => !isReadyPod(facts, pod))
    const cause = unready.find((pod) => nodeNameOf(pod) === '') ?? unready.find((pod) => failureOf(pod, facts.now))
    return cause ?? unready[0] ?? group.filter((pod) => !isGroupWorker(pod) && !isInBrokenGroup(facts, pod))
  })
}
