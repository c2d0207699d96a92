/** Removes the finalizers that keep claims and volumes while they are in use. */
import type { Pod } from '../../../api/builtin/pod.ts'
import {
  PERSISTENT_VOLUMES,
  type PersistentVolume,
  type PersistentVolumeClaim,
  VOLUME_CLAIMS,
} from '../../../api/builtin/storage.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import { NOTHING, only, type Plan } from '../engine/plan.ts'
import { isFinished } from '../objects/pods.ts'
import { claimNamesOf } from './pod-claims.ts'

export interface ClaimWithPods {
  readonly claim: PersistentVolumeClaim
  readonly pods: readonly Pod[]
}

/** Removes the protection finalizer from a deleted claim once no unfinished pod in `pods` uses it. */
export function planDeletedClaim({ claim, pods }: ClaimWithPods): Plan {
  const isUsed = pods.some((pod) => !isFinished(pod) && claimNamesOf(pod).includes(claim.metadata.name))
  return isUsed ? NOTHING : unprotect(VOLUME_CLAIMS, claim, 'kubernetes.io/pvc-protection')
}

export const unprotectVolume = (volume: PersistentVolume): Plan =>
  unprotect(PERSISTENT_VOLUMES, volume, 'kubernetes.io/pv-protection')

/**
 * Removes a protection finalizer from the object. By default, the embedded API server adds these finalizers only in
 * clusters with real pods, but manifests that were exported from a cluster contain them too.
 */
function unprotect(type: ResourceType, object: KubeObject, finalizer: string): Plan {
  const { finalizers = [] } = object.metadata
  if (!finalizers.includes(finalizer)) return NOTHING
  return only({ kind: 'Patch', type, object, metadata: { finalizers: finalizers.filter((one) => one !== finalizer) } })
}
