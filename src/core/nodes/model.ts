/**
 * The input of the node planners: one read-only snapshot. Missing data never counts as healthy. Across a crash, only
 * `status.operation` of the ManagedCluster and the annotations on the Nodes survive.
 */

import type { CoreCondition } from '../../api/builtin/common.ts'
import type { Taint } from '../../api/builtin/node.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { HealthCheckStatus } from '../../api/v1alpha1/health-check.ts'
import type { ManagedCluster, NodeType } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { GapRecord } from '../../api/v1alpha1/operation-result.ts'
import type { BlockCause, DrainPlan } from '../drain/model.ts'
import type { JobProgress } from '../node-jobs/job-progress.ts'
import type { SchedulingFacts } from '../placement/model.ts'
import type {
  Capabilities,
  CommandFacts,
  MachineFacts,
  MachineFailure,
  ProviderObstacle,
  ProviderProblems,
  ScalingGroupFacts,
} from './provider-facts.ts'
import type { UpgradeFacts } from './upgrade-facts.ts'

/** A cordon is `ours` if the node has the annotation that Kobe writes together with it. */
export type Cordon = 'none' | 'ours' | 'foreign'

export type RotationLabel = 'uninitialized' | 'updated' | 'old' | 'draining' | 'drained'

/** The properties of a node's pods that decide when it is rolled. */
export interface WorkloadFacts {
  /** `namespace/name` of running pods that may finish first. */
  readonly longJobs: readonly string[]
  /** Position in `order` of the last service tier that it runs, from 1; 0 for none. */
  readonly tier: number
  /** It runs pods with persistent volumes. */
  readonly stateful: boolean
  /** UIDs of the controllers that would recreate its pods. */
  readonly controllers?: readonly string[]
  /** Running pods of Jobs, and those without a controller. */
  readonly jobs?: readonly TrimmedPod[]
  /** `namespace/name` of pods that ask not to be disrupted. */
  readonly protectedPods?: readonly string[]
}

/** Who has set the exclusion from load balancers and the autoscaler's annotation. */
export interface NodeGuards {
  readonly loadBalancers: Cordon
  readonly scaleDown: Cordon
  /** Absent if Karpenter does not manage the node. */
  readonly karpenter?: Cordon | undefined
  /** Epoch milliseconds: when Kobe took it out of the load balancers. */
  readonly excludedAt?: number | undefined
  /** What it waits for outside of the load balancers, after its uncordon: the UIDs of DaemonSets, or `NODE_CHECKS`. */
  readonly excludedFor?: readonly string[] | undefined
}

export interface NodeFacts {
  readonly name: string
  readonly uid: string
  readonly resourceVersion: string
  readonly labels?: Readonly<Record<string, string>>
  readonly annotations?: Readonly<Record<string, string>>
  readonly conditions?: readonly CoreCondition[]
  readonly createdAt?: string
  readonly taints?: readonly Taint[]
  readonly ready: boolean
  readonly bootId: string
  readonly kubeletVersion?: string
  readonly osImage?: string
  readonly cordon: Cordon
  /** A user's command may have left it half changed, or somebody else's run holds it, so nothing releases it. */
  readonly keepsCordon?: boolean
  /** A run of `kobe node maintain` has not finished with it. Never set within such a run. */
  readonly inMaintenance?: boolean
  /** Kobe has cordoned it as suspect. That cordon counts as `foreign`, so nothing but another change of the node removes it. */
  readonly suspect?: 'Cordoned' | 'UncordonedByHand'
  /** Absent if the guards were not observed. */
  readonly guards?: NodeGuards
  /** The boot ID in a run's mark. Absent if the node has no mark. */
  readonly mark?: string
  /** The mark's owner annotation is from an earlier operation: it no longer keeps other operators away. */
  readonly markFromEarlierRun?: boolean
  /** ID of the rolling restart that set the mark. */
  readonly markRestartId?: string | undefined
  /** The node asks not to be disrupted, so it is skipped and reported. */
  readonly doNotDisrupt?: boolean
  /** The operator runs on this node, so it is rolled last. */
  readonly holdsOperator?: boolean
}

