/**
 * Reads and changes `status.operation`, the lock by which one operation owns a ManagedCluster. Each change is one
 * status write, with the resourceVersion as a precondition.
 */
import type { ManagedCluster, ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import type { ManagedClusterObserved } from '../model.ts'
import type { NodeAction } from './action.ts'
import { hasEnded } from './operation.ts'

/** Returns the cluster's state, which is Created if it has no status yet. */
export const stateOf = ({ status }: ManagedCluster): ClusterState => status?.state ?? ClusterState.Created

export const lockOf = ({ status }: ManagedCluster): OperationLock | undefined => status?.operation

/** Returns the name of the operation that has locked the cluster, or else of one that has not ended. */
export const runningOperation = ({ cluster, operations }: ManagedClusterObserved): string | undefined =>
  lockOf(cluster)?.name ?? operations.find((operation) => !hasEnded(operation))?.metadata.name

export const setCluster = (cluster: ManagedCluster, status: ManagedClusterStatus): NodeAction => ({
  kind: 'SetCluster',
  resourceVersion: cluster.metadata.resourceVersion ?? '',
  status,
})

export const setLock = (cluster: ManagedCluster, operation: OperationLock): NodeAction =>
  setCluster(cluster, { ...cluster.status, operation })
