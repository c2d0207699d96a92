/** The result of a simulated controller's planner: actions, what to report, and when to requeue. */

import type { Pod } from '../../api/builtin/pod.ts'
import type { DraftObject, KubeObject, ResourceType } from '../../api/resource.ts'
import type { DesiredMetadata } from '../../kube/fenced-patch.ts'

export interface CreateObject {
  readonly kind: 'Create'
  readonly type: ResourceType
  /** With `generateName` instead of a name the executor adds five random characters. */
  readonly object: DraftObject
}

export interface DeleteObject {
  readonly kind: 'Delete'
  readonly type: ResourceType
  /** Only the very object that was observed is deleted, by its UID. */
  readonly object: KubeObject
  /** Defaults to the object's own. A kubelet sends 0 once the containers have stopped. */
  readonly gracePeriodSeconds?: number
}

export interface PatchObject {
  readonly kind: 'Patch'
  readonly type: ResourceType
  readonly object: KubeObject
  readonly metadata?: DesiredMetadata
  readonly spec?: object
  /** Annotations of a Deployment that are written this way do not raise its generation. */
  readonly subresource?: 'status'
}

export interface PatchStatus {
  readonly kind: 'PatchStatus'
  readonly type: ResourceType
  readonly object: KubeObject
  readonly status: object
}

export interface ReplaceObject {
  readonly kind: 'Replace'
  readonly type: ResourceType
  /** Carries the resourceVersion that was observed. */
  readonly object: KubeObject
}

/** Binds the pod to the node. */
export interface BindPod {
  readonly kind: 'Bind'
  readonly pod: Pod
  readonly node: string
}

export type Action = CreateObject | DeleteObject | PatchObject | PatchStatus | ReplaceObject | BindPod

/** Becomes an Event. */
export interface Note {
  readonly type: 'Normal' | 'Warning'
  readonly reason: string
  readonly message: string
  /** Default: the object that the pass is about. */
  readonly about?: KubeObject
}

export interface Plan {
  readonly actions: readonly Action[]
  readonly notes: readonly Note[]
  /** The wanted status of the object that the pass is about; no difference, no write. */
  readonly status?: object
  /** The status to write instead if the API server refuses an action, for example over a quota. Default: none is written. */
  readonly statusIfRefused?: (message: string) => object
  readonly requeueAfterMs?: number | undefined
}

export const NOTHING: Plan = { actions: [], notes: [] }

export const only = (action: Action): Plan => ({ actions: [action], notes: [] })
