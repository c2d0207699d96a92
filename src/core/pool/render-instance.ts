/**
 * Renders the ClusterInstance for a new pool member. It has Kobe's finalizer from the start, because the finalizer must
 * exist before anything is provisioned.
 */

import { type Draft, ownerReference } from '../../api/resource.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { withClusterInstanceDefaults } from '../../api/v1alpha1/defaults.ts'
import { Finalizer, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'

export function renderInstance(pool: ClusterPool, name: string): Draft<ClusterInstance> {
  const { name: poolName, uid, namespace } = pool.metadata
  return withClusterInstanceDefaults({
    metadata: omitUndefined({
      name,
      namespace,
      labels: { [Label.managedBy]: OPERATOR_NAME, [Label.pool]: poolName },
      finalizers: [Finalizer.instanceCleanup],
      ownerReferences: [
        { ...ownerReference(CLUSTER_POOLS, pool.metadata), controller: true, blockOwnerDeletion: true },
      ],
    }),
    spec: { poolRef: { name: poolName, uid } },
  })
}
