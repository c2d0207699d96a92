/** Defines the reason codes of node operations, which are stable and public. The codes of pools and leases are in `reasons.ts`. */
export const NodeReason = {
  // Locking and releasing the cluster
  /** The operation has locked the cluster for its own use. */
  Entered: 'Entered',
  /** Another operation is already running on the cluster. */
  ClusterBusy: 'ClusterBusy',
  /** An unfinished run of `kobe node maintain` has locked the cluster or the node. */
  MaintenanceUnfinished: 'MaintenanceUnfinished',
  /** The ManagedCluster that the operation names does not exist. */
  ClusterMissing: 'ClusterMissing',
  /** The operation cannot start from the cluster's current state. */
  StateRefused: 'StateRefused',
  /** The requested settings are not allowed, for example because a disk would shrink or cannot be resized. */
  SettingsRefused: 'SettingsRefused',
  /** The provider or this operator does not support the request. */
  Unsupported: 'Unsupported',
  /** The request selects nodes or health checks that Kobe cannot use, such as a node that does not exist. */
  SelectorRefused: 'SelectorRefused',
  /** Another ManagedCluster refers to the same Kubernetes cluster. */
  RegisteredTwice: 'RegisteredTwice',
  /** The settings in the spec changed after the rollout started. The rollout continues with the earlier settings. */
  SettingsChanged: 'SettingsChanged',
  /** Some nodes keep a root disk that is larger than their group's setting, because a disk cannot shrink. */
  DiskStaysLarger: 'DiskStaysLarger',
  /** The operation has locked the cluster, and waits for its requester to store the new settings in the ManagedCluster. */
  StoringSettings: 'StoringSettings',
  /** The operation ignores a safety rule, because its `spec.overrides` asks for that. */
  Overridden: 'Overridden',
  /** The operation has released its nodes and its lock on the cluster. */
  Released: 'Released',
  /** The NodeOperation that had locked the cluster no longer exists. */
  OperationGone: 'OperationGone',
  /** The cluster's state shows work in progress, but no operation holds its lock. Kobe leaves the state unchanged, because an older version of the operator may be doing that work. */
  LeftAlone: 'LeftAlone',

  // Notifications
  /** A notification could not be delivered and will be retried. */
  NotificationFailed: 'NotificationFailed',
  /** A notification will not be delivered, because it was rejected, has expired or was displaced by newer ones. */
  NotificationDropped: 'NotificationDropped',

  // Progress through the batches
  /** The operation has chosen the next batch of nodes to change. */
  BatchClaimed: 'BatchClaimed',
  /** A node is verified and back in service. */
  NodeDone: 'NodeDone',
  /** A node of the batch was deleted with its machine; the rollout continues without it. */
  NodeGone: 'NodeGone',
  /** Every node of the batch is done. */
  BatchDone: 'BatchDone',
  /** No node is left for the operation to change. */
  UpToDate: 'UpToDate',
  /** A node left cordoned by an earlier operation is back in service. */
  LeftoverReleased: 'LeftoverReleased',

  // Steps on one node
  /** A hook is running, or an image is being pulled for a later Job. */
  RunningHook: 'RunningHook',
  /** Outdated nodes are being labelled and tainted, or those labels and taints are being removed. */
  Labelling: 'Labelling',
  /** The operation waits for a replacement node to be created and become Ready. */
  Provisioning: 'Provisioning',
  /** The machine's member is being removed from etcd. */
  LeavingEtcd: 'LeavingEtcd',
  /** The node is being annotated with its boot ID and the operation. */
  Marking: 'Marking',
  /** The node is being cordoned. */
  Cordoning: 'Cordoning',
  /** Before changing any node, Kobe predicts that a drain will run into a problem. */
  DrainPreview: 'DrainPreview',
  /** The node's pods are being evicted. */
  Draining: 'Draining',
  /** The machine is being stopped. */
  Stopping: 'Stopping',
  /** The desired settings are being applied to the machine. */
  Changing: 'Changing',
  /** The machine is being started. */
  Starting: 'Starting',
  /** The machine is being restarted in place. */
  Restarting: 'Restarting',
  /** Evicted pods came back to the node despite its cordon, and will go down with the node. */
  PodsReturned: 'PodsReturned',
  /** The machine is being terminated. */
  Terminating: 'Terminating',
  /** The operation waits for the node to be Ready with a new boot ID. */
  Verifying: 'Verifying',
  /** The node is being returned to service. */
  Uncordoning: 'Uncordoning',
  /** A machine has failed with its new settings, such as a new size, so Kobe gives it the previous ones back. The message has the cause. */
  Restoring: 'Restoring',
  /** Someone else cordoned the node, so it stays cordoned, or has announced work on it with a condition. */
  ForeignCordon: 'ForeignCordon',
  /** Someone uncordoned the node before its change was finished, so Kobe cordons it again. */
  CordonLost: 'CordonLost',

  // Why nothing new starts
  /** No further node is taken down, because a ConfigMap freezes the cluster or `policy.freeze` is set. */
  Frozen: 'Frozen',
  /** Somebody lifted the freeze that Kobe set after a failure, so the replacement of nodes continues. */
  Resumed: 'Resumed',
  /** The remaining nodes run long jobs, such as Jobs without a retry or pods labelled `wait-completed`, and Kobe waits for those to finish. */
  WaitingForJobs: 'WaitingForJobs',
  /** A check before a node goes down has failed, for example because a node or machine outside the batch is unhealthy. */
  PreflightFailed: 'PreflightFailed',
  /** The node group already has as many unavailable nodes as its `maxUnavailable` allows. */
  BudgetSpent: 'BudgetSpent',
  /** The node is not taken down, because etcd might lose its quorum without it. */
  QuorumAtRisk: 'QuorumAtRisk',
  /** A health check does not pass, or has no data. */
  HealthCheckFailing: 'HealthCheckFailing',
  /** A health check with the role `Service` has no result yet, or has not passed often enough in a row. */
  HealthCheckPending: 'HealthCheckPending',
  /** A health check with the role `Recovery` has not passed yet. The next batch waits for up to the check's `recoveryTimeout`. */
  RecoveryCheckFailing: 'RecoveryCheckFailing',
  /** `kobe node maintain` does not start the next node, because its `--next-if` check has not passed for a finished node. */
  NodeCheckFailing: 'NodeCheckFailing',
  /** A changed node has a new taint or condition that keeps pods away. */
  NodeTakesNoPods: 'NodeTakesNoPods',
  /** A changed node offers less of an extended resource, of huge pages or of a driver's devices than it did before. */
  NodeLacksResources: 'NodeLacksResources',
  /** A Ready node that the operation relies on has stopped renewing its Lease, so it may be down. */
  NodeSilent: 'NodeSilent',
  /** The cluster refuses a write to a Node, for example through an admission policy. */
  NodeWriteRefused: 'NodeWriteRefused',
  /** A pod that would be evicted fits on no node. */
  NoRoom: 'NoRoom',
  /** Kobe has asked an autoscaler for room with placeholders, and some of them have no node yet or were refused. */
  RoomPending: 'RoomPending',
  /** A worker that somebody else has just added is not Ready yet. The operation does not wait for it. */
  NodeJoining: 'NodeJoining',
  /** A moved pod has landed on a new node of the pool that `kobe node retire` is emptying. */
  OldPoolGrows: 'OldPoolGrows',
  /** The replacements of evicted pods have not been scheduled yet. */
  PodsPending: 'PodsPending',
  /** The replacements of evicted pods crash, or cannot start, on their new nodes. */
  PodsFailing: 'PodsFailing',
  /** A workload has fewer Ready pods than before the operation evicted some, or its new pod is not Ready yet. */
  PodsNotReady: 'PodsNotReady',
  /** A node runs a pod that must not be evicted yet. For example, the pod's database would lose its majority, or a quota would refuse its replacement. */
  PodMustStay: 'PodMustStay',
  /** A PodDisruptionBudget that allowed an eviction earlier in the operation allows none now. Kobe waits until it does again. */
  BudgetClosed: 'BudgetClosed',
  /** A DaemonSet's pod that was Ready before its node was restarted or upgraded is not Ready again. */
  DaemonSetsNotReady: 'DaemonSetsNotReady',
  /** An earlier operation left a workload or DaemonSet with too few Ready pods, which blocks further operations. */
  DamageRemains: 'DamageRemains',
  /** A workload will be, or was, without a Ready pod, or a running Job loses its pod. */
  Interruption: 'Interruption',
  /** Kobe restarts a Deployment instead of evicting its pod, so that the new pod is Ready before the old one stops. Kobe also uses this reason to say why it cannot do so. */
  StartFirst: 'StartFirst',
  /** So many nodes of a group are down that the network may be at fault, so automatic mode stops. */
  TooManyDead: 'TooManyDead',
  /** The cluster's objects do not fit in the operator's memory. No operation starts, and a running one returns its nodes to service and fails. */
  TooLarge: 'TooLarge',
  /** The operation waits for `pace.bakeTime` between batches, or tests an updated node with one pod for `pace.soakTime`. */
  Baking: 'Baking',
  /** Data that Kobe needs is not available, for example because the nodes or the machines could not be read. */
  NoData: 'NoData',

  // Nodes and checks that are skipped
  /** The cluster has too few nodes of this node's type to take one down. */
  CannotLoseNode: 'CannotLoseNode',
  /** The node's machine holds the only copy of a volume, whose data would be lost if the machine were removed or its pod were moved. */
  LocalData: 'LocalData',
  /** The node's machine has the new settings, but the node has not booted since. */
  NotRestarted: 'NotRestarted',
  /** The node is the only schedulable worker, and `allowLastWorker` is not set. */
  LastWorker: 'LastWorker',
  /** The node, or a pod on it, is annotated `do-not-disrupt`. */
  DoNotDisrupt: 'DoNotDisrupt',
  /** The operation has succeeded, but has left out nodes that no selector and no annotation of their own excludes. */
  NodesLeftOut: 'NodesLeftOut',
  /** The drain did not finish, and `onTimeout` is `Skip`. */
  DrainSkipped: 'DrainSkipped',
  /** The provider cannot tell whether the node needs a restart. */
  RestartUnknown: 'RestartUnknown',
  /** Kobe could not check whether a package installation or a shutdown inhibitor is active on the node, and restarts it anyway. */
  LocksUnknown: 'LocksUnknown',

  // Failures
  /** A hook failed, took too long or could not start. */
  HookFailed: 'HookFailed',
  /** The image of an upgrade or a hook could not be pulled, or its pod is not admitted. The node was not cordoned. */
  PullFailed: 'PullFailed',
  /** The node's pods could not be evicted. */
  DrainFailed: 'DrainFailed',
  /** A node took longer than `nodeTimeout`. */
  NodeTimeout: 'NodeTimeout',
  /** The provider could not apply the new settings, or could not start the machine with them. The machine runs with its previous settings. */
  Restored: 'Restored',
  /** The machine could not be started, even with its previous settings. */
  StartFailed: 'StartFailed',
  /** The provider refused a request, or reported that a restart failed. */
  ProviderRefused: 'ProviderRefused',
  /** The command that `kobe node maintain` ran for a node failed or was stopped. The node stays cordoned. */
  CommandFailed: 'CommandFailed',
  /** The user has left the node out of a run with `--skip`. */
  SkippedByName: 'SkippedByName',
  /** A worker has failed, is down or is blocked, and `--max-failed` lets `kobe node maintain` go on without it. */
  SetAside: 'SetAside',
  /** A run leaves the node out, because Kobe runs on it, or reaches the API server only through it. */
  NeededByRun: 'NeededByRun',
  /** A run leaves the node out, because an autoscaler is removing it, and no other node has had the command yet. */
  BeingRemoved: 'BeingRemoved',
  /** A node rebooted after `kobe node maintain` had finished with it. */
  LateReboot: 'LateReboot',
  /** A node became NotReady after `kobe node maintain` had finished with it, and has not reported a new boot ID. As a warning: the evicted pods of a NotReady node may still run. */
  NodeUnreachable: 'NodeUnreachable',
  /** A node rebooted during `kobe node maintain` while the command was not working on it. */
  StrayReboot: 'StrayReboot',
  /** A change has probably broken a node. The node stays cordoned, unless some pod can run only there. */
  NodeSuspect: 'NodeSuspect',
  /** Under `kobe node retire --replace`, a retired node has no working replacement yet, so the next node is not drained. */
  NoReplacement: 'NoReplacement',
  /** A node that `kobe node retire` has drained has pods again, or an unreachable node has pods that may still run. */
  NodeNotEmpty: 'NodeNotEmpty',
  /** The provider has no capacity for a replacement. */
  InsufficientCapacity: 'InsufficientCapacity',
  /** The node restarted or was replaced, but is still outdated. */
  SettingsNotTaken: 'SettingsNotTaken',
  /** A replacement joined another node group than its predecessor's. */
  WrongGroup: 'WrongGroup',
  /** The node was not taken down, because another node of its batch failed. */
  BatchFailed: 'BatchFailed',
  /** A Destroy cannot finish, because machines that match no node group remain, and Kobe does not terminate those. */
  MachinesLeft: 'MachinesLeft',
  /** The operation failed, because it skipped more than the 250 nodes that its status can record. */
  TooManySkipped: 'TooManySkipped',

  // Scale and Upgrade
  /** The size, group or node names of a Scale cannot be applied. */
  ScaleRefused: 'ScaleRefused',
  /** Workers are being added. */
  ScalingUp: 'ScalingUp',
  /** The target version is not a full version or is older than the version of a node, or a node's version cannot be read. */
  VersionRefused: 'VersionRefused',
  /** The upgrade would break the Kubernetes version skew policy. */
  VersionSkew: 'VersionSkew',
  /** An upgrade to another version has to be finished first. */
  UpgradeUnfinished: 'UpgradeUnfinished',
  /** The cluster uses API versions that the target Kubernetes version no longer serves. */
  RemovedApis: 'RemovedApis',
  /** The control plane is too small to stay available during an upgrade. */
  ApiDowntime: 'ApiDowntime',
  /** The provider is upgrading the node. */
  Upgrading: 'Upgrading',

  // How an operation ends
  /** Every selected node is done, or was skipped and is named in the result. */
  Succeeded: 'Succeeded',
  /** The operation was cancelled, or its NodeOperation was deleted. */
  Cancelled: 'Cancelled',
  /** The operation succeeded, but a node on which an earlier one failed is still not repaired. */
  EarlierFailureRemains: 'EarlierFailureRemains',
  /** Another operation took over. */
  Superseded: 'Superseded',

  // Triggers and automatic mode
  /** A trigger ConfigMap requested the replacement of nodes, and Kobe started the operation. */
  TriggerAccepted: 'TriggerAccepted',
  /** A ConfigMap requests a node replacement, but Kobe cannot start yet, for example because the cluster is busy. */
  TriggerWaiting: 'TriggerWaiting',
  /** A trigger ConfigMap is ignored, because it names another cluster or none, or its label is neither `rotate` nor `freeze`. */
  TriggerIgnored: 'TriggerIgnored',
  /** The data of a trigger ConfigMap is invalid, or the nodes cannot be replaced as it asks. */
  TriggerRefused: 'TriggerRefused',
  /** Some nodes differ from their desired settings, image or version. */
  Drifted: 'Drifted',
  /** No maintenance window is open, or the open one closes within `nodeTimeout`, so no automatic batch starts. */
  WindowClosed: 'WindowClosed',
  /** No automatic operation can start, because no maintenance window lasts as long as a batch may take (`nodeTimeout`). */
  WindowTooShort: 'WindowTooShort',
  /** The policy has an unknown time zone or an unusable duration, so nothing starts automatically. */
  PolicyInvalid: 'PolicyInvalid',
  /** Automatic work waits until the clusters with a lower `policy.wave` have been up to date and healthy for `policy.bakeTime`. */
  WaveWaiting: 'WaveWaiting',
  /** Automatic work waits, because a cluster with a lower `policy.wave` is frozen. */
  WaveFrozen: 'WaveFrozen',
  /** The last restart of this cluster failed, which blocks clusters with a higher `policy.wave`. In a round, a run has failed or the command is rejected. */
  LastRestartFailed: 'LastRestartFailed',
  /** Automatic work waits, because `policy.maxUnavailableClusters` clusters with the same fleet label are being updated or unhealthy. */
  FleetLimit: 'FleetLimit',
  /** The last operation left nodes outdated, and automatic mode waits before it tries again. */
  RetryBackoff: 'RetryBackoff',

  // The state of the cluster
  /** Every machine runs and every node is Ready. */
  Healthy: 'Healthy',
  /** The cluster is not healthy, for example because a machine is not running, a node is not Ready, or etcd is unhealthy. */
  Unhealthy: 'Unhealthy',
  /** An operation is in progress. */
  Operating: 'Operating',
  /** The ManagedCluster is being deleted, and Kobe first removes what it has set on the nodes. */
  Unregistering: 'Unregistering',
  /** The cluster was stopped on purpose. */
  Stopped: 'Stopped',
} as const
export type NodeReason = (typeof NodeReason)[keyof typeof NodeReason]
