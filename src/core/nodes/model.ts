/**
 * Defines the input of the node planners: a read-only snapshot of a cluster, in which missing data never counts as
 * healthy. The planners keep no state in memory. After a crash, they continue from the ManagedCluster's status and the
 * annotations on the Nodes.
 */

import type { CoreCondition } from '../../api/builtin/common.ts'
import type { Taint } from '../../api/builtin/node.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { HealthCheckStatus } from '../../api/v1alpha1/health-check.ts'
import type { ManagedCluster, NodeType } from '../../api/v1alpha1/managed-cluster.ts'
import type { Offer } from '../../api/v1alpha1/node-offer.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { GapRecord } from '../../api/v1alpha1/operation-result.ts'
import type { WatchedNode } from '../../api/v1alpha1/proof-status.ts'
import type { Blocker, DrainPlan } from '../drain/model.ts'
import type { SchedulingFacts } from '../placement/model.ts'
import type { HookFacts } from './hook-facts.ts'
import type {
  Capabilities,
  CommandFacts,
  MachineFacts,
  MachineFailure,
  ObstacleFacts,
  ProviderProblems,
  ScalingGroupFacts,
} from './provider-facts.ts'
import type { RoomFacts } from './room-facts.ts'
import type { UpgradeFacts } from './upgrade-facts.ts'

/** Who has cordoned a node or set a guard on it. The value is `ours` if the node has the annotation that Kobe adds in the same write. */
export type Cordon = 'none' | 'ours' | 'foreign'

export type RotationLabel = 'uninitialized' | 'updated' | 'old' | 'draining' | 'drained'

/** The properties of a node's pods that decide when it is rolled. */
export interface WorkloadFacts {
  /** The `namespace/name` of each running pod that the drain may let finish instead of evicting it. */
  readonly longJobs: readonly string[]
  /** When the newest of those pods was created. */
  readonly newestLongJob?: string | undefined
  /** The position in `spec.order`, counted from 1, of the last service tier that has a pod on the node. It is 0 if there is none. */
  readonly tier: number
  /** Whether the node runs pods with persistent volumes. */
  readonly stateful: boolean
  /** The UIDs of the controllers that would recreate the node's pods after an eviction. The list is filled only for nodes in the batch. */
  readonly controllers?: readonly string[]
  /** The node's running pods that belong to a Job or have no controller. The list is filled only for nodes in the batch. */
  readonly jobs?: readonly TrimmedPod[]
  /** The `namespace/name` of each pod that asks not to be disrupted. */
  readonly protectedPods?: readonly string[]
}

/**
 * Says who has set each of a node's guards: the label that excludes it from load balancers, and the annotations that
 * keep autoscalers from removing it.
 */
export interface NodeGuards {
  readonly loadBalancers: Cordon
  readonly scaleDown: Cordon
  /** Who has set Karpenter's `do-not-disrupt` annotation. The field is absent if Karpenter does not manage the node. */
  readonly karpenter?: Cordon | undefined
  /** Who has set Karpenter's `do-not-repair` annotation. The field is absent if Karpenter does not manage the node. */
  readonly repair?: Cordon | undefined
  /** The time at which Kobe excluded the node from load balancers, in epoch milliseconds. */
  readonly excludedAt?: number | undefined
  /** What the node waits for before it returns to the load balancers: the UIDs of DaemonSets, `NODE_CHECKS` or `UNCORDON`. */
  readonly excludedFor?: readonly string[] | undefined
}

/** What a suspect node was like before the change that has probably broken it. The Node stores it, so that it outlasts the operation. */
export interface BeforeChange extends Pick<WatchedNode, 'taints' | 'offer' | 'failedControllers'> {
  /** The UIDs of the DaemonSets that had no Ready pod on the node. */
  readonly unreadyDaemons?: string[]
}

export interface NodeFacts {
  readonly name: string
  readonly uid: string
  readonly resourceVersion: string
  readonly labels?: Readonly<Record<string, string>>
  /** Whether somebody has removed Kobe's cordon, which leaves the annotation that Kobe sets with it. */
  readonly wasUncordoned?: boolean
  readonly annotations?: Readonly<Record<string, string>>
  readonly conditions?: readonly CoreCondition[]
  readonly createdAt?: string
  readonly taints?: readonly Taint[]
  readonly offer?: Offer
  readonly ready: boolean
  readonly bootId: string
  readonly kubeletVersion?: string
  readonly osImage?: string
  readonly cordon: Cordon
  /**
   * Whether the node must not be uncordoned, because a user's command may have left it half changed or somebody else's
   * run is working on it.
   */
  readonly keepsCordon?: boolean
  /** Whether a run of `kobe node maintain` has not finished with the node. That run itself never sees this set. */
  readonly inMaintenance?: boolean
  /**
   * Set if Kobe has cordoned the node because a change has probably broken it. That cordon counts as `foreign`, so an
   * ordinary release of the node leaves it in place.
   */
  readonly suspect?: 'Cordoned' | 'UncordonedByHand'
  readonly beforeChange?: BeforeChange
  /** Who has excluded the node from load balancers and protected it from autoscalers. The field is absent if that was not observed. */
  readonly guards?: NodeGuards
  /**
   * The node's mark: the boot ID that a run wrote into an annotation before it cordoned the node. It is absent if the
   * node has no such annotation.
   */
  readonly mark?: string
  /**
   * Whether the mark's owner annotation names an earlier operation. Such an annotation does not keep other operators
   * away from the node.
   */
  readonly markFromEarlierRun?: boolean
  /** The ID of the rolling restart that set the mark. */
  readonly markRestartId?: string | undefined
  /** Whether the node asks not to be disrupted. Such a node is skipped and reported. */
  readonly doNotDisrupt?: boolean
  /** Whether Kobe's operator runs on this node. Such a node is rolled as late as possible. */
  readonly holdsOperator?: boolean
}

