/** Defines the objects that decide where a pod can run, with the fields that the filters read, and the results of a placement. */

import type { Deployment, ReplicaSet, StatefulSet } from '../../api/builtin/apps.ts'
import type { CronJob, Job } from '../../api/builtin/batch.ts'
import type { KubeEvent, LimitRange, ResourceQuota, Service } from '../../api/builtin/core.ts'
import type { WebhookConfiguration } from '../../api/builtin/extensions.ts'
import type { Node } from '../../api/builtin/node.ts'
import type { NodeConstraints, PriorityClass, TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import type { CsiNode, PersistentVolume } from '../../api/builtin/storage.ts'
import type { KubeObject } from '../../api/resource.ts'

/** The types of disk that a pod can mount without a PersistentVolumeClaim, and that the scheduler checks for conflicts and limits. */
export const INLINE_DISKS = [
  'awsElasticBlockStore',
  'azureDisk',
  'cinder',
  'gcePersistentDisk',
  'iscsi',
  'portworxVolume',
  'rbd',
] as const

export interface PlacementNode extends Node {
  /**
   * For a replacement node that does not exist yet, the name of the old node, whose DaemonSet pods and volume limits it
   * is expected to have.
   */
  readonly predecessor?: string
}

/** The part of a DaemonSet that decides which nodes get its pods. */
export interface DaemonSet extends KubeObject {
  readonly spec?: {
    readonly template?: { readonly spec?: NodeConstraints }
    readonly updateStrategy?: { readonly type?: string }
  }
  readonly status?: { readonly updatedNumberScheduled?: number; readonly desiredNumberScheduled?: number }
}

export interface Unreadable {
  /** The plural name of the resource, as in an RBAC rule. */
  readonly resource: string
  /** Whether the operator lacks the permission to list the resource. If not, the next attempt may succeed. */
  readonly forbidden: boolean
  /** Set if the cluster does not have the resource in the version that Kobe reads. No later attempt succeeds then either. */
  readonly isUnserved?: true
  readonly message: string
}

/** Returns true if the next attempt to list the resource may succeed, so that it is worth waiting for. */
export const isPassing = ({ forbidden, isUnserved }: Unreadable): boolean => !forbidden && !isUnserved

/**
 * The cluster's objects that placement reads. A list that is undefined could not be read or was not needed. It never
 * means that there are no such objects.
 */
export interface SchedulingFacts {
  readonly nodes: readonly PlacementNode[]
  readonly pods: readonly TrimmedPod[]
  readonly budgets: readonly DisruptionBudget[]
  readonly daemonSets: readonly DaemonSet[]
  readonly volumes: readonly PersistentVolume[] | undefined
  readonly claims?: readonly KubeObject[] | undefined
  readonly csiNodes?: readonly CsiNode[] | undefined
  readonly namespaces?: readonly KubeObject[] | undefined
  readonly deployments?: readonly Deployment[] | undefined
  readonly statefulSets?: readonly StatefulSet[] | undefined
  /** The ReplicaSets that belong to no Deployment. */
  readonly replicaSets?: readonly ReplicaSet[] | undefined
  /** The Jobs. They are also absent during an operation that does not wait for their last attempts. */
  readonly jobs?: readonly Job[] | undefined
  readonly cronJobs?: readonly CronJob[] | undefined
  /** The Events of StatefulSets whose pods could not be created. A StatefulSet's status does not report that. */
  readonly failedCreations?: readonly KubeEvent[] | undefined
  /** The Events of pods whose sandbox could not be created. By their status alone, such pods look as if they were pulling an image. */
  readonly failedSandboxes?: readonly KubeEvent[] | undefined
  readonly services?: readonly Service[] | undefined
  readonly webhooks?: readonly WebhookConfiguration[] | undefined
  readonly quotas?: readonly ResourceQuota[] | undefined
  readonly limitRanges?: readonly LimitRange[] | undefined
  readonly serviceAccounts?: readonly KubeObject[] | undefined
  readonly priorityClasses?: readonly PriorityClass[] | undefined
  readonly runtimeClasses?: readonly KubeObject[] | undefined
  /**
   * The controllers of other kinds whose pods serve a Service, by `apiVersion/kind` and then by UID. A kind that could
   * not be listed is absent.
   */
  readonly owners?: ReadonlyMap<string, ReadonlyMap<string, KubeObject>> | undefined
  /** Whether the cluster uses `drain.makeRoom`. The room that one of Kobe's placeholders takes is then free for its own pod. */
  readonly usesPlaceholders?: boolean | undefined
  readonly unreadable: readonly Unreadable[]
}

export const VERDICTS = {
  Fits: 'Fits',
  /** The pod fits only after the batch, for example on its own node after the restart, and is Pending until then. */
  Waits: 'Waits',
  DoesNotFit: 'DoesNotFit',
  /** The pod's placement depends on preemption, or on something that the filters do not model or could not read. */
  Unknown: 'Unknown',
} as const
export type Verdict = keyof typeof VERDICTS

export interface Judgement {
  readonly verdict: Verdict
  /** A node that passes the filters. The scheduler may prefer another one. */
  readonly to?: string
  /** Why the pod does not fit, has to wait, or cannot be judged. It is absent if the pod fits. */
  readonly reason?: string
}

export interface Preemption {
  /** The pods that would have to leave the node that the scheduler is likely to choose. */
  readonly victims: readonly TrimmedPod[]
  /**
   * The harm that the preemption does, as the end of a sentence after "which would". It is set only if, on every
   * possible node, it would violate a PodDisruptionBudget or take a Service's last Ready pod.
   */
  readonly harm: string | undefined
}

export interface PodPlacement extends Judgement {
  /** The pod's `namespace/name`. */
  readonly pod: string
  readonly controllerUid: string
  readonly from: string
  /** The pods of negative priority and without a budget that the pod would preempt. They block nothing, and are not among the `victims`. */
  readonly placeholders?: readonly TrimmedPod[]
  readonly preemption?: Preemption | undefined
  /** The pod itself, if it fits only in room that has yet to be made for it. Its verdict is then `Fits`, without a node. */
  readonly needsRoom?: TrimmedPod | undefined
  readonly noPlaceholder?: NoPlaceholder
}

/**
 * Why no room is made for a pod that may need it: it has a resource claim, which a placeholder cannot have; a new node
 * could not run it; or its placeholder could preempt other pods.
 */
export type NoPlaceholder = 'Claim' | 'NoNewNode' | 'Preempts'
