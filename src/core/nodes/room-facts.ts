/** Defines what the node planners observe of the placeholders with which an operation asks an autoscaler for room. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'

export interface Placeholder {
  /** The Job. It is absent while the pod of a deleted Job has yet to go. */
  readonly job?: PlaceholderJob | undefined
  /** The Job's pod, unless that has not been created yet or has failed. */
  readonly pod?: TrimmedPod | undefined
}

export interface PlaceholderJob {
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly uid: string }
  /** The times at which the Job was created and at which it ends by itself, in epoch milliseconds. */
  readonly createdAt: number
  readonly endsAt: number
}

export interface RoomFacts {
  /** The placeholders, by the UID of the pod that each holds room for. It is absent without `drain.makeRoom`, or if they cannot be read. */
  readonly placeholders?: ReadonlyMap<string, Placeholder> | undefined
  /** Why the cluster refuses Kobe's placeholders, or why they cannot be read. */
  readonly placeholderError?: { readonly message: string; readonly isRefusal: boolean } | undefined
  /** The latest Event of an autoscaler about a pod that waits for a node, as a phrase that names its source. */
  readonly autoscalerEvent?: string | undefined
}
