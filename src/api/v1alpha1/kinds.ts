/** Lists all of Kobe's kinds. The CRDs, the validators and the reference page are generated from this list. */
import type { KubeObject, ResourceType } from '../resource.ts'
import { type StructuralSchema, toStructural } from '../structural.ts'
import { type AccessPolicy, AccessPolicySchema } from './access-policy.ts'
import { type BootstrapConfig, BootstrapConfigSchema } from './bootstrap-config.ts'
import { type ClusterInstance, ClusterInstanceSchema } from './cluster-instance.ts'
import { type ClusterLease, ClusterLeaseSchema } from './cluster-lease.ts'
import { type ClusterPool, ClusterPoolSchema } from './cluster-pool.ts'
import { type KobeStore, KobeStoreSchema } from './kobe-store.ts'
import { type ManagedCluster, ManagedClusterSchema } from './managed-cluster.ts'
import { type NodeOperation, NodeOperationSchema } from './node-operation.ts'
import {
  ACCESS_POLICIES,
  BOOTSTRAP_CONFIGS,
  CLUSTER_INSTANCES,
  CLUSTER_LEASES,
  CLUSTER_POOLS,
  KOBE_STORES,
  MANAGED_CLUSTERS,
  NODE_OPERATIONS,
} from './resources.ts'

/** The TypeScript type of each kind, by its name. */
export interface KindTypes {
  ClusterPool: ClusterPool
  ClusterInstance: ClusterInstance
  ClusterLease: ClusterLease
  BootstrapConfig: BootstrapConfig
  AccessPolicy: AccessPolicy
  ManagedCluster: ManagedCluster
  NodeOperation: NodeOperation
  KobeStore: KobeStore
}

export type KindName = keyof KindTypes

export interface Kind<T extends KubeObject = KubeObject> {
  readonly resource: ResourceType<T>
  readonly shortName: string
  /** The schema of the whole object, from which the CRD is built. */
  readonly schema: StructuralSchema
  readonly columns: readonly Column[]
  /** The field paths that a field selector may use, besides the name and the namespace. */
  readonly selectable: readonly string[]
  readonly hasStatus: boolean
  readonly scale?: { readonly specReplicasPath: string; readonly statusReplicasPath: string }
}

interface Column {
  readonly name: string
  readonly type: 'string' | 'integer' | 'boolean' | 'date'
  readonly jsonPath: string
  readonly description: string
  /** A column with priority 1 is shown only with `-o wide`. */
  readonly priority?: number
}

const column =
  (type: Column['type']) =>
  (name: string, jsonPath: string, description: string): Column => ({ name, type, jsonPath, description })
const text = column('string')
const number = column('integer')
const date = column('date')
const wide = (narrow: Column): Column => ({ ...narrow, priority: 1 })

const AGE = date('Age', '.metadata.creationTimestamp', 'Time since the object was created.')

