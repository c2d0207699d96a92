/**
 * Counts each finished pod of a Job exactly once, even if the pod is deleted [k8s job tracking]. A finalizer keeps the
 * pod until its UID is in `status.uncountedTerminatedPods`. Once the finalizer is removed, the UID leaves that list and
 * is added to `status.succeeded` or `status.failed`.
 */
import type { Job } from '../../../api/builtin/batch.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import type { Action } from '../engine/plan.ts'
import { hasFailed, hasSucceeded, isIgnored } from './failures.ts'
import { isInRange } from './indexes.ts'

export const TRACKING_FINALIZER = 'batch.kubernetes.io/job-tracking'

type Outcome = 'succeeded' | 'failed'

interface Tally {
  /** The number of pods with this outcome, including those in `uncounted`. */
  readonly total: number
  readonly uncounted: readonly string[]
}

export const isTracked = ({ metadata }: Pod): boolean => metadata.finalizers?.includes(TRACKING_FINALIZER) === true

export function untrack(pod: Pod): Action[] {
  const finalizers = pod.metadata.finalizers?.filter((name) => name !== TRACKING_FINALIZER)
  return finalizers && isTracked(pod) ? [{ kind: 'Patch', type: PODS, object: pod, metadata: { finalizers } }] : []
}

/**
 * Returns how a pod counts for its Job, or undefined if it does not count yet. Once the Job has the condition
 * FailureTarget, a pod that is being deleted is treated as failed, unless it has succeeded.
 */
function outcomeOf(job: Job, pod: Pod): Outcome | 'ignored' | undefined {
  const isStopped = isDeleting(pod) && trueCondition(job, 'FailureTarget') !== undefined
  if (!hasSucceeded(pod) && !hasFailed(job, pod) && !isStopped) return undefined
  if (!isInRange(job, pod)) return 'ignored'
  if (hasSucceeded(pod)) return 'succeeded'
  return isIgnored(job, pod) ? 'ignored' : 'failed'
}

export const trueCondition = ({ status }: Job, ...types: string[]) =>
  status?.conditions?.find((condition) => types.includes(condition.type) && condition.status === 'True')

const listed = ({ status }: Job): Set<string> => new Set(Object.values(status?.uncountedTerminatedPods ?? {}).flat())

export function tally(job: Job, pods: readonly Pod[], outcome: Outcome): Tally {
  const known = listed(job)
  const own = new Set(job.status?.uncountedTerminatedPods?.[outcome])
  const tracked = pods.filter(isTracked)
  const pending = tracked.filter(({ metadata }) => own.has(metadata.uid))
  const fresh = tracked.filter((pod) => !known.has(pod.metadata.uid) && outcomeOf(job, pod) === outcome)
  // Pods that an earlier release created have no tracking finalizer, so they are counted for as long as they exist.
  const present = pods.filter((pod) => !isDeleting(pod) && outcomeOf(job, pod) === outcome).length
  return {
    total: Math.max((job.status?.[outcome] ?? 0) + own.size + fresh.length, present),
    uncounted: [...pending, ...fresh].map(({ metadata }) => metadata.uid),
  }
}

/**
 * Removes the tracking finalizer from the pods that the stored `uncountedTerminatedPods` already lists. It is also
 * removed from ignored pods, because they are not added to that list.
 */
export function untrackListed(job: Job, pods: readonly Pod[]): Action[] {
  const known = listed(job)
  return pods.filter((pod) => known.has(pod.metadata.uid) || outcomeOf(job, pod) === 'ignored').flatMap(untrack)
}
