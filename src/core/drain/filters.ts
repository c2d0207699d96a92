/**
 * Decides what a drain does with each pod of its node. The first match wins:
 *
 *    1. mirror pod                                   -> skip
 *    2. unfinished pod of a DaemonSet                -> skip; block if the DaemonSets could not be read
 *    3. terminating                                  -> wait; skip once it is overdue on an unreachable node
 *    4. drain label `skip`                           -> skip
 *    5. finished                                     -> evict
 *    6. recreated on this node after an eviction     -> skip, if its PodDisruptionBudgets allow that
 *    7. long job, such as `wait-completed`           -> wait until it has finished, or its deadline has passed
 *    8. annotated `do-not-disrupt`                   -> wait, unless the kubelet is unreachable
 *    9. emptyDir data that must not be lost          -> block
 *   10. no controller                                -> block, unless the policy sets `force`
 *   11. any other                                    -> evict
 *
 * Rules 1, 2, 5, 9 and 10 are those of `kubectl drain`. A pod whose DaemonSet is gone is treated like a pod without a
 * controller. On a machine that is off, no pod blocks the drain or is waited for.
 */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import { GROUP } from '../../api/v1alpha1/resources.ts'
import { labelsMatch } from '../../base/label-selector.ts'
import type { SchedulingFacts } from '../placement/model.ts'
import { asksToFinish, isProtected } from './do-not-disrupt.ts'
import { lastAttempts } from './last-attempts.ts'
import type { DrainObserved, DrainPolicy } from './model.ts'
import { belongsToNode, hasEmptyDir, isMirror, isOverdue } from './pod.ts'
import { budgetsAllowStaying, hasReturned } from './returning-pods.ts'

export type PodVerdict =
  | {
      readonly kind: 'skip'
      readonly why: 'Mirror' | 'DaemonSet' | 'Label' | 'Returned' | 'Unreachable' | 'MachineOff'
    }
  | { readonly kind: 'wait'; readonly cause: 'Terminating' | 'LongJob' | 'DoNotDisrupt' }
  | { readonly kind: 'evict' }
  | { readonly kind: 'block'; readonly cause: 'DaemonSetUnknown' | 'EmptyDir' | 'Unmanaged' }

/**
 * The pod labels, Kobe's and Cluster API's, that control a drain. With the value `skip` the pod stays on its node, and
 * with `wait-completed` the drain waits for it to finish.
 */
export const DRAIN_LABELS = [`${GROUP}/drain`, 'cluster.x-k8s.io/drain'] as const

type FilterContext = Pick<DrainObserved, 'node' | 'daemonSets' | 'policy' | 'pods' | 'budgets' | 'history'> & {
  readonly now: number
}
type Filter = (pod: TrimmedPod, context: FilterContext) => PodVerdict | undefined

const FILTERS: readonly Filter[] = [
  mirror,
  daemon,
  terminating,
  labelledSkip,
  finished,
  returned,
  labelledWait,
  doNotDisrupt,
  emptyDirData,
  unmanaged,
]

export function verdictOf(pod: TrimmedPod, context: FilterContext): PodVerdict {
  for (const filter of FILTERS) {
    const verdict = filter(pod, context)
    if (verdict !== undefined) return whenOff(verdict, context)
  }
  return { kind: 'evict' }
}

/**
 * Returns true if the pod has a controller and has to move when its node is drained. Long jobs
 * do not count, because they are expected to finish first.
 */
export function needsNewPlace(pod: TrimmedPod): boolean {
  return controllerOf(pod) !== undefined && occupiesNode(pod) && !isLongJob(pod)
}

/** Like `needsNewPlace`, but also leaves out the last attempts of Jobs, which the pod alone does not show. */
export const needsPlaceIn = (facts: SchedulingFacts, pod: TrimmedPod): boolean =>
  needsNewPlace(pod) && !lastAttempts(facts).has(pod.metadata.uid)

/** Whether the pod would be lost with its node. Unlike `needsNewPlace`, this includes long jobs and pods without a controller. */
export const occupiesNode = (pod: TrimmedPod): boolean =>
  !belongsToNode(pod) && !isFinished(pod) && !isDeleting(pod) && !hasDrainLabel(pod, 'skip')

