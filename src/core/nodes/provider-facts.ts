/**
 * Defines what a provider reports: its machines, its scaling groups and its capabilities. `providers/provider.ts`
 * builds on these types.
 */

import type { NodeSelector, NodeType } from '../../api/v1alpha1/node-group.ts'
import type { NodeReason } from '../../api/v1alpha1/node-reasons.ts'

/** The actual or desired settings of a machine. An absent field is unknown or not requested. */
export interface Settings {
  readonly offering?: string
  readonly rootDiskSizeGB?: number
  /** The machine's affinity groups, in any order. Groups that dedicate hosts to an account (`dedicationGroups`) are not included. */
  readonly affinityGroups?: readonly string[]
  readonly image?: string
}

export const MACHINE_STATES = {
  Creating: 'Creating',
  Running: 'Running',
  Stopping: 'Stopping',
  Stopped: 'Stopped',
  Starting: 'Starting',
  Terminating: 'Terminating',
  /** The provider has given up on the machine, which can only be terminated. */
  Error: 'Error',
} as const
export type MachineState = keyof typeof MACHINE_STATES

/** The progress of one node in a run of `kobe node maintain` or `kobe node retire`. */
export interface CommandFacts {
  /**
   * The node's stage. `Waiting` means that its command has succeeded, `Back` that the node has also shown that it is
   * up, and `Done` that it was returned to service or retired.
   */
  readonly stage: 'NotChosen' | 'Due' | 'Running' | 'Failed' | 'Waiting' | 'Back' | 'Done'
  /** Whether the node must stay cordoned, because a command has started on it and it has not come back since. */
  readonly keepsCordon?: boolean
  /**
   * Set on a node that may give up the trial pod outside of its own turn. It does so for a next node that has none, and
   * with `UntilProven` also after the last node.
   */
  readonly lendsPod?: 'ForNextNode' | 'UntilProven'
  /** The user has asked to run the command for this node again. */
  readonly isRetried?: boolean
  /** The node was finished with other arguments, and gets its second turn after the nodes that have had none. */
  readonly goesLast?: boolean
  /**
   * Set if the node has had its command in an earlier part of the run, so that it says nothing about the present command.
   * The value says whether a moved pod has proven that earlier change.
   */
  readonly earlier?: 'Proven' | 'Unproven'
  /** A digest of the command that the node has had, with its arguments. */
  readonly digest?: string
  /** The node was in progress when the run stopped. */
  readonly isResumed?: boolean
  /** The reason why the command must not run for this node, if there is one. */
  readonly leftOut?: { readonly reason: NodeReason; readonly message: string }
  /** Whether the user accepts that the node is out of service, by `--skip` or `--max-failed`. It may still get a turn at the end. */
  readonly isSetAside?: boolean
  /** Set if the node has failed and counts against `--max-failed`. It says whether a command had begun by then. */
  readonly failure?: 'BeforeCommand' | 'InCommand'
  /** Whether the node has rebooted outside its own turn, which suggests that a command reached the wrong machine. */
  readonly hasStrayReboot?: boolean
  /**
   * The period that the command took, in epoch milliseconds. It includes any wait for `--settle-time`, and does not
   * count against `nodeTimeout`. `to` is absent while the command runs, or while its Node is deleted.
   */
  readonly span?: { readonly from: number; readonly to?: number }
  /** The boot ID with which the node finished. The node is expected to stay Ready with it for the rest of the run. */
  readonly finalBootId?: string
  /**
   * Set on a node that takes over pods during a retirement, and whose ability to run them is being tested. Its pods
   * that were created since this time, in epoch milliseconds, count as moved.
   */
  readonly trialSince?: number
  /** The reason why a retired node does not count as replaced yet. */
  readonly awaitsReplacement?: string
}