export const KINDS: { readonly [K in KindName]: Kind<KindTypes[K]> } = {
  ClusterPool: {
    resource: CLUSTER_POOLS,
    shortName: 'cp',
    schema: toStructural(ClusterPoolSchema),
    hasStatus: true,
    scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.ready' },
    selectable: ['.status.phase'],
    columns: [
      text('Phase', '.status.phase', 'Summary of the state.'),
      number('Ready', '.status.ready', 'Members that are Ready and not leased.'),
      number('Leased', '.status.leased', 'Members that are bound to a lease.'),
      number('Creating', '.status.creating', 'Members being created.'),
      number('Failures', '.status.consecutiveFailures', 'Consecutive creation failures.'),
      wide(number('Queue', '.status.queueDepth', 'Pending leases.')),
      wide(number('Drifted', '.status.drifted', 'Members built from an older template.')),
      wide(number('Quarantined', '.status.quarantined', 'Members whose cleanup is not proven.')),
      wide(text('Version', '.spec.cluster.version', 'Version of the members.')),
      AGE,
      // Reason and Message come after Age, so that scripts that read columns by position keep working.
      text('Reason', '.status.conditions[?(@.type=="Notice")].reason', 'Why the pool waits or fails, if it does.'),
      text('Message', '.status.conditions[?(@.type=="Notice")].message', 'The cause, and what to do.'),
    ],
  },
  ClusterInstance: {
    resource: CLUSTER_INSTANCES,
    shortName: 'ci',
    schema: toStructural(ClusterInstanceSchema),
    hasStatus: true,
    selectable: ['.status.phase', '.spec.poolRef.name'],
    columns: [
      text('Phase', '.status.phase', 'Lifecycle phase of the cluster.'),
      text('Pool', '.spec.poolRef.name', 'The owning pool.'),
      text('Lease', '.status.leaseRef.name', 'The lease that holds it.'),
      wide(text('Hash', '.status.specHash', 'Hash of the template it was built from.')),
      wide(text('Message', '.status.message', 'Status message.')),
      AGE,
    ],
  },
  ClusterLease: {
    resource: CLUSTER_LEASES,
    shortName: 'cl',
    schema: toStructural(ClusterLeaseSchema),
    hasStatus: true,
    selectable: ['.status.phase', '.spec.poolRef', '.status.clusterName'],
    columns: [
      text('Pool', '.spec.poolRef', 'The requested pool.'),
      text('Phase', '.status.phase', 'Lifecycle phase of the lease.'),
      text('Cluster', '.status.clusterName', 'The instance it is bound to.'),
      // This is a string column, because kubectl shows a future time in a date column as `<invalid>`.
      text('Expires', '.status.expiresAt', 'When it ends.'),
      wide(text('Idle Timeout', '.spec.idleTimeout', 'Idle timeout.')),
      wide(date('Last Use', '.status.lastHeartbeat', 'Time since the last heartbeat or use.')),
      wide(text('Requester', '.spec.requester.identity', 'Who holds it.')),
      wide(text('Message', '.status.message', 'Status message.')),
      AGE,
    ],
  },
  BootstrapConfig: {
    resource: BOOTSTRAP_CONFIGS,
    shortName: 'bc',
    schema: toStructural(BootstrapConfigSchema),
    hasStatus: false,
    selectable: [],
    columns: [text('Image', '.spec.job.image', 'Image of the job.'), AGE],
  },
  AccessPolicy: {
    resource: ACCESS_POLICIES,
    shortName: 'ap',
    schema: toStructural(AccessPolicySchema),
    hasStatus: false,
    selectable: [],
    columns: [text('Pools', '.spec.rules[*].pools[*]', 'Patterns of the pools it grants.'), AGE],
  },
  ManagedCluster: {
    resource: MANAGED_CLUSTERS,
    shortName: 'mc',
    schema: toStructural(ManagedClusterSchema),
    hasStatus: true,
    selectable: ['.status.state'],
    columns: [
      text('State', '.status.state', 'Lifecycle phase of the cluster.'),
      text('Operation', '.status.operation.name', 'The current operation.'),
      text('Error', '.status.lastError', 'Why the last operation stopped, and which nodes failed.'),
      wide(text('Provider', '.spec.provider.type', 'The machine provider.')),
      wide(text('Groups', '.status.groups[*].name', 'Its node groups.')),
      wide(text('Out-Of-Date', '.status.groups[*].outOfDate', 'Outdated nodes per group.')),
      wide(text('Rotation', '.status.rotation', 'Whether nodes are being changed.')),
      AGE,
    ],
  },
  NodeOperation: {
    resource: NODE_OPERATIONS,
    shortName: 'nop',
    schema: toStructural(NodeOperationSchema),
    hasStatus: true,
    selectable: ['.status.phase', '.spec.clusterRef.name'],
    columns: [
      text('Cluster', '.spec.clusterRef.name', 'The cluster that the operation changes.'),
      text('Type', '.spec.type', 'Operation type.'),
      text('Phase', '.status.phase', 'Phase of the operation.'),
      number('Done', '.status.counts.done', 'Nodes that are done.'),
      number('Left', '.status.counts.outOfDate', 'Nodes not started yet.'),
      wide(number('Failed', '.status.counts.failed', 'Nodes that failed.')),
      wide(text('ETA', '.status.eta', 'Estimated completion time.')),
      wide(text('Message', '.status.message', 'Status message.')),
      AGE,
    ],
  },
  KobeStore: {
    resource: KOBE_STORES,
    shortName: 'ks',
    schema: toStructural(KobeStoreSchema),
    hasStatus: true,
    selectable: [],
    columns: [
      text('Driver', '.spec.driver', 'The kind of server.'),
      column('boolean')('Ready', '.status.ready', 'Whether the store answered.'),
      number('Clusters', '.status.currentClusters', 'Members that use it.'),
      AGE,
    ],
  },
}

export const KIND_NAMES = Object.keys(KINDS) as readonly KindName[]
