/**
 * Reads and changes `status.operation`, the lock by which one operation owns a ManagedCluster. Each change is one
 * status write, with the resourceVersion as a precondition.
 */
import type { ManagedCluster, ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import type { NodeAction } from './action.ts'

/** Returns the cluster's state, which is Created if it has no status yet. */
export const stateOf = ({ status }: ManagedCluster): ClusterState => status?.state ?? ClusterState.Created

export const lockOf = ({ status }: ManagedCluster): OperationLock | undefined => status?.operation

export const setCluster = (cluster: ManagedCluster, status: ManagedClusterStatus): NodeAction => ({
  kind: 'SetCluster',
  resourceVersion: cluster.metadata.resourceVersion ?? '',
  status,
})

export const setLock = (cluster: ManagedCluster, operation: OperationLock): NodeAction =>
  setCluster(cluster, { ...cluster.status, operation })