export interface ListedMachine {
  /** The provider's ID for the machine. It stays the same across stop, change and start. */
  readonly id: string
  readonly name: string
  readonly type: NodeType
  /** The name of the machine's node group. It is absent if the provider does not know groups. */
  readonly group?: string
  /** The machine is in the cluster, but the provider was not told to manage it. It belongs to no node group. */
  readonly unmanaged?: boolean
  /** The name of the machine's Node. It is absent for machines without a Node, such as those of an external etcd. */
  readonly nodeName?: string
  /** The machine's ID in the form that its Node has in `spec.providerID`. */
  readonly providerID?: string
  readonly zone?: string
  readonly state: MachineState
  /**
   * The time at which the machine was created, in epoch milliseconds. A restart does not change it. If it is absent,
   * the Node's age is used.
   */
  readonly createdAt?: number
  /** The time at which the machine entered its scaling group, if that may be later than `createdAt`, as for a machine from a warm pool. */
  readonly launchedAt?: number
  /** A phrase that says what the machine waits for while it starts, stops or is upgraded. */
  readonly activity?: string
  /** The progress of the user's command for this machine. It is set only in command-line runs, such as `kobe node maintain`. */
  readonly command?: CommandFacts
  /** The machine's actual settings, not the requested ones. */
  readonly settings: Settings
  /** The affinity groups that dedicate hosts to an account. They are kept on every change, and never compared with the desired settings. */
  readonly dedicationGroups?: readonly string[]
  /**
   * Further data that a replacement of the machine needs, such as its networks. Kobe stores it with the replacement
   * without interpreting it.
   */
  readonly providerData?: Readonly<Record<string, string>>
  readonly cpu?: number
  readonly memoryMiB?: number
  readonly kubernetesVersion?: string
  /**
   * The reason why the machine requests a restart, such as "/var/run/reboot-required exists". It is absent if the
   * machine requests none.
   */
  readonly restartRequired?: string
  /**
   * The reason why the provider cannot tell yet whether the machine requests a restart. While it is set, the machine
   * may still need one.
   */
  readonly restartUnknown?: string
}

export interface NewMachine {
  /** The name of the new machine, which the caller chooses. Two requests with the same name create only one machine. */
  readonly name: string
  readonly type: NodeType
  readonly group: string
  readonly settings: Settings
  readonly zone?: string
  /** The Kubernetes version of the new machine. If it is absent, the provider chooses one, normally the version of the control plane. */
  readonly kubernetesVersion?: string
  /** The `providerData` of the machine that is being replaced, which may be gone by now. */
  readonly providerData?: Readonly<Record<string, string>>
}

/** A machine as its provider lists it, together with the state of the operator's own requests for it. */
export interface MachineFacts extends ListedMachine {
  /** The provider reported that the cluster-wide upgrade step on this machine has finished. */
  readonly clusterStepDone?: boolean
  /**
   * The failure of the last request for the machine. Only requests that this process made in this operation count, so
   * that an older failure gets another try.
   */
  readonly failure?: MachineFailure
  /** Whether the provider has yet to answer a request for this machine. */
  readonly awaitingAnswer?: boolean
  /** A recent stop or reboot may still take effect, although the machine is reported as Running. */
  readonly mayGoDown?: boolean
  /**
   * Whether Kobe's last request for the machine is long ago. If its Node is Ready, that status then cannot be left over
   * from before a stop.
   */
  readonly undisturbed?: boolean
}

export type MachineRequestKind =
  | 'CreateMachine'
  | 'UpdateGroup'
  | 'RemoveEtcdMember'
  | 'UpgradeCluster'
  | 'UpgradeMachine'
  | 'StopMachine'
  | 'RebootMachine'
  | 'ApplySettings'
  | 'StartMachine'
  | 'TerminateMachine'

/** The reason why the last request for a machine failed. */
export interface MachineFailure {
  readonly code: string
  readonly message: string
  readonly request?: MachineRequestKind
  /** The settings that a failed `ApplySettings` request asked for. */
  readonly settings?: Settings
  /** The number of times in a row that the same request was made. */
  readonly attempts?: number
  /** The provider accepted the request and reported the failure later. */
  readonly afterAccepting?: boolean
}

/**
 * A group of machines that the provider keeps at a size, such as an Auto Scaling group. It launches, names and places
 * its machines itself.
 */
export interface ScalingGroupFacts {
  /** The name of the node group, as in `ListedMachine.group`. */
  readonly name: string
  /** The desired number of machines, not counting those that are Terminating. */
  readonly size: number
  readonly minSize?: number
  readonly maxSize?: number
  /** The settings with which the group launches its next machine. */
  readonly settings: Settings
  /**
   * The number of extra machines that the group keeps above its size while it rolls out new settings by itself. A
   * rotation uses these machines as its surge, and therefore leaves the size alone.
   */
  readonly ownSurge?: number
  /**
   * Whether an autoscaler may set the group's size from an outdated reading. It adds at least one machine to that
   * reading, so if Kobe has added more than one, the group may shrink and terminate machines that nobody has drained.
   */
  readonly hasLaggingAutoscaler?: boolean
  /** The reason why the group is below its size. A failed launch leaves no machine behind, and the group keeps retrying. */
  readonly failure?: MachineFailure
}

