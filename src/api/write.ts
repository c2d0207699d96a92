/** The writes that the planners of workloads and of the syncer ask for. `kube/controller/writer.ts` carries them out. */
import type { Pod } from './builtin/pod.ts'
import type { DraftObject, KubeObject, ObjectMeta, ResourceType } from './resource.ts'

interface Of<Kind, Subject = KubeObject> {
  readonly kind: Kind
  readonly type: ResourceType
  /** As it was observed, which fences the write. */
  readonly object: Subject
}

export type CreateObject = Of<'Create', DraftObject>

export interface DeleteObject extends Of<'Delete'> {
  /** Defaults to the object's own. A kubelet sends 0 once the containers have stopped. */
  readonly gracePeriodSeconds?: number
  readonly propagationPolicy?: 'Background'
  /** Without this, only the UID must still be the same. */
  readonly ifUnchanged?: boolean
}

/** `spec`, and each field of `metadata` and of `fields`, replaces the observed one. */
export interface PatchObject extends Of<'Patch'> {
  readonly metadata?: { readonly [K in keyof ObjectMeta]?: ObjectMeta[K] | undefined }
  readonly spec?: object | undefined
  readonly fields?: object
  /** Annotations of a Deployment that are written this way do not raise its generation. */
  readonly subresource?: 'status'
}

/** A strategic merge patch, for the lists of a pod. It is sent as it is. */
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

/** Becomes an Event. */
export interface Note {
  readonly type: 'Normal' | 'Warning'
  readonly reason: string
  readonly message: string
}