/** Adjusts a verdict for a machine that is powered off. Nothing runs there, so no pod blocks the drain or is waited for. */
function whenOff(verdict: PodVerdict, { node }: FilterContext): PodVerdict {
  if (!node.machineOff) return verdict
  if (verdict.kind === 'block') return { kind: 'skip', why: 'MachineOff' }
  return verdict.kind === 'wait' ? { kind: 'evict' } : verdict
}

function mirror(pod: TrimmedPod): PodVerdict | undefined {
  return isMirror(pod) ? { kind: 'skip', why: 'Mirror' } : undefined
}

function daemon(pod: TrimmedPod, { daemonSets, policy }: FilterContext): PodVerdict | undefined {
  const owner = controllerOf(pod)
  if (owner?.kind !== 'DaemonSet' || isFinished(pod) || hasDrainLabel(pod, 'skip')) return undefined
  // DaemonSets of other API groups, such as OpenKruise's, are not in `daemonSets`. The garbage collector removes their orphans.
  if (!owner.apiVersion.startsWith('apps/')) return { kind: 'skip', why: 'DaemonSet' }
  // The DaemonSets could not be read. Assuming that this one is gone would evict a running daemon pod again and again.
  if (daemonSets === undefined) return { kind: 'block', cause: 'DaemonSetUnknown' }
  if (daemonSets.has(`${pod.metadata.namespace ?? ''}/${owner.name}`)) return { kind: 'skip', why: 'DaemonSet' }
  return policy.force || isDeleting(pod) ? undefined : { kind: 'block', cause: 'Unmanaged' }
}

function terminating(pod: TrimmedPod, { node, now }: FilterContext): PodVerdict | undefined {
  if (!isDeleting(pod)) return undefined
  // An unreachable kubelet cannot confirm that the pod has stopped, so the Pod object stays until the machine is back
  // or removed. The drain does not wait for that.
  if (!node.reachable && !node.machineOff && isOverdue(pod, now)) return { kind: 'skip', why: 'Unreachable' }
  return { kind: 'wait', cause: 'Terminating' }
}

export function hasDrainLabel(pod: TrimmedPod, value: string): boolean {
  return DRAIN_LABELS.some((label) => pod.metadata.labels?.[label] === value)
}

function labelledSkip(pod: TrimmedPod): PodVerdict | undefined {
  return hasDrainLabel(pod, 'skip') ? { kind: 'skip', why: 'Label' } : undefined
}

function finished(pod: TrimmedPod): PodVerdict | undefined {
  return isFinished(pod) ? { kind: 'evict' } : undefined
}

function returned(pod: TrimmedPod, context: FilterContext): PodVerdict | undefined {
  return hasReturned(pod, context.history) && budgetsAllowStaying(pod, context)
    ? { kind: 'skip', why: 'Returned' }
    : undefined
}

export function isLongJob(
  pod: TrimmedPod,
  { longJobLabels: labels, lastAttempts: awaited }: Pick<DrainPolicy, 'longJobLabels' | 'lastAttempts'> = {},
): boolean {
  const isMatched =
    hasDrainLabel(pod, 'wait-completed') ||
    asksToFinish(pod) ||
    awaited?.has(pod.metadata.uid) === true ||
    (labels !== undefined && Object.keys(labels).length > 0 && labelsMatch(labels, pod.metadata.labels))
  return isMatched && !isFinished(pod) && !isDeleting(pod) && !hasDrainLabel(pod, 'skip')
}

function labelledWait(pod: TrimmedPod, { policy, now }: FilterContext): PodVerdict | undefined {
  if (policy.longJobsUntil !== undefined && now >= policy.longJobsUntil) return undefined
  return isLongJob(pod, policy) ? { kind: 'wait', cause: 'LongJob' } : undefined
}

function doNotDisrupt(pod: TrimmedPod, { node, now }: FilterContext): PodVerdict | undefined {
  return node.reachable && isProtected(pod, now) ? { kind: 'wait', cause: 'DoNotDisrupt' } : undefined
}

function emptyDirData(pod: TrimmedPod, { policy }: FilterContext): PodVerdict | undefined {
  return hasEmptyDir(pod) && !policy.deleteEmptyDirData ? { kind: 'block', cause: 'EmptyDir' } : undefined
}

function unmanaged(pod: TrimmedPod, { policy }: FilterContext): PodVerdict | undefined {
  return controllerOf(pod) === undefined && !policy.force ? { kind: 'block', cause: 'Unmanaged' } : undefined
}
