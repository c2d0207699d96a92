/** The objects that decide where a pod can run, with the fields that the filters read, and the verdicts. */
import type { Deployment, ReplicaSet, StatefulSet } from '../../api/builtin/apps.ts'
import type { KubeEvent, LimitRange, ResourceQuota, Service } from '../../api/builtin/core.ts'
import type { WebhookConfiguration } from '../../api/builtin/extensions.ts'
import type { Node } from '../../api/builtin/node.ts'
import type { NodeConstraints, TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import type { CsiNode, PersistentVolume } from '../../api/builtin/storage.ts'
import type { KubeObject } from '../../api/resource.ts'

/** Disks that a pod can name without a claim, and that the scheduler checks for conflicts and limits. */
export const INLINE_DISKS = [
  'awsElasticBlockStore',
  'azureDisk',
  'cinder',
  'gcePersistentDisk',
  'iscsi',
  'rbd',
] as const

export interface PlacementNode extends Node {
  /** Only on a node that does not exist yet: the node whose daemons and volume limits it is expected to have. */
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
  /** The plural, as in a role. */
  readonly resource: string
  /** The operator lacks the permission. Otherwise the next attempt may succeed. */
  readonly forbidden: boolean
  readonly message: string
}

/** A list that is undefined could not be read, or nothing depends on it. It never means that there are no such objects. */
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
  /** Only those that belong to no Deployment. */
  readonly replicaSets?: readonly ReplicaSet[] | undefined
  /** Events of StatefulSets whose pods could not be created. Their status does not say so. */
  readonly failedCreations?: readonly KubeEvent[] | undefined
  /** Events of pods whose sandbox could not be created. By their status, they look like pods that pull an image. */
  readonly failedSandboxes?: readonly KubeEvent[] | undefined
  readonly services?: readonly Service[] | undefined
  readonly webhooks?: readonly WebhookConfiguration[] | undefined
  readonly quotas?: readonly ResourceQuota[] | undefined
  readonly limitRanges?: readonly LimitRange[] | undefined
  readonly serviceAccounts?: readonly KubeObject[] | undefined
  readonly priorityClasses?: readonly KubeObject[] | undefined
  readonly runtimeClasses?: readonly KubeObject[] | undefined
  /** Other controllers of pods that serve, by `apiVersion/kind` and then by UID. A kind that could not be listed is absent. */
  readonly owners?: ReadonlyMap<string, ReadonlyMap<string, KubeObject>> | undefined
  readonly unreadable: readonly Unreadable[]
}

export const VERDICTS = {
  Fits: 'Fits',
  /** It has a place only after the batch, for example on its own node after the restart. */
  Waits: 'Waits',
  DoesNotFit: 'DoesNotFit',
  /** It depends on something that the filters do not model. */
  Unknown: 'Unknown',
} as const
export type Verdict = keyof typeof VERDICTS

export interface Judgement {
  readonly verdict: Verdict
  /** A node that passes the filters. The scheduler may prefer another one. */
  readonly to?: string
  /** Absent if it fits. */
  readonly reason?: string
}

export interface Preemption {
  /** The pods that would have to leave the node that the scheduler is likely to choose. */
  readonly victims: readonly TrimmedPod[]
  /** Set if every possible node would cost a budget or a Service. It completes "which would ...". */
  readonly harm: string | undefined
}

export interface PodPlacement extends Judgement {
  /** `namespace/name`. */
  readonly pod: string
  readonly controllerUid: string
  readonly from: string
  readonly preemption?: Preemption | undefined
}
