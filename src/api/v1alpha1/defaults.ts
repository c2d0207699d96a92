/**
 * Fills in the defaults of objects that no API server has seen yet, such as fixtures and manifests. The input is never
 * modified. Objects from a client or a cache already have their defaults.
 */
import { applyDefaults } from '../defaults.ts'
import type { Draft, KubeObject } from '../resource.ts'
import type { AccessPolicyInput } from './access-policy.ts'
import type { BootstrapConfigInput } from './bootstrap-config.ts'
import type { ClusterInstanceInput } from './cluster-instance.ts'
import type { ClusterLeaseInput } from './cluster-lease.ts'
import type { ClusterPoolInput } from './cluster-pool.ts'
import { KINDS, type KindName, type KindTypes } from './kinds.ts'
import type { ManagedClusterInput } from './managed-cluster.ts'
import type { NodeOperationInput } from './node-operation.ts'
import { API_VERSION } from './resources.ts'

/**
 * The type of an input object once its defaults are filled in. An input without a name or UID gives a `Draft`, because
 * defaults add neither.
 */
type Defaulted<I, T extends KubeObject> = I extends KubeObject ? T : Draft<T>

/** Returns the function that fills in the defaults of one kind. */
const defaultsFor =
  <Input, K extends KindName>(kind: K) =>
  <I extends Input>(object: I) =>
    applyDefaults(KINDS[kind].schema, { apiVersion: API_VERSION, kind, ...object }) as Defaulted<I, KindTypes[K]>

export const withClusterPoolDefaults = defaultsFor<ClusterPoolInput, 'ClusterPool'>('ClusterPool')
export const withClusterInstanceDefaults = defaultsFor<ClusterInstanceInput, 'ClusterInstance'>('ClusterInstance')
export const withManagedClusterDefaults = defaultsFor<ManagedClusterInput, 'ManagedCluster'>('ManagedCluster')
export const withNodeOperationDefaults = defaultsFor<NodeOperationInput, 'NodeOperation'>('NodeOperation')

/** @internal Only tests build this kind without an API server. */
export const withClusterLeaseDefaults = defaultsFor<ClusterLeaseInput, 'ClusterLease'>('ClusterLease')
/** @internal Only tests build this kind without an API server. */
export const withBootstrapConfigDefaults = defaultsFor<BootstrapConfigInput, 'BootstrapConfig'>('BootstrapConfig')
/** @internal Only tests build this kind without an API server. */
export const withAccessPolicyDefaults = defaultsFor<AccessPolicyInput, 'AccessPolicy'>('AccessPolicy')