/** The state of a node's drain, as `core/drain` plans it. */
export interface DrainFacts {
  readonly outcome: 'InProgress' | 'Drained' | 'Skipped' | 'Failed'
  readonly message: string
  readonly progress?: DrainPlan['progress']
  readonly requeueAfterMs?: number
  /** When the drain times out, in epoch milliseconds. */
  readonly deadline?: number
  /** The requests, such as evictions, that the drain would send in its next reconcile. */
  readonly actions?: readonly unknown[]
  readonly forced?: DrainPlan['forced']
  readonly awaitsRoom?: DrainPlan['awaitsRoom']
  readonly blockers?: readonly (Pick<Blocker, 'cause'> & Partial<Blocker>)[]
  /** The `namespace/name` of each pod that was recreated on the cordoned node and stays there. */
  readonly returned?: readonly string[]
}

/** One node of a cluster: a provider's machine together with its Node object and its node group. */
export interface ClusterNode {
  /** The name of the Node, or of the machine if it has no Node. */
  readonly name: string
  readonly group: string
  readonly type: NodeType
  readonly zone?: string
  /** The machine as its provider reports it. It is absent if the provider does not list the machine. */
  readonly machine?: MachineFacts
  /** The Node object. It is absent if the machine has none, as in an external etcd, or if the Node has not registered. */
  readonly node?: NodeFacts
  /** The state of the node's drain. It is set only for nodes that are to be drained now, and only once that state is known. */
  readonly drain?: DrainFacts
  /** A summary of the node's pods. It is absent if the pods were not examined. */
  readonly workload?: WorkloadFacts
  /**
   * Whether a k3s or RKE2 revision, such as `+k3s2`, is ignored when the node's version is compared, as CloudStack's
   * upgrades ignore it.
   */
  readonly ignoresRevision?: boolean
}

export interface EtcdMemberFacts {
  readonly name: string
  /** The ID of the member's machine. It is absent for a member that belongs to none of the cluster's machines. */
  readonly machineId?: string
  readonly healthy: boolean
  /** Whether the member votes. It is false for a learner, which does not count for the quorum. */
  readonly voter: boolean
  /** The provider's explanation of the member's health. */
  readonly message?: string
}

export interface EtcdFacts {
  readonly members: readonly EtcdMemberFacts[]
  /** Whether the API server's `/readyz/etcd` check passes. */
  readonly ready: boolean
}

export interface HealthFacts {
  readonly name: string
  /** The number of consecutive passes. It is 0 if the check last failed or has no data. */
  readonly passes: number
  /** Whether the check has yet to produce its first result. */
  readonly pending?: boolean
  readonly message: string
  /** The node that the result is about, if the check judges each node on its own. */
  readonly node?: string
  /**
   * The times at which the first and the latest attempt with the current verdict began, in epoch milliseconds. Only
   * checks with a `role` have them.
   */
  readonly streak?: { readonly from: number; readonly to: number } | undefined
}

/** What Kobe has read from the Lease of a node. Times are epoch milliseconds on Kobe's own clock. */
export interface LeaseReading {
  /** The Lease's `renewTime`. It is undefined if no read has succeeded yet. */
  readonly renewTime: string | undefined
  readonly durationMs: number
  /** The time of the renewal in `renewTime`, corrected for what is known about the node's clock. */
  readonly renewedAt: number
  /** The time at which Kobe first read this `renewTime`. */
  readonly firstReadAt: number
  readonly readAt: number
  /**
   * Whether the Lease was read only after the node turned NotReady, to find out when its pods stopped serving. The
   * operation did not rely on such a node.
   */
  readonly isAfterLoss?: boolean
}

/** A write to a Node that the API server keeps refusing. */
export interface RefusedWrite {
  readonly node: string
  readonly kind: string
  readonly message: string
  /** The time of the first refusal, in epoch milliseconds. `lastAt` is the time of the latest. */
  readonly since: number
  readonly lastAt: number
}

export interface Freeze {
  readonly name: string
  readonly reason: string
}