/** The state of a node's drain, as `core/drain` plans it. */
export interface DrainFacts {
  readonly outcome: 'InProgress' | 'Drained' | 'Skipped' | 'Failed'
  readonly message: string
  readonly progress?: DrainPlan['progress']
  readonly requeueAfterMs?: number
  /** What its next pass would send. */
  readonly actions?: readonly unknown[]
  readonly forced?: DrainPlan['forced']
  readonly blockers?: readonly { readonly cause: BlockCause; readonly pods?: readonly string[] }[]
  /** `namespace/name` of pods that were recreated on the cordoned node and stay there. */
  readonly returned?: readonly string[]
}

/** A machine with its Node, in its group. */
export interface ClusterNode {
  /** Name of the Node; of the machine, for one without a Node. Never changes. */
  readonly name: string
  readonly group: string
  readonly type: NodeType
  readonly zone?: string
  /** Absent if the provider does not list the machine. */
  readonly machine?: MachineFacts
  /** Absent if the machine has no Node (external etcd), or its Node has not registered. */
  readonly node?: NodeFacts
  /** Set only for nodes that are to be drained now. Absent while the state is unknown. */
  readonly drain?: DrainFacts
  /** Absent where it cannot affect the operation. */
  readonly workload?: WorkloadFacts
  /** A revision of k3s or RKE2 is no part of its version. */
  readonly ignoresRevision?: boolean
}

export interface EtcdMemberFacts {
  readonly name: string
  /** Absent for a member that belongs to none of the cluster's machines. */
  readonly machineId?: string
  readonly healthy: boolean
  /** Learners do not count for quorum. */
  readonly voter: boolean
  /** The provider's explanation. */
  readonly message?: string
}

export interface EtcdFacts {
  readonly members: readonly EtcdMemberFacts[]
  /** What `/readyz/etcd` says. */
  readonly ready: boolean
}

export interface HealthFacts {
  readonly name: string
  /** The number of consecutive passes. It is 0 if the check last failed or has no data. */
  readonly passes: number
  /** It has not produced its first result yet. */
  readonly pending?: boolean
  readonly message: string
  /** The node that the result is about, if the check judges each node on its own. */
  readonly node?: string
  /** For a check with a role: when the first and the latest attempt with the current verdict began, in epoch milliseconds. */
  readonly streak?: { readonly from: number; readonly to: number } | undefined
}

/** What Kobe has read from the Lease of a node. Times are epoch milliseconds on Kobe's own clock. */
export interface LeaseReading {
  /** The Lease's `renewTime`. It is undefined if no read has succeeded yet. */
  readonly renewTime: string | undefined
  readonly durationMs: number
  /** The time of that renewal, corrected for what is known about the node's clock. */
  readonly renewedAt: number
  /** When Kobe first read this `renewTime`. */
  readonly firstReadAt: number
  readonly readAt: number
  /** The operation did not rely on the node. Its Lease was read after it turned NotReady, only to date the gaps of its pods. */
  readonly isAfterLoss?: boolean
}

/** A write to a Node that the API server keeps refusing. */
export interface RefusedWrite {
  readonly node: string
  readonly kind: string
  readonly message: string
  /** The first and the latest refusal, in epoch milliseconds. */
  readonly since: number
  readonly lastAt: number
}

export interface Freeze {
  readonly name: string
  readonly reason: string
}

/** A cluster of an earlier wave of the same fleet. */
export interface FleetPeer {
  readonly cluster: ManagedCluster
  readonly freezes: readonly Freeze[]
}

