/** Checks a pod's PersistentVolumeClaims for the scheduler, and plans the writes for claims that wait for their first consumer. */

import type { Pod } from '../../../api/builtin/pod.ts'
import {
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StorageClass,
  VOLUME_CLAIMS,
} from '../../../api/builtin/storage.ts'
import { isDeleting } from '../../../api/resource.ts'
import type { PlacementNode } from '../../../core/placement/model.ts'
import type { Action } from '../engine/plan.ts'
import { controllerRef, isFinished } from '../objects/pods.ts'
import {
  bestVolume,
  canProvisionOn,
  classOf,
  isReachableFrom,
  SELECTED_NODE,
  waitsForConsumer,
} from '../volumes/matching.ts'
import { reserve } from '../volumes/plan-volumes.ts'
import { claimNamesOf } from '../volumes/pod-claims.ts'

export interface Storage {
  /** The pod's claims, without any that do not exist. */
  readonly claims: readonly PersistentVolumeClaim[]
  readonly classes: readonly StorageClass[]
  readonly volumes: readonly PersistentVolume[]
}

export const NO_VOLUME = "node(s) didn't find available persistent volumes to bind"

/** Returns the reason why the pod's claims keep it from being scheduled on any node, or undefined if they do not. */
export function claimsProblem(pod: Pod, { claims, classes }: Storage): string | undefined {
  const isNamed = (name: string) => pod.spec.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === name)
  const problems = claimNamesOf(pod).flatMap((name) => {
    const claim = claims.find(({ metadata }) => metadata.name === name)
    const what = `persistentvolumeclaim "${name}"`
    if (claim === undefined)
      return isNamed(name) ? `${what} not found` : `waiting for ephemeral volume controller to create the ${what}`
    if (isDeleting(claim)) return `${what} is being deleted`
    const { namespace, name: podName, uid } = pod.metadata
    if (isNamed(name) || controllerRef(claim)?.uid === uid) return []
    return `PVC ${namespace}/${name} was not created for pod ${namespace}/${podName} (pod is not owner)`
  })
  const isUnbound = claims.some((claim) => claim.status?.phase !== 'Bound' && !waitsForConsumer(claim, classes))
  return problems[0] ?? (isUnbound ? 'pod has unbound immediate PersistentVolumeClaims' : undefined)
}

export function exclusiveClaimConflict(pod: Pod, claims: Storage['claims'], pods: readonly Pod[]): string | undefined {
  const exclusive = claims
    .filter(({ spec }) => spec.accessModes?.includes('ReadWriteOncePod'))
    .map(({ metadata }) => metadata.name)
  const { namespace, uid } = pod.metadata
  const isRival = (other: Pod): boolean =>
    Boolean(other.spec.nodeName) &&
    other.metadata.namespace === namespace &&
    other.metadata.uid !== uid &&
    !isFinished(other)
  const isTaken =
    exclusive.length > 0 &&
    pods.some((other) => isRival(other) && claimNamesOf(other).some((name) => exclusive.includes(name)))
  return isTaken
    ? 'node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod'
    : undefined
}

/** Returns the writes that get each unbound claim a volume on the node, or undefined if some claim cannot get one there. */
export function volumeWrites(node: PlacementNode, { claims, classes, volumes }: Storage): Action[] | undefined {
  const waiting = claims.filter((claim) => claim.status?.phase !== 'Bound')
  const writes: Action[] = []
  let left = waiting.length === 0 ? [] : volumes.filter((volume) => isReachableFrom(node, volume))
  for (const claim of waiting) {
    const volume = bestVolume(claim, left)
    const storageClass = classOf(claim, classes)
    const annotations = { ...claim.metadata.annotations, [SELECTED_NODE]: node.metadata.name }
    if (volume !== undefined) writes.push(reserve(volume, claim))
    else if (storageClass === undefined || !canProvisionOn(node, storageClass)) return undefined
    else writes.push({ kind: 'Patch', type: VOLUME_CLAIMS, object: claim, metadata: { annotations } })
    left = left.filter((other) => other !== volume)
  }
  return writes
}
