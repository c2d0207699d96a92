import type { ConfigMap } from '../../api/builtin/core.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { Informer } from '../../kube/cache/informer.ts'

/** Index of operations by the name of their cluster. */
export const BY_CLUSTER = 'cluster'

export interface NodeCaches {
  readonly clusters: Informer<ManagedCluster>
  /** Indexed: `BY_CLUSTER`. */
  readonly operations: Informer<NodeOperation>
  /** Rotate and freeze triggers. */
  readonly triggers: Informer<ConfigMap>
}