/** The observed state of a cluster, without its spec or operation. */
export interface ClusterFacts {
  readonly members: readonly ClusterNode[]
  /** Read together with the machines; empty for a provider without them. */
  readonly scalingGroups?: readonly ScalingGroupFacts[] | undefined
  /** This operation's failed requests, by `requestKey`. */
  readonly requestFailures?: ReadonlyMap<string, MachineFailure> | undefined
  /** IDs of the machines whose termination the provider has accepted. Absent where no requests are sent. */
  readonly acceptedTerminations?: ReadonlySet<string> | undefined
  /** Names of nodes and machines that fit no group. */
  readonly ungrouped: readonly string[]
  /** The names in `ungrouped` that are machines. Default: none. */
  readonly ungroupedMachines?: readonly string[]
  /** The nodes that `kobe node retire` has finished. They are no members any more, so whatever becomes of them holds nothing. */
  readonly retired?: readonly (CommandFacts & { readonly name: string })[]
  /** False if the cluster's API did not answer: a missing `node` then means nothing. */
  readonly nodesKnown: boolean
  /** False if the provider did not answer: a missing `machine` then means nothing. */
  readonly machinesKnown: boolean
  /** Why the nodes could not be read. */
  readonly nodesError?: string
  /** Set if the cluster does not fit in the operator's memory, with what it needs. Its nodes are known, but not its pods. */
  readonly tooLarge?: string
  /** Why the machines could not be read, in the provider's words. */
  readonly machinesError?: string
  /** For how long every read of the machines has failed. */
  readonly providerDownMs?: number
  /** The explanation, set if this operator has no provider of the cluster's type. */
  readonly providerMissing?: string
  /** Other ManagedClusters that refer to the same Kubernetes cluster. */
  readonly duplicates?: readonly ManagedCluster[]
  /** A node that an operation of another ManagedCluster, perhaps of another operator, is working on. */
  readonly foreignMark?: {
    readonly node: string
    readonly cluster: string
    readonly operation: string
    readonly until: string
  }
  /** Undefined if the health of etcd is unknown, which counts as unhealthy. */
  readonly etcd: EtcdFacts | undefined
  /** Why `etcd` is undefined. */
  readonly etcdError?: string | undefined
  /** Names of the control members whose API server answers. */
  readonly serving: ReadonlySet<string>
  readonly health: readonly HealthFacts[]
  /** Pods and volumes. Absent only while the cluster's API does not answer, when nothing is taken down anyway. */
  readonly scheduling?: SchedulingFacts | undefined
  /** By the UID of a Deployment: why the cluster refused its restart in a dry run. */
  readonly refusedRestarts?: ReadonlyMap<string, string> | undefined
}

/** Both are absent while a batch runs, and for a provider that reports no obstacles. */
export interface ObstacleFacts {
  readonly obstacles?: readonly ProviderObstacle[]
  /** Why `obstacles` could not be read. */
  readonly obstaclesError?: string
}

export interface HookJob extends JobProgress {
  /** The node that it is for. */
  readonly node: string
  /** Epoch milliseconds. */
  readonly timesOutAt?: number
  /** Absent if the cluster refused to create it. */
  readonly metadata?: {
    readonly name: string
    readonly namespace?: string
    readonly uid: string
    readonly annotations?: Readonly<Record<string, string>>
  }
}

/** Both are absent while the Jobs cannot be read for a reason that may pass. */
export interface HookFacts {
  /** The operation's Jobs for hooks and pulls, of this batch and the one before, by name. */
  readonly hookJobs?: ReadonlyMap<string, HookJob>
  /** Why they cannot be read, for good. */
  readonly hookJobsError?: string
}

export interface NodesObserved extends ClusterFacts, ObstacleFacts, HookFacts {
  readonly cluster: ManagedCluster
  readonly operation: NodeOperation
  readonly freezes: readonly Freeze[]
  /** What has happened to the workloads so far. The planner only reports it. */
  readonly gaps?: GapRecord | undefined
  /** Pods that the scheduler has preempted lately, as they were before. They may be gone within a second. */
  readonly preempted?: readonly TrimmedPod[] | undefined
  /** By node name. A node without an entry is judged by its Ready condition. */
  readonly leases?: ReadonlyMap<string, LeaseReading> | undefined
  readonly refusedWrites?: readonly RefusedWrite[] | undefined
  readonly earlierWaves?: readonly FleetPeer[]
  /** The other clusters of its fleet. */
  readonly fleet?: readonly ManagedCluster[]
  readonly capabilities: Capabilities
  /** The provider's objections to the stored settings; `unknown` if it did not answer. Absent once the rollout has pinned them. */
  readonly problems?: ProviderProblems | 'unknown'
  /** Only for an Upgrade that has not acquired its cluster yet. */
  readonly upgrade?: UpgradeFacts
  /** Why `upgrade` could not be read. */
  readonly upgradeError?: string
  /** Why `problems` is unknown. */
  readonly problemsError?: string
}

export interface ManagedClusterObserved extends ClusterFacts {
  readonly cluster: ManagedCluster
  /** All operations of the cluster, ended ones included. */
  readonly operations: readonly NodeOperation[]
  /** What `status.healthChecks` should be. */
  readonly healthReports?: readonly HealthCheckStatus[] | undefined
}
