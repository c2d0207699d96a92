/**
 * Defaults for objects that no API server has seen yet, such as fixtures and manifests. Pure; the input is left as it is.
 * What comes from a client or a cache is filled already.
 */
import { applyDefaults } from '../defaults.ts'
import type { Draft, KubeObject } from '../resource.ts'
import type { AccessPolicy, AccessPolicyInput } from './access-policy.ts'
import type { BootstrapConfig, BootstrapConfigInput } from './bootstrap-config.ts'
import type { ClusterInstance, ClusterInstanceInput } from './cluster-instance.ts'
import type { ClusterLease, ClusterLeaseInput } from './cluster-lease.ts'
import type { ClusterPool, ClusterPoolInput } from './cluster-pool.ts'
import { KINDS, type KindName, type KindTypes } from './kinds.ts'
import type { ManagedCluster, ManagedClusterInput } from './managed-cluster.ts'
import type { NodeOperation, NodeOperationInput } from './node-operation.ts'
import { API_VERSION } from './resources.ts'

export const withClusterPoolDefaults = <I extends ClusterPoolInput>(pool: I): Defaulted<I, ClusterPool> =>
  fill('ClusterPool', pool)
export const withClusterInstanceDefaults = <I extends ClusterInstanceInput>(
  instance: I,
): Defaulted<I, ClusterInstance> => fill('ClusterInstance', instance)
export const withClusterLeaseDefaults = <I extends ClusterLeaseInput>(lease: I): Defaulted<I, ClusterLease> =>
  fill('ClusterLease', lease)
export const withBootstrapConfigDefaults = <I extends BootstrapConfigInput>(config: I): Defaulted<I, BootstrapConfig> =>
  fill('BootstrapConfig', config)
export const withAccessPolicyDefaults = <I extends AccessPolicyInput>(policy: I): Defaulted<I, AccessPolicy> =>
  fill('AccessPolicy', policy)
export const withManagedClusterDefaults = <I extends ManagedClusterInput>(cluster: I): Defaulted<I, ManagedCluster> =>
  fill('ManagedCluster', cluster)
export const withNodeOperationDefaults = <I extends NodeOperationInput>(operation: I): Defaulted<I, NodeOperation> =>
  fill('NodeOperation', operation)

/** Defaults give no name or UID: a draft stays a draft. */
type Defaulted<I, T extends KubeObject> = I extends KubeObject ? T : Draft<T>

function fill<K extends KindName, I>(kind: K, object: I): Defaulted<I, KindTypes[K]> {
  const filled: unknown = applyDefaults(KINDS[kind].schema, { apiVersion: API_VERSION, kind, ...object })
  return filled as Defaulted<I, KindTypes[K]>
}
