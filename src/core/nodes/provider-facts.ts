/** What the node planners know from a provider: its machines, its groups and its abilities. */
import type { NodeType } from '../../api/v1alpha1/managed-cluster.ts'

/** What a machine has. A field that is absent is not known. Fits `MachineSettings` of the provider interface. */
export interface Settings {
  readonly offering?: string
  readonly rootDiskSizeGB?: number
  /** Without dedication groups, in any order. */
  readonly affinityGroups?: readonly string[]
  readonly image?: string
}

export type MachineState =
  | 'Creating'
  | 'Running'
  | 'Stopping'
  | 'Stopped'
  | 'Starting'
  | 'Terminating'
  /** The provider gave up on it. */
  | 'Error'

/** A machine as its provider shows it now. Fits `Machine` of the provider interface. */
export interface MachineFacts {
  readonly id: string
  readonly name: string
  readonly type: NodeType
  readonly group?: string
  readonly nodeName?: string
  readonly providerID?: string
  readonly zone?: string
  readonly state: MachineState
  /** Epoch milliseconds. */
  readonly createdAt?: number
  readonly settings: Settings
  /** Groups that dedicate hosts to an account: kept on every change, never compared. */
  readonly dedicationGroups?: readonly string[]
  readonly cpu?: number
  readonly memoryMiB?: number
  readonly kubernetesVersion?: string
  /** The provider answered that the cluster-wide upgrade step on this machine has finished. */
  readonly clusterStepDone?: boolean
  /** Why the machine requests a restart. */
  readonly restartRequired?: string
  /** Why the provider cannot tell whether it requests one. */
  readonly restartUnknown?: string
  /** What the provider is doing with it. */
  readonly activity?: string
  /** Only for requests that this process made in this operation: an older failure is worth another try. */
  readonly failure?: MachineFailure
  /** A request has not been answered yet. */
  readonly awaitingAnswer?: boolean
  /** A recent stop or reboot may still take effect, although the machine is reported as Running. */
  readonly mayGoDown?: boolean
  /** We have requested nothing for so long that a Ready Node cannot be left over from before a stop. */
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

/** Why the last request for a machine failed. */
export interface MachineFailure {
  readonly code: string
  readonly message: string
  readonly request?: MachineRequestKind
  /** What a failed `ApplySettings` asked for. */
  readonly settings?: Settings
  /** How often the same request was made in a row. */
  readonly attempts?: number
  /** The provider accepted the request and reported the failure later. */
  readonly afterAccepting?: boolean
}

/** A group that launches its own machines. Fits `ScalingGroup` of the provider interface. */
export interface ScalingGroupFacts {
  readonly name: string
  readonly size: number
  readonly minSize?: number
  readonly maxSize?: number
  /** What the next machine is launched with. */
  readonly settings: Settings
  /** Why it is below its size. */
  readonly failure?: MachineFailure
}

export interface Capabilities {
  /** Machines can be stopped and started. */
  readonly restart: boolean
  /** Machines can be restarted in place. */
  readonly reboot?: boolean
  readonly replace: boolean
  /** Machines come from groups that keep their own size. */
  readonly scalingGroups?: boolean
  /** Members can be removed from etcd, and new machines join it. */
  readonly etcdMembership?: boolean
  /** Machines can be upgraded in place. */
  readonly upgrade?: boolean
  readonly changes: ReadonlySet<keyof Settings>
  /** Why etcd and control nodes must be left alone. */
  readonly controlPlaneSkipped?: string
  /** How long a stop, a change and a start usually take, the boot included. Milliseconds; absent: not known. */
  readonly restartMs?: number
}

/** What a provider says is wrong with settings. Fits `SettingsProblem` of the provider interface. */
export interface ProviderProblem {
  readonly field: keyof Settings
  readonly message: string
  /** Only wrong for machines that exist, and fine for new ones. */
  readonly onlyForExisting: boolean
}

/** By name of the group whose settings they are. */
export type ProviderProblems = ReadonlyMap<string, readonly ProviderProblem[]>
