/** Summarizes the properties of a node's pods that decide when the node is changed: long jobs, service tier and volumes. */

import { isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf, isDeleting } from '../../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { ManagedClusterSpec } from '../../../api/v1alpha1/managed-cluster.ts'
import { protectedPods } from '../../drain/do-not-disrupt.ts'
import { isLongJob } from '../../drain/filters.ts'
import { belongsToNode, controllerKey, isMirror, podName } from '../../drain/pod.ts'
import { servedClaims } from '../../drain/successors.ts'
import type { WorkloadFacts } from '../model.ts'

/**
 * Summarizes one node's pods. `controllers` and `jobs` are filled only for nodes in the batch, because for all nodes of
 * a large cluster they would take megabytes in every reconcile.
 */
export function workloadOf(
  { order, drain }: ManagedClusterSpec,
  pods: readonly TrimmedPod[],
  isInBatch = true,
  now = 0,
): WorkloadFacts {
  const moved = pods.filter((pod) => !isFinished(pod) && !belongsToNode(pod))
  const runsTier = (entry: string): boolean => {
    const [label = '', value] = entry.split('=')
    return value !== undefined && moved.some(({ metadata }) => metadata.labels?.[label] === value)
  }
  const longJobs = moved.filter((pod) => isLongJob(pod, drain.waitCompleted?.matchLabels))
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

/** Returns true if evicting the pod loses its work, as with a Job, a step of a workflow or a CI runner. */
export function isRunningJob(pod: TrimmedPod): boolean {
  const { labels = {} } = pod.metadata
  const isOurs = labels[Label.managedBy] === OPERATOR_NAME || labels[Label.healthCheck] !== undefined
  const { kind = 'Job' } = controllerOf(pod) ?? {}
  const runsOnce = kind === 'Job' || (pod.spec?.restartPolicy ?? 'Always') !== 'Always'
  return runsOnce && !isFinished(pod) && !isDeleting(pod) && !isMirror(pod) && !isOurs
}