/** The reason why a group with `hasLaggingAutoscaler` grows by one machine at a time. */
export const LAGGING_AUTOSCALER =
  'it is tagged for the cluster autoscaler, which could undo a larger step and so terminate undrained machines'

/** The kinds of run that the CLI drives itself. `Empty` is `kobe node retire` without a command. */
export type CommandLineWay = 'Maintain' | 'CarefulDrill' | 'PlainDrill' | 'Empty' | 'Retire' | 'RetireAndReplace'

export interface Capabilities {
  /** The kind of run, if the provider is the user's command and exists only inside the CLI's process. */
  readonly commandLine?: CommandLineWay
  /** The labels and zones of the pool that a retirement empties for good. Nodes that join with them must get no pods. */
  readonly oldPool?: Pick<NodeSelector, 'matchLabels' | 'zones'> | undefined
  /** For how many nodes at a time a retirement makes room, if the user has set that. */
  readonly roomWindow?: number | undefined
  /** How many failed workers the operation goes on without. It is absent where the user has no such choice. */
  readonly maxFailed?: number | undefined
  /** Whether machines can be stopped, changed and started, as the strategy Restart requires. */
  readonly restart: boolean
  /** Whether machines can be restarted in place with `reboot`. This may be true even if `restart` is false. */
  readonly reboot?: boolean
  /** Whether machines can be created and terminated, as the strategy Replace and scaling require. */
  readonly replace: boolean
  /**
   * Whether machines come from scaling groups (`listGroups`, `updateGroup`), in which case `createMachines` is refused.
   * Otherwise only `createMachines` adds a machine, and nothing replaces a terminated one. The field matters only if
   * `replace` is true.
   */
  readonly scalingGroups?: boolean
  /**
   * Whether `removeEtcdMember` works, and a new machine that hosts etcd joins by itself, first as a learner and then as
   * a voter. If not, machines that host etcd must not be replaced or scaled.
   */
  readonly etcdMembership?: boolean
  /** The reason why etcd and control nodes must be left alone, such as missing credentials for etcd. It is absent if they can be rolled. */
  readonly controlPlaneSkipped?: string
  /** Whether the provider lists only some of the cluster's machines. A working Node that it does not list then belongs to no node group. */
  readonly sharesCluster?: boolean
  /** The system that owns the cluster and its control plane, such as Cluster API. Kobe does not destroy such a cluster. */
  readonly ownedBy?: string
  /** The settings that `applySettings` can change on a stopped machine. */
  readonly changes: ReadonlySet<keyof Settings>
  /** Whether the provider implements `upgradeMachine` and `clusterUpgradeStep`. */
  readonly upgrade?: boolean
  /** The usual time to stop, change, start and boot a machine, in milliseconds. It is absent if the provider does not know. */
  readonly restartMs?: number
}

export interface ProviderProblem {
  /** The setting that the provider objects to. */
  readonly field: keyof Settings
  /** A readable message that says what is wrong and what would be valid. */
  readonly message: string
  /** True if the setting is invalid only for existing machines, such as a disk that would shrink or has a fixed size. */
  readonly onlyForExisting: boolean
  /** The machines that the problem concerns. If the list is set, only groups that have one of these machines are affected. */
  readonly machineIds?: readonly string[]
}

/** Something that the cloud would refuse or undo if machines of a group were replaced or removed. */
export interface ProviderObstacle {
  readonly group: string
  /** A message that says what is wrong. */
  readonly message: string
  /** The setting or permission to change. */
  readonly fix: string
  /** Whether the obstacle refuses the operation. If it is false, the obstacle is only shown as a warning. */
  readonly blocks: boolean
  /**
   * Limits the obstacle to operations that launch a replacement (`Launching`), or whose terminations lower the size of
   * a scaling group (`Shrinking`). If it is absent, the obstacle always applies.
   */
  readonly when?: 'Launching' | 'Shrinking'
  /** The machines that the obstacle concerns. If the list is absent, it concerns all machines of the group. */
  readonly machineIds?: readonly string[]
}

/** The provider's objections to settings, by the name of the node group that has those settings. */
export type ProviderProblems = ReadonlyMap<string, readonly ProviderProblem[]>

/**
 * The obstacles that a provider reports: what its cloud would refuse or undo if machines were replaced. Both fields are
 * absent if the provider was not asked, as while a batch runs, or has no check for obstacles.
 */
export interface ObstacleFacts {
  readonly obstacles?: readonly ProviderObstacle[]
  /** The reason why `obstacles` could not be read. */
  readonly obstaclesError?: string
}
