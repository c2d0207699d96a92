/** Requests not to be disrupted, in the spellings of Kobe, Karpenter and the cluster autoscaler. */

import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import { parseDuration } from '../../api/duration.ts'
import type { KubeObject } from '../../api/resource.ts'
import { isDeleting } from '../../api/resource.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { belongsToNode, podName } from './pod.ts'

const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict'
const KARPENTER = Annotation.karpenterDoNotDisrupt
const DO_NOT_DISRUPT = [Annotation.doNotDisrupt, KARPENTER, 'karpenter.sh/do-not-evict']

export const DISRUPTION_ANNOTATIONS: readonly string[] = [...DO_NOT_DISRUPT, SAFE_TO_EVICT]

const isFalse = (value: string | undefined): boolean => value?.toLowerCase() === 'false'

/** For pods and Nodes. Any value but `false` counts, so that the annotation can carry a reason. */
export function saysDoNotDisrupt(annotations: Readonly<Record<string, string>> = {}): boolean {
  return DO_NOT_DISRUPT.some((key) => annotations[key] !== undefined && !isFalse(annotations[key]))
}

/** Kobe sets Karpenter's annotation on the nodes that it works on, and must not take that for a user's request. */
export const nodeSaysDoNotDisrupt = (annotations: Readonly<Record<string, string>> = {}): boolean =>
  saysDoNotDisrupt(Annotation.karpenterGuardBy in annotations ? { ...annotations, [KARPENTER]: 'false' } : annotations)

/** To Karpenter, a duration protects the pod for that long after its start. */
function hasExpired({ metadata, status }: TrimmedPod, now: number): boolean {
  const lastsMs = parseDuration(metadata.annotations?.[KARPENTER] ?? '')
  const startedAt = parseTimestamp(status?.startTime)
  return lastsMs !== undefined && startedAt !== undefined && now >= startedAt + lastsMs
}

/** A pod that has finished, or that a drain does not evict, is never protected. */
export function isProtected(pod: TrimmedPod, now: number): boolean {
  const { annotations, labels } = pod.metadata
  if (annotations === undefined || isFinished(pod) || isDeleting(pod) || belongsToNode(pod)) return false
  // Kobe's own `false` lets a pod that other tools must leave alone take part in node operations.
  if (isFalse(annotations[Annotation.doNotDisrupt])) return false
  // Pool members may opt out of autoscaler evictions, so that is ignored. Their disruption budget protects them while leased.
  const isPinned = isFalse(annotations[SAFE_TO_EVICT]) && labels?.[Label.managedBy] !== OPERATOR_NAME
  return isPinned || saysDoNotDisrupt(hasExpired(pod, now) ? { ...annotations, [KARPENTER]: 'false' } : annotations)
}

/** `namespace/name`, sorted. */
export const protectedPods = (pods: readonly TrimmedPod[], now: number): string[] =>
  pods
    .filter((pod) => isProtected(pod, now))
    .map(podName)
    .toSorted()

/** Whether a workload or DaemonSet says that operations need not wait for its pods to be Ready. */
export const optsOut = ({ metadata }: KubeObject): boolean => isFalse(metadata.annotations?.[Annotation.waitForReady])
