/** The operator's informers and their indexes. */
import type { ConfigMap, Secret } from '../api/builtin/core.ts'
import type { AccessPolicy } from '../api/v1alpha1/access-policy.ts'
import type { BootstrapConfig } from '../api/v1alpha1/bootstrap-config.ts'
import type { ClusterInstance } from '../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../api/v1alpha1/cluster-pool.ts'
import type { ManagedCluster } from '../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import type { Informer } from '../kube/cache/informer.ts'

/** Index of instances by their own name: a backend knows no namespace. */
export const BY_NAME = 'name'
/** Index of instances and leases by the name of their pool. */
export const BY_POOL = 'pool'
/** Index of Secrets by the UID of the pool that owns them. A pool's Secret without an owner is listed under the pool's key. */
export const BY_OWNING_POOL = 'owning-pool'
/** Index of leases by the name of the instance they are bound to, or about to be. */
export const BY_INSTANCE = 'instance'
/** Index of instances by the UID of the lease that they name. */
export const BY_LEASE = 'lease'
/** Index of operations by the name of their cluster. */
export const BY_CLUSTER = 'cluster'

/** Shared by the controllers and the HTTP API, so each sees the others' writes at once. */
export interface ControllerCaches {
  readonly pools: Informer<ClusterPool>
  /** Indexed: `BY_POOL`, `BY_NAME`, `BY_LEASE`. */
  readonly instances: Informer<ClusterInstance>
  /** Indexed: `BY_POOL`, `BY_INSTANCE`. */
  readonly leases: Informer<ClusterLease>
  readonly bootstraps: Informer<BootstrapConfig>
  readonly policies: Informer<AccessPolicy>
  /** Indexed: `BY_OWNING_POOL`. */
  readonly secrets: Informer<Secret>
  readonly clusters: Informer<ManagedCluster>
  /** Indexed: `BY_CLUSTER`. */
  readonly operations: Informer<NodeOperation>
  /** Rotate and freeze triggers. */
  readonly triggers: Informer<ConfigMap>
}
