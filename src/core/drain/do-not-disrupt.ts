/** Reads the annotations of Kobe, Karpenter and the cluster autoscaler with which a pod or Node asks not to be disrupted. */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import { parseDuration } from '../../api/duration.ts'
import type { KubeObject } from '../../api/resource.ts'
import { isDeleting } from '../../api/resource.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { belongsToNode, podName } from './pod.ts'

const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict'
const SAFE_VOLUMES = `${SAFE_TO_EVICT}-local-volumes`
const KARPENTER = Annotation.karpenterDoNotDisrupt
const DO_NOT_DISRUPT = [Annotation.doNotDisrupt, KARPENTER, 'karpenter.sh/do-not-evict']

export const DISRUPTION_ANNOTATIONS: readonly string[] = [...DO_NOT_DISRUPT, SAFE_TO_EVICT, SAFE_VOLUMES]

const isFalse = (value: string | undefined): boolean => value?.toLowerCase() === 'false'

/**
 * Returns true if these annotations of a pod or Node ask not to disrupt it. Any value but `false` counts, so that the
 * annotation can carry a reason.
 */
export function saysDoNotDisrupt(annotations: Readonly<Record<string, string>> = {}): boolean {
  return DO_NOT_DISRUPT.some((key) => annotations[key] !== undefined && !isFalse(annotations[key]))
}

/**
 * Returns true if a user has asked not to disrupt the Node. Kobe itself sets Karpenter's annotation on the nodes that
 * it works on, so that annotation is ignored there.
 */
export const nodeSaysDoNotDisrupt = (annotations: Readonly<Record<string, string>> = {}): boolean =>
  saysDoNotDisrupt(Annotation.karpenterGuardBy in annotations ? { ...annotations, [KARPENTER]: 'false' } : annotations)

/**
 * Returns true if Karpenter's annotation is a duration that has passed. Karpenter protects such a pod only for that
 * long after it starts.
 */
function hasExpired({ metadata, status }: TrimmedPod, now: number): boolean {
  const lastsMs = parseDuration(metadata.annotations?.[KARPENTER] ?? '')
  const startedAt = parseTimestamp(status?.startTime)
  return lastsMs !== undefined && startedAt !== undefined && now >= startedAt + lastsMs
}

/** Setting Kobe's own annotation to `false` overrides the others, so Kobe may evict a pod that other tools must leave alone. */
export const letsKobeDisrupt = ({ metadata }: TrimmedPod): boolean =>
  isFalse(metadata.annotations?.[Annotation.doNotDisrupt])

/** Returns true if the pod asks not to be disrupted. Finished, terminating, mirror and DaemonSet pods are never protected. */
export function isProtected(pod: TrimmedPod, now: number): boolean {
  const { annotations, labels } = pod.metadata
  if (annotations === undefined || isFinished(pod) || isDeleting(pod) || belongsToNode(pod)) return false
  if (letsKobeDisrupt(pod)) return false
  // `safe-to-evict: false` is ignored on the pods of Kobe's pool members, which set it only to keep the autoscaler
  // away. A PodDisruptionBudget protects a member while it is leased.
  const isPinned = isFalse(annotations[SAFE_TO_EVICT]) && labels?.[Label.managedBy] !== OPERATOR_NAME
  return isPinned || saysDoNotDisrupt(hasExpired(pod, now) ? { ...annotations, [KARPENTER]: 'false' } : annotations)
}

/** Returns true if the pod asks the cluster autoscaler to let it finish, and does not exempt Kobe from that. */
export const asksToFinish = (pod: TrimmedPod): boolean =>
  pod.metadata.annotations?.[SAFE_TO_EVICT] === 'on-completion' && !letsKobeDisrupt(pod)

/** Returns true if the pod tells the cluster autoscaler that this local volume may be lost. */
export const mayLoseVolume = ({ metadata: { annotations = {} } }: TrimmedPod, volume: string): boolean =>
  annotations[SAFE_TO_EVICT]?.toLowerCase() === 'true' ||
  annotations[SAFE_VOLUMES]?.split(',').some((name) => name.trim() === volume) === true

/** Returns the sorted `namespace/name` of the pods that ask not to be disrupted. */
export const protectedPods = (pods: readonly TrimmedPod[], now: number): string[] =>
  pods
    .filter((pod) => isProtected(pod, now))
    .map(podName)
    .toSorted()

/** Returns true if a workload or DaemonSet is annotated to say that node operations need not wait for its pods to be Ready. */
export const optsOut = ({ metadata }: KubeObject): boolean => isFalse(metadata.annotations?.[Annotation.waitForReady])
