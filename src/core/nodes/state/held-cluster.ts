/** Reads and changes an operation's claim on its cluster. Each change is one status write, fenced by resourceVersion. */
import type { ManagedCluster, ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import type { NodeAction } from './action.ts'

/** A cluster without a status is Created. */
export const stateOf = ({ status }: ManagedCluster): ClusterState => status?.state ?? ClusterState.Created

export const lockOf = ({ status }: ManagedCluster): OperationLock | undefined => status?.operation

export const setCluster = (cluster: ManagedCluster, status: ManagedClusterStatus): NodeAction => ({
  kind: 'SetCluster',
  resourceVersion: cluster.metadata.resourceVersion ?? '',
  status,
})

export const setLock = (cluster: ManagedCluster, operation: OperationLock): NodeAction =>
  setCluster(cluster, { ...cluster.status, operation })
