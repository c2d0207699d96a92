/** Examines the pods for which the scheduler has found no node. */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import { causesOf } from '../../api/pod-causes.ts'
import { isDeleting } from '../../api/resource.ts'
import { findPlace } from './find-place.ts'
import type { Judgement, SchedulingFacts } from './model.ts'
import { type PlacementRequest, uncordon } from './place-pods.ts'
import { snapshotOf } from './snapshot.ts'

/**
 * Returns the scheduler's message if it has tried the pod and found no node, and otherwise undefined. A scheduling gate
 * is not a failure.
 */
export function schedulingFailureOf(pod: TrimmedPod): string | undefined {
  if (pod.spec?.nodeName || isFinished(pod) || isDeleting(pod)) return undefined
  const [cause] = causesOf(pod)
  return cause?.kind === 'Unschedulable' ? (cause.message ?? cause.reason ?? cause.kind) : undefined
}

/** Predicts whether a pod that has no node would fit on one, if the nodes in `uncordoned` were schedulable. */
export function judgePod(
  facts: SchedulingFacts,
  pod: TrimmedPod,
  { uncordoned }: Pick<PlacementRequest, 'uncordoned'> = {},
): Judgement {
  const snapshot = snapshotOf(facts)
  return snapshot.trial(() => {
    uncordon(snapshot, uncordoned)
    return findPlace(snapshot, pod, { closed: new Map(), preferred: [], before: 0 }).judgement
  })
}
