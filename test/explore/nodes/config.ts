/** Configures a small managed cluster, the possible disturbances, and how often they may occur. */

import type { ManagedClusterSpec } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeOperationSpec } from '../../../src/api/v1alpha1/node-operation.ts'
import type { ClusterState } from '../../../src/api/v1alpha1/node-phases.ts'
import type { App } from '../../simulate/nodes/apps.ts'
import type { SimRules } from '../../simulate/nodes/world.ts'
import type { ServiceConfig } from '../services/service.ts'

export type NodeKindName = 'cluster' | 'operations' | 'nodes'

export interface NodeBudget {
  /** The operator dies before or after a write. */
  readonly crashes: number
  /** A write is applied, and its response is lost. */
  readonly lostAnswers: number
  /** A reconcile pauses between two writes while another operator continues. */
  readonly pauses: number
  /** A watch lags. */
  readonly lags: number
  /** A machine start fails for lack of capacity. */
  readonly noRoom: number
  /** A machine boots and never responds. */
  readonly deaths: number
  /** A node is NotReady for a while. */
  readonly flaps: number
  /** The etcd member of one machine does not respond for a while. */
  readonly sickness: number
  /** Somebody stops, or starts, a machine. */
  readonly machinesByHand: number
  readonly cordons: number
  readonly uncordons: number
  readonly cancels: number
  readonly deletes: number
  /** An operation is deleted, and its finalizer taken off by hand. */
  readonly strips: number
  readonly freezes: number
  readonly edits: number
  /** The number of machines whose etcd is initially slow, down, no longer a member, or a different member. */
  readonly spoils: number
  /** Further operations. */
  readonly operations: number
  /** Time passes while work is still in progress. */
  readonly slow: number
  /** The provider refuses one request. */
  readonly refusals: number
  /** One request times out: without effect, or with a late one. */
  readonly timeouts: number
  /** The provider does not respond for a while. */
  readonly outages: number
  /** The provider stops responding permanently. */
  readonly blackouts: number
  /** For a while the provider reports an old state of a machine, or omits it. */
  readonly staleReports: number
  /** For a while the provider reports a running machine as stopped. */
  readonly falseReports: number
  /** A node is deleted with its machine. */
  readonly removals: number
  /** Another operator starts to work on the cluster. */
  readonly rivals: number
}

export interface NodesConfig {
  readonly name: string
  readonly control?: number
  readonly etcd?: number
  readonly workers?: number
  readonly spec?: Partial<ManagedClusterSpec>
  /** State of the cluster at first. Default: Running. */
  readonly state?: ClusterState
  readonly maxUnavailable?: number | string
  readonly operation?: Partial<NodeOperationSpec>
  readonly rules?: SimRules
  /** Members that are up to date already. */
  readonly upToDate?: readonly string[]
  /** Members whose machine is stopped at first. */
  readonly stopped?: readonly string[]
  /** Nodes that somebody else has cordoned at first. */
  readonly cordoned?: readonly string[]
  /** Nodes with a pod that has to be moved. */
  readonly pods?: readonly string[]
  /** Nodes whose pods may not be evicted at first; `blockedForEver`: never. */
  readonly blocked?: readonly string[]
  readonly blockedForEver?: readonly string[]
  /** Each app starts on its home node. Setting this field, even to an empty list, enables `pods.ts`. */
  readonly apps?: readonly App[]
  /** A workload, whose pods the real drain evicts. It needs `apps: []`. */
  readonly service?: ServiceConfig
  /** The pod of an app crashes on every node but its home. */
  readonly crashElsewhere?: true
  /** Nodes that have long been NotReady, and that a restart cures. */
  readonly hung?: readonly string[]
  readonly doNotDisrupt?: readonly string[]
  readonly restartRequired?: readonly string[]
  /** If the run fails, this is the reason, and every machine runs at the end. */
  readonly failsWith?: string
  readonly budget?: Partial<NodeBudget>
  /** The run must succeed, whatever disturbances occur. */
  readonly succeeds?: true
  /** Restricts manual changes to these members. Defaults to all. */
  readonly only?: readonly string[]
}
