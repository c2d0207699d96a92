/** Declares the operator's informers and the names of their indexes. */
import type { ConfigMap, Secret } from '../api/builtin/core.ts'
import type { AccessPolicy } from '../api/v1alpha1/access-policy.ts'
import type { BootstrapConfig } from '../api/v1alpha1/bootstrap-config.ts'
import type { ClusterInstance } from '../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../api/v1alpha1/cluster-pool.ts'
import type { ManagedCluster } from '../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import type { Informer } from '../kube/cache/informer.ts'

/** The index of instances by name alone. A backend reports a changed member by its name, without a namespace. */
export const BY_NAME = 'name'
/** Index of instances and leases by the name of their pool. */
export const BY_POOL = 'pool'
/** Index of Secrets by the UID of the pool that owns them. A pool's Secret without an owner is listed under the pool's key. */
export const BY_OWNING_POOL = 'owning-pool'
/** Index of leases by the name of the instance they are bound to, or about to be. */
export const BY_INSTANCE = 'instance'
/** The index of instances by the UID of the lease that each instance refers to. */
export const BY_LEASE = 'lease'
/** Index of operations by the name of their cluster. */
export const BY_CLUSTER = 'cluster'

/** The informers that the controllers and the HTTP API share, so that each sees the others' writes at once. */
export interface ControllerCaches {
  readonly pools: Informer<ClusterPool>
  /** The ClusterInstances. Their indexes include `BY_POOL`, `BY_NAME` and `BY_LEASE`. */
  readonly instances: Informer<ClusterInstance>
  /** The ClusterLeases. Their indexes include `BY_POOL` and `BY_INSTANCE`. */
  readonly leases: Informer<ClusterLease>
  readonly bootstraps: Informer<BootstrapConfig>
  readonly policies: Informer<AccessPolicy>
  /** The Secrets, with the index `BY_OWNING_POOL`. */
  readonly secrets: Informer<Secret>
  readonly clusters: Informer<ManagedCluster>
  /** The NodeOperations, with the index `BY_CLUSTER`. */
  readonly operations: Informer<NodeOperation>
  /** The ConfigMaps that request a node rotation or a freeze. */
  readonly triggers: Informer<ConfigMap>
  /** The ConfigMaps that stand for the places of teams under a pool's `maxLeasedPerTeam`. */
  readonly places: Informer<ConfigMap>
}
