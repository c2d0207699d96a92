/**
 * Describes, as plain data, the API writes that the workload controllers and the vkobe syncer plan.
 * `kube/controller/writer.ts` carries them out.
 */
import type { Pod } from './builtin/pod.ts'
import type { DraftObject, KubeObject, ObjectMeta, ResourceType } from './resource.ts'

interface Of<Kind, Subject = KubeObject> {
  readonly kind: Kind
  readonly type: ResourceType
  /**
   * The object as the planner saw it, or the object to create. Changes to an existing object are guarded by its UID and
   * resourceVersion.
   */
  readonly object: Subject
}

export type CreateObject = Of<'Create', DraftObject>

export interface DeleteObject extends Of<'Delete'> {
  /** The grace period, which defaults to the object's own. A kubelet sends 0 once a pod's containers have stopped. */
  readonly gracePeriodSeconds?: number
  readonly propagationPolicy?: 'Background'
  /** If true, the object is deleted only if its resourceVersion is unchanged. Otherwise, only its UID must be the same. */
  readonly ifUnchanged?: boolean
}

/** A change to an object. `spec`, each field of `metadata` and each of `fields` replaces the observed value as a whole. */
export interface PatchObject extends Of<'Patch'> {
  readonly metadata?: { readonly [K in keyof ObjectMeta]?: ObjectMeta[K] | undefined }
  readonly spec?: object | undefined
  readonly fields?: object
  /** Sends the patch to the status subresource. Annotations of a Deployment that are written this way do not raise its generation. */
  readonly subresource?: 'status'
}

/** A strategic merge patch, which is needed to change the lists in a pod. It is sent exactly as given. */
interface StrategicPatch extends Of<'StrategicPatch'> {
  readonly metadata?: object
  readonly spec?: object
  readonly subresource?: 'ephemeralcontainers' | 'resize'
}

export type Change = PatchObject | StrategicPatch | (Of<'PatchStatus'> & { readonly status: object })

export type Write = CreateObject | DeleteObject | Change | Of<'Replace'> | BindPod

export interface BindPod {
  readonly kind: 'Bind'
  readonly pod: Pod
  readonly node: string
}

/** A message from a planner that is recorded as a Kubernetes Event. */
export interface Note {
  readonly type: 'Normal' | 'Warning'
  readonly reason: string
  readonly message: string
}
