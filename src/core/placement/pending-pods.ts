/** Pods for which the scheduler has found no node. */
import { controllerOf, isFinished, isTerminating, podName } from '../drain/pod.ts'
import { findPlace } from './find-place.ts'
import type { Judgement, PlacementPod, SchedulingFacts } from './model.ts'
import { type PlacementRequest, uncordon } from './place-pods.ts'
import { snapshotOf } from './snapshot.ts'

export interface UnschedulablePod {
  /** `namespace/name`. */
  readonly pod: string
  readonly uid: string
  readonly controllerUid: string | undefined
  readonly createdAt: string | undefined
  /** The scheduler's reason. */
  readonly message: string
  readonly object: PlacementPod
}

/** Undefined unless the scheduler has tried the pod and failed. A scheduling gate is not a failure. */
export function schedulingFailureOf(pod: PlacementPod): string | undefined {
  if (pod.spec?.nodeName || isFinished(pod) || isTerminating(pod)) return undefined
  const condition = pod.status?.conditions?.find(({ type }) => type === 'PodScheduled')
  if (condition?.status !== 'False' || condition.reason === 'SchedulingGated') return undefined
  return condition.message ?? condition.reason ?? 'Unschedulable'
}

/** Sorted by name. */
export function unschedulablePods({ pods }: SchedulingFacts): UnschedulablePod[] {
  return pods
    .filter((pod) => schedulingFailureOf(pod) !== undefined)
    .map((object) => ({
      pod: podName(object),
      uid: object.metadata.uid,
      controllerUid: controllerOf(object)?.uid,
      createdAt: object.metadata.creationTimestamp,
      message: schedulingFailureOf(object) ?? '',
      object,
    }))
    .toSorted((a, b) => (a.pod < b.pod ? -1 : 1))
}

/** Whether a pod that has no node would find one. */
export function judgePod(
  facts: SchedulingFacts,
  pod: PlacementPod,
  { uncordoned }: Pick<PlacementRequest, 'uncordoned'> = {},
): Judgement {
  const snapshot = snapshotOf(facts)
  return snapshot.trial(() => {
    uncordon(snapshot, uncordoned)
    return findPlace(snapshot, pod, { closed: new Map(), preferred: [], before: 0 }).judgement
  })
}
