/** Reads the properties of a pod that drains and placement depend on. */

import type { TrimmedPod, Volume } from '../../api/builtin/pod.ts'
import { controllerOf } from '../../api/resource.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { memoize } from '../../base/memoize.ts'
import { CORDON_TAINT, isTolerated } from '../placement/taints.ts'
import { groupKeyOf, groupSetOf, isGroupWorker } from './pod-groups.ts'

export interface PodRef {
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

const CRITICAL_CLASSES: ReadonlySet<string> = new Set(['system-cluster-critical', 'system-node-critical'])

export function podName({ metadata }: TrimmedPod): string {
  return `${metadata.namespace ?? ''}/${metadata.name}`
}

export function refOfPod({ metadata }: TrimmedPod): PodRef {
  return { namespace: metadata.namespace ?? '', name: metadata.name, uid: metadata.uid }
}

export function isMirror({ metadata }: TrimmedPod): boolean {
  return metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined
}

/** Returns true for mirror pods and DaemonSet pods, which do not move when their node is drained. */
export const belongsToNode = (pod: TrimmedPod): boolean => isMirror(pod) || controllerOf(pod)?.kind === 'DaemonSet'

/**
 * Returns true if the pod's grace period is over, so a working kubelet would have removed it. `deletionTimestamp`
 * includes the grace period.
 */
export function isOverdue({ metadata }: TrimmedPod, now: number): boolean {
  const due = parseTimestamp(metadata.deletionTimestamp)
  return due !== undefined && due <= now
}

/** Returns true if the pod has a system-critical priority class. Such pods are normally evicted last. */
export function isCritical({ spec }: TrimmedPod): boolean {
  return CRITICAL_CLASSES.has(spec?.priorityClassName ?? '')
}

export function hasEmptyDir({ spec }: TrimmedPod): boolean {
  return (spec?.volumes ?? []).some(({ emptyDir }) => emptyDir !== undefined)
}

/** Volumes in memory do not count, because they do not survive a node restart anyway, and service meshes add one to every pod. */
export const isEmptyDirOnDisk = ({ emptyDir }: Volume): boolean => emptyDir !== undefined && !emptyDir.medium

export const hasEmptyDirOnDisk = ({ spec }: TrimmedPod): boolean => (spec?.volumes ?? []).some(isEmptyDirOnDisk)

/** Returns the `namespace/name` of all of the pod's PersistentVolumeClaims, including those of ephemeral volumes. */
export const claimsOf = (pod: TrimmedPod): readonly string[] => [...lastingClaimsOf(pod), ...ephemeralClaimsOf(pod)]

/** Returns the `namespace/name` of the PersistentVolumeClaims that outlive the pod, so that its replacement can mount them again. */
export function lastingClaimsOf({ metadata, spec }: TrimmedPod): readonly string[] {
  return (spec?.volumes ?? [])
    .filter(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined)
    .map(({ persistentVolumeClaim }) => `${metadata.namespace}/${persistentVolumeClaim?.claimName}`)
}

/** Returns the `namespace/name` of the PersistentVolumeClaims that are created for this pod and deleted with it. */
export function ephemeralClaimsOf({ metadata, spec }: TrimmedPod): readonly string[] {
  return (spec?.volumes ?? [])
    .filter(({ ephemeral }) => ephemeral !== undefined)
    .map(({ name }) => `${metadata.namespace}/${metadata.name}-${name}`)
}

export const toleratesCordon = ({ spec }: TrimmedPod): boolean => isTolerated(CORDON_TAINT, spec?.tolerations)

/** Returns the name of the pod's Deployment, if it has one. A ReplicaSet is named after its Deployment and the hash of its pod template. */
function deploymentOf(pod: TrimmedPod): string | undefined {
  const owner = controllerOf(pod)
  const suffix = `-${pod.metadata.labels?.['pod-template-hash']}`
  return owner?.kind === 'ReplicaSet' && owner.name.endsWith(suffix) ? owner.name.slice(0, -suffix.length) : undefined
}

/**
 * Returns the `Kind namespace/name` of the pod's Deployment or other controller, or of the pod itself if it has none.
 * The workers of a LeaderWorkerSet count for the StatefulSet of their leaders.
 */
export function ownerName(pod: TrimmedPod): string {
  if (isGroupWorker(pod)) return `StatefulSet ${pod.metadata.namespace}/${groupSetOf(pod)}`
  const deployment = deploymentOf(pod)
  const { kind = 'Pod', name = pod.metadata.name } = controllerOf(pod) ?? {}
  return `${deployment === undefined ? kind : 'Deployment'} ${pod.metadata.namespace}/${deployment ?? name}`
}

export const isPreempted = ({ status }: TrimmedPod): boolean =>
  status?.conditions?.some(({ type, reason }) => type === 'DisruptionTarget' && reason === 'PreemptionByScheduler') ===
  true

/** Returns true if the pod's controller is a custom resource. */
export const hasOperator = (pod: TrimmedPod): boolean =>
  /^(?!apps\/|batch\/).+\//.test(controllerOf(pod)?.apiVersion ?? '')

/**
 * Returns what a pod has in common with its successor: the UID of its controller, or an empty string if it has none.
 * The controller of a LeaderWorkerSet's workers is recreated with them, so the key of their group is returned instead.
 */
export const controllerKey = (pod: TrimmedPod): string =>
  (isGroupWorker(pod) ? groupKeyOf(pod) : controllerOf(pod)?.uid) ?? ''

/**
 * Groups pods by their `controllerKey`. The operator supplies the result from its cache, in which a controller's
 * array stays the same object until one of its pods changes. Values memoized on such an array are therefore reused
 * across reconciles.
 */
export const podsByController = memoize(
  (pods: readonly TrimmedPod[]): ReadonlyMap<string, readonly TrimmedPod[]> => Map.groupBy(pods, controllerKey),
)

/**
 * Returns a memoized function that filters a list of pods with `matches`. For lists from the operator's cache, it tests
 * a pod again only if one of its controller's pods has changed.
 */
export function podFilter(
  matches: (pod: TrimmedPod) => unknown,
): (pods: readonly TrimmedPod[]) => readonly TrimmedPod[] {
  const among = memoize((own: readonly TrimmedPod[]) => own.filter(matches))
  return memoize((pods) => [...podsByController(pods).values()].flatMap(among))
}

export const DEFAULT_GRACE_SECONDS = 30
