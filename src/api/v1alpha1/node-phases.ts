/** The states of a ManagedCluster and the phases of a NodeOperation. */

/**
 * The values of a ManagedCluster's `status.state`. The state is changed only by compare-and-set, so that only one
 * operation at a time can take the cluster.
 */
export const ClusterState = {
  /** The cluster is registered, but Kobe has not observed it yet. */
  Created: 'Created',
  Running: 'Running',
  /** The cluster needs attention, because an operation has failed or the cluster is not healthy. */
  Alert: 'Alert',
  Updating: 'Updating',
  Upgrading: 'Upgrading',
  Scaling: 'Scaling',
  Starting: 'Starting',
  Stopping: 'Stopping',
  Stopped: 'Stopped',
  /** The cluster is healthy again after `Alert`, and needs to pass one more check. */
  Recovering: 'Recovering',
  /** The cluster is broken. Kobe accepts this state, but its operations do not put a cluster into it. */
  Error: 'Error',
  Destroying: 'Destroying',
} as const
export type ClusterState = (typeof ClusterState)[keyof typeof ClusterState]

export const CLUSTER_STATES = [
  'Created',
  'Running',
  'Alert',
  'Updating',
  'Upgrading',
  'Scaling',
  'Starting',
  'Stopping',
  'Stopped',
  'Recovering',
  'Error',
  'Destroying',
] as const

export const OPERATION_TYPES = ['Rollout', 'Upgrade', 'Scale', 'Start', 'Stop', 'Destroy'] as const
export type OperationType = (typeof OPERATION_TYPES)[number]

export const OperationPhase = {
  Pending: 'Pending',
  Running: 'Running',
  /** The operation keeps its lock on the cluster, but starts no new work. */
  Frozen: 'Frozen',
  Succeeded: 'Succeeded',
  Failed: 'Failed',
  Cancelled: 'Cancelled',
  /** Another operation took over. */
  Superseded: 'Superseded',
} as const
export type OperationPhase = (typeof OperationPhase)[keyof typeof OperationPhase]

export const OPERATION_PHASES = [
  'Pending',
  'Running',
  'Frozen',
  'Succeeded',
  'Failed',
  'Cancelled',
  'Superseded',
] as const

/** The phases in which an operation can end. */
export const OPERATION_OUTCOMES = ['Succeeded', 'Failed', 'Cancelled', 'Superseded'] as const
export type OperationOutcome = (typeof OPERATION_OUTCOMES)[number]

export const ROTATIONS = ['Freeze', 'Rotate'] as const
