/** Stable, public reason codes of node operations; see also `reasons.ts`. */
export const NodeReason = {
  // Taking and giving back the cluster
  /** The operation acquired the cluster. */
  Entered: 'Entered',
  /** Another operation holds the cluster. */
  ClusterBusy: 'ClusterBusy',
  /** The ManagedCluster that the operation names does not exist. */
  ClusterMissing: 'ClusterMissing',
  /** The cluster's state does not allow the operation. */
  StateRefused: 'StateRefused',
  /** The settings break a rule: a disk would shrink or cannot be resized, or a group dedicates hosts. */
  SettingsRefused: 'SettingsRefused',
  /** The provider or this operator does not support the request. */
  Unsupported: 'Unsupported',
  /** The selector names a node or zone that does not exist, or matches no node. */
  SelectorRefused: 'SelectorRefused',
  /** Another ManagedCluster refers to the same Kubernetes cluster. */
  RegisteredTwice: 'RegisteredTwice',
  /** The settings in the spec changed after the rollout started; it continues with the earlier ones. */
  SettingsChanged: 'SettingsChanged',
  /** The operation holds the cluster while its requester stores the settings. */
  StoringSettings: 'StoringSettings',
  /** Everything the run held is released. */
  Released: 'Released',
  /** The operation that held the cluster is gone. */
  OperationGone: 'OperationGone',
  /** The state has no operation and is left alone, because an older operator may be running one. */
  LeftAlone: 'LeftAlone',

  // What is done next
  /** A batch was claimed. */
  BatchClaimed: 'BatchClaimed',
  /** A node is updated and back in service. */
  NodeDone: 'NodeDone',
  /** A node of the batch was deleted with its machine; the rollout continues without it. */
  NodeGone: 'NodeGone',
  /** Every node of the batch is done. */
  BatchDone: 'BatchDone',
  /** Nothing is left to do. */
  UpToDate: 'UpToDate',
  /** A node left over from an earlier operation is back in service. */
  LeftoverReleased: 'LeftoverReleased',

  // One node
  /** The node is being marked for this operation. */
  Marking: 'Marking',
  /** The node is being cordoned. */
  Cordoning: 'Cordoning',
  /** Expected drain obstacles, reported before any node is touched. */
  DrainPreview: 'DrainPreview',
  /** The node is being drained. */
  Draining: 'Draining',
  /** The machine is stopping. */
  Stopping: 'Stopping',
  /** The new settings are being applied to the machine. */
  Changing: 'Changing',
  /** The machine is starting. */
  Starting: 'Starting',
  /** The machine is being restarted in place. */
  Restarting: 'Restarting',
  /** Evicted pods were recreated on the cordoned node; they stay there, like DaemonSet pods. */
  PodsReturned: 'PodsReturned',
  /** The machine is being terminated. */
  Terminating: 'Terminating',
  /** Waiting for the node to be Ready with a new boot ID. */
  Verifying: 'Verifying',
  /** The node is being uncordoned. */
  Uncordoning: 'Uncordoning',
  /** The previous settings are being restored. */
  Restoring: 'Restoring',
  /** Someone else cordoned the node, so it stays cordoned. */
  ForeignCordon: 'ForeignCordon',

  // Why nothing new starts
  /** A freeze object exists, or `policy.freeze` is set. */
  Frozen: 'Frozen',
  /** Another part of the cluster is unhealthy. */
  PreflightFailed: 'PreflightFailed',
  /** The limit of unavailable nodes is reached. */
  BudgetSpent: 'BudgetSpent',
  /** The remaining etcd members might not have quorum. */
  QuorumAtRisk: 'QuorumAtRisk',
  /** A health check does not pass, or has no data. */
  HealthCheckFailing: 'HealthCheckFailing',
  /** Waiting for `bakeTime` after the last batch. */
  Baking: 'Baking',
  /** The nodes or the machines could not be read. */
  NoData: 'NoData',

  // What is left out
  /** The type has too few nodes to lose one. */
  CannotLoseNode: 'CannotLoseNode',
  /** It is the only worker, and `allowLastWorker` is not set. */
  LastWorker: 'LastWorker',
  /** The node has opted out of disruption. */
  DoNotDisrupt: 'DoNotDisrupt',
  /** The drain timed out, and `onTimeout` is `Skip`. */
  DrainSkipped: 'DrainSkipped',
  /** The provider cannot tell whether the node needs a restart. */
  RestartUnknown: 'RestartUnknown',

  // Failures
  /** The node could not be drained. */
  DrainFailed: 'DrainFailed',
  /** The batch took longer than `nodeTimeout`. */
  NodeTimeout: 'NodeTimeout',
  /** There was no capacity for the new settings; the node runs with its previous ones. */
  Restored: 'Restored',
  /** The machine did not start, even with its previous settings. */
  StartFailed: 'StartFailed',
  /** The provider refused a request, or reported that a restart failed. */
  ProviderRefused: 'ProviderRefused',
  /** The node restarted but is still outdated. */
  SettingsNotTaken: 'SettingsNotTaken',
  /** Another node in the batch failed, so this one was returned to service. */
  BatchFailed: 'BatchFailed',
  /** Machines that match no group remain and are not terminated. */
  MachinesLeft: 'MachinesLeft',
  /** Too many nodes were skipped to remember them all. */
  TooManySkipped: 'TooManySkipped',

  // Ends
  /** Every node is done or is listed as skipped. */
  Succeeded: 'Succeeded',
  /** Somebody cancelled the run, or deleted its NodeOperation. */
  Cancelled: 'Cancelled',

  // The cluster
  /** Every machine runs and every node is Ready. */
  Healthy: 'Healthy',
  /** A machine is not running, a node is not Ready, or etcd is unhealthy. */
  Unhealthy: 'Unhealthy',
  /** An operation is in progress. */
  Operating: 'Operating',
  /** Stopped on purpose. */
  Stopped: 'Stopped',
} as const
export type NodeReason = (typeof NodeReason)[keyof typeof NodeReason]
