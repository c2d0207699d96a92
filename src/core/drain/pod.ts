/** Properties of a pod that drains and placement depend on. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { controllerOf } from '../../api/resource.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { memoize } from '../../base/memoize.ts'
import { CORDON_TAINT, isTolerated } from '../placement/taints.ts'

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

/** Static pods and daemons run on every node, and do not move when it is drained. */
export const belongsToNode = (pod: TrimmedPod): boolean => isMirror(pod) || controllerOf(pod)?.kind === 'DaemonSet'

/** Whether the grace period is over, so a working kubelet would have removed the pod. `deletionTimestamp` includes the grace period. */
export function isOverdue({ metadata }: TrimmedPod, now: number): boolean {
  const due = parseTimestamp(metadata.deletionTimestamp)
  return due !== undefined && due <= now
}

/** Whether the cluster's own services depend on the pod. Such pods are evicted last. */
export function isCritical({ spec }: TrimmedPod): boolean {
  return CRITICAL_CLASSES.has(spec?.priorityClassName ?? '')
}

export function hasEmptyDir({ spec }: TrimmedPod): boolean {
  return (spec?.volumes ?? []).some(({ emptyDir }) => emptyDir !== undefined)
}

/** A volume in memory does not outlast its node's restart anyway, and service meshes add one to every pod. */
export const hasEmptyDirOnDisk = ({ spec }: TrimmedPod): boolean =>
  (spec?.volumes ?? []).some(({ emptyDir }) => emptyDir !== undefined && !emptyDir.medium)

/** `namespace/claim` of each volume that has to be detached from one node before it can be attached to another. */
export const claimsOf = (pod: TrimmedPod): readonly string[] => [...lastingClaimsOf(pod), ...ephemeralClaimsOf(pod)]

/** `namespace/claim` of the claims that the pod's successor mounts again. */
export function lastingClaimsOf({ metadata, spec }: TrimmedPod): readonly string[] {
  return (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) =>
    claim === undefined ? [] : [`${metadata.namespace}/${claim.claimName}`],
  )
}

/** `namespace/claim` of the claims that are created for this pod and deleted with it. */
export function ephemeralClaimsOf({ metadata, spec }: TrimmedPod): readonly string[] {
  return (spec?.volumes ?? []).flatMap(({ name, ephemeral }) =>
    ephemeral === undefined ? [] : [`${metadata.namespace}/${metadata.name}-${name}`],
  )
}

export const toleratesCordon = ({ spec }: TrimmedPod): boolean => isTolerated(CORDON_TAINT, spec?.tolerations)

/** A Deployment names its ReplicaSets after itself and the hash of their template. */
function deploymentOf(pod: TrimmedPod): string | undefined {
  const owner = controllerOf(pod)
  const suffix = `-${pod.metadata.labels?.['pod-template-hash']}`
  return owner?.kind === 'ReplicaSet' && owner.name.endsWith(suffix) ? owner.name.slice(0, -suffix.length) : undefined
}

/** `Kind namespace/name` of what the pod belongs to, which stays the same when the pod is recreated. */
export function ownerName(pod: TrimmedPod): string {
  const deployment = deploymentOf(pod)
  const { kind = 'Pod', name = pod.metadata.name } = controllerOf(pod) ?? {}
  return `${deployment === undefined ? kind : 'Deployment'} ${pod.metadata.namespace}/${deployment ?? name}`
}

export const isPreempted = ({ status }: TrimmedPod): boolean =>
  status?.conditions?.some(({ type, reason }) => type === 'DisruptionTarget' && reason === 'PreemptionByScheduler') ===
  true

/** Whether a custom resource owns the pod. */
export const hasOperator = (pod: TrimmedPod): boolean =>
  /^(?!apps\/|batch\/).+\//.test(controllerOf(pod)?.apiVersion ?? '')

/** Empty for a pod without a controller. */
export const controllerKey = (pod: TrimmedPod): string => controllerOf(pod)?.uid ?? ''

/** The operator supplies it from its cache, where a controller's list changes only with its pods. What is kept with a list outlasts a pass. */
export const podsByController = memoize(
  (pods: readonly TrimmedPod[]): ReadonlyMap<string, readonly TrimmedPod[]> => Map.groupBy(pods, controllerKey),
)

/** Returns a filter of all pods that looks again only at those whose controller's pods have changed. */
export function podFilter(
  matches: (pod: TrimmedPod) => unknown,
): (pods: readonly TrimmedPod[]) => readonly TrimmedPod[] {
  const among = memoize((own: readonly TrimmedPod[]) => own.filter(matches))
  return memoize((pods) => [...podsByController(pods).values()].flatMap(among))
}
