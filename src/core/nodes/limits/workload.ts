/** Summarizes the properties of a node's pods that decide when the node is changed: long jobs, service tier and volumes. */

import { isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import type { ManagedClusterSpec } from '../../../api/v1alpha1/managed-cluster.ts'
import { protectedPods } from '../../drain/do-not-disrupt.ts'
import { isLongJob } from '../../drain/filters.ts'
import { isRunningJob, type LastAttempts } from '../../drain/last-attempts.ts'
import { belongsToNode, controllerKey, podName } from '../../drain/pod.ts'
import { servedClaims } from '../../drain/successors.ts'
import type { WorkloadFacts } from '../model.ts'

interface Circumstances {
  readonly isInBatch?: boolean
  readonly now?: number
  readonly lastAttempts?: LastAttempts | undefined
}

/**
 * Summarizes one node's pods. `controllers` and `jobs` are filled only for nodes in the batch, because for all nodes of
 * a large cluster they would take megabytes in every reconcile.
 */
export function workloadOf(
  { order, drain }: ManagedClusterSpec,
  pods: readonly TrimmedPod[],
  { isInBatch = true, now = 0, lastAttempts }: Circumstances = {},
): WorkloadFacts {
  const moved = pods.filter((pod) => !isFinished(pod) && !belongsToNode(pod))
  const runsTier = (entry: string): boolean => {
    const [label = '', value] = entry.split('=')
    return value !== undefined && moved.some(({ metadata }) => metadata.labels?.[label] === value)
  }
  const rules = { longJobLabels: drain.waitCompleted?.matchLabels, lastAttempts }
  const longJobs = moved.filter((pod) => isLongJob(pod, rules))
  const created = longJobs.flatMap(({ metadata }) => metadata.creationTimestamp ?? []).sort()
  return {
    longJobs: longJobs.map(podName),
    ...(created.length > 0 && { newestLongJob: created.at(-1) }),
    tier: order.findLastIndex(runsTier) + 1,
    stateful: moved.some((pod) => servedClaims(pod).length > 0),
    controllers: isInBatch ? moved.flatMap((pod) => controllerKey(pod) || []) : [],
    jobs: isInBatch ? moved.filter(isRunningJob) : [],
    protectedPods: protectedPods(pods, now),
  }
}