/** A cluster of the same fleet that belongs to an earlier wave, and is therefore changed before this one. */
export interface FleetPeer {
  readonly cluster: ManagedCluster
  readonly freezes: readonly Freeze[]
}

/** The observed state of a cluster, without its spec or operation. */
export interface ClusterFacts {
  readonly members: readonly ClusterNode[]
  /** The provider's scaling groups, which are read together with the machines. The list is empty for a provider without them. */
  readonly scalingGroups?: readonly ScalingGroupFacts[] | undefined
  /** This operation's failed requests to the provider, by `requestKey`. */
  readonly requestFailures?: ReadonlyMap<string, MachineFailure> | undefined
  /**
   * The IDs of the machines whose termination the provider has accepted. The set is absent if the observer sends no
   * requests to the provider.
   */
  readonly acceptedTerminations?: ReadonlySet<string> | undefined
  /** The names of the nodes and machines that match no node group. */
  readonly ungrouped: readonly string[]
  /** The names in `ungrouped` that have a machine. An absent list means that there are none. */
  readonly ungroupedMachines?: readonly string[]
  /** The nodes that `kobe node retire` has finished. They are not in `members`, so their state cannot hold up the run. */
  readonly retired?: readonly (CommandFacts & { readonly name: string })[]
  /** Whether the Nodes could be read. If the cluster's API did not answer, a member without `node` may still have a Node. */
  readonly nodesKnown: boolean
  /** Whether the machines could be read. If the provider did not answer, a member without `machine` may still have one. */
  readonly machinesKnown: boolean
  /** The reason why the Nodes could not be read. */
  readonly nodesError?: string
  /**
   * A message that says how much memory the operator needs for this cluster, if it has too little. The cluster's nodes
   * are then known, but not its pods.
   */
  readonly tooLarge?: string
  /** The provider's error message, if the machines could not be read. */
  readonly machinesError?: string
  /** The time for which every read of the machines has failed, in milliseconds. */
  readonly providerDownMs?: number
  /** An error message, if this operator has no provider of the cluster's type. */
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
  /** The health of etcd. It is undefined if unknown, which counts as unhealthy. */
  readonly etcd: EtcdFacts | undefined
  /** The reason why the health of etcd is unknown. */
  readonly etcdError?: string | undefined
  /** The names of the control nodes whose API server answers. */
  readonly serving: ReadonlySet<string>
  readonly health: readonly HealthFacts[]
  /**
   * The cluster's pods, workloads and volumes. They are absent if they were not read, for example because the cluster's
   * API does not answer.
   */
  readonly scheduling?: SchedulingFacts | undefined
  /** The reasons why the API server refused a dry-run restart of Deployments, by the UID of the Deployment. */
  readonly refusedRestarts?: ReadonlyMap<string, string> | undefined
}

export interface NodesObserved extends ClusterFacts, ObstacleFacts, HookFacts, RoomFacts {
  readonly cluster: ManagedCluster
  readonly operation: NodeOperation
  readonly freezes: readonly Freeze[]
  /** The outages of workloads during the operation so far. The planner only reports them, and decides nothing from them. */
  readonly gaps?: GapRecord | undefined
  /** The planned nodes that are not done. The planner only reports those of them that were deleted. */
  readonly toGo?: readonly string[] | undefined
  /**
   * The pods that the scheduler has recently preempted, in their state before that. They are remembered because they
   * may be gone within a second.
   */
  readonly preempted?: readonly TrimmedPod[] | undefined
  /** The latest reading of each node's Lease, by node name. A node without an entry is judged by its Ready condition alone. */
  readonly leases?: ReadonlyMap<string, LeaseReading> | undefined
  /** The pods outside of a drain whose eviction was refused, by UID, each with its name and the refusal. */
  readonly refusedEvictions?: ReadonlyMap<string, string> | undefined
  readonly refusedWrites?: readonly RefusedWrite[] | undefined
  readonly earlierWaves?: readonly FleetPeer[]
  /** The other clusters of this cluster's fleet. */
  readonly fleet?: readonly ManagedCluster[]
  readonly capabilities: Capabilities
  /**
   * The provider's objections to the node groups' settings, or `unknown` if it did not answer. The field is absent once
   * the rollout has copied the settings into its lock.
   */
  readonly problems?: ProviderProblems | 'unknown'
  /** The facts that decide whether an Upgrade may start. They are set only until the Upgrade has locked its cluster. */
  readonly upgrade?: UpgradeFacts
  /** The reason why `upgrade` could not be read. */
  readonly upgradeError?: string
  /** The reason why the provider could not validate the settings, if `problems` is `unknown`. */
  readonly problemsError?: string
}

export interface ManagedClusterObserved extends ClusterFacts {
  readonly cluster: ManagedCluster
  /** All operations of the cluster, ended ones included. */
  readonly operations: readonly NodeOperation[]
  /** The desired value of `status.healthChecks`. */
  readonly healthReports?: readonly HealthCheckStatus[] | undefined
}
