/**
 * Defines the interface of a provider, which runs the machines behind the nodes of a managed cluster. Controllers
 * depend on this interface, never on a specific provider.
 *
 * A call reports the state that is observed now. Stopping, starting and creating continue in the background, and the
 * caller repeats the call until the machine is in the desired state. Calls must therefore be idempotent. They must also
 * be resumable, so that another process, or a restarted one, can continue where the last call left off.
 * `test/contract/provider-contract.ts` tests these rules.
 */

import type { Node } from '../api/builtin/node.ts'
import type { TrimmedPod } from '../api/builtin/pod.ts'
import type { ResourceSlice } from '../api/builtin/resource-slice.ts'
import { CodedError } from '../base/error-code.ts'
import type { EtcdMemberFacts } from '../core/nodes/model.ts'
import type {
  Capabilities,
  ListedMachine,
  NewMachine as MachineRequest,
  Settings as MachineSettings,
  MachineState,
  ProviderObstacle,
  ScalingGroupFacts,
  ProviderProblem as SettingsProblem,
} from '../core/nodes/provider-facts.ts'
import type { Unreadable } from '../core/placement/model.ts'
import type { KubeClient } from '../kube/client/client.ts'

export { MACHINE_STATES } from '../core/nodes/provider-facts.ts'
export type { MachineRequest, MachineSettings, MachineState, ProviderObstacle, SettingsProblem }

export const MACHINE_TYPES = { control: 'control', worker: 'worker', etcd: 'etcd' } as const
export type MachineType = keyof typeof MACHINE_TYPES

/** Identifies a cluster to its provider. It holds only what the provider needs to find the machines. */
export interface ClusterTarget {
  /** The namespace of the ManagedCluster. */
  readonly namespace: string
  readonly name: string
  /** The UID of the ManagedCluster. Machines of a deleted cluster with the same name do not belong to this one. */
  readonly uid: string
  /** The unparsed `spec.provider`. Each provider parses its own part. */
  readonly config: { readonly type: string } & Readonly<Record<string, unknown>>
  /** The type of each node group, by its name. */
  readonly groupTypes?: Readonly<Record<string, MachineType>>
  /** The cluster's own API, for providers that work through it. It is unset while the API is unreachable. */
  readonly api?: ClusterApi
  /** The UID of the NodeOperation that is currently running on the cluster, if any. */
  readonly operationUid?: string | undefined
  /** True while the ManagedCluster is being deleted. The provider must then create nothing in the cluster. */
  readonly isDeleted?: boolean
}

export interface ClusterApi {
  readonly client: KubeClient
  /** Nodes and pods come from informer caches, so listing them sends no request. */
  readonly nodes: { list(): readonly Node[] }
  readonly pods: { list(): readonly ClusterPod[] }
  /** Returns the ResourceSlices, from a cache if the role may watch them, or why they could not be listed. */
  slices?(isNeeded: true): Promise<{ readonly objects?: readonly ResourceSlice[]; readonly problem?: Unreadable }>
  readonly clientAt?: ClientAt | undefined
}

/**
 * Returns a client with the cluster's credentials for one of its API servers. Returns undefined if the client would not
 * verify that server's certificate against the cluster's CA.
 */
export type ClientAt = (server: string) => (KubeClient & { close(): void }) | undefined

/** A pod from the cache, with unneeded fields removed. Only Kobe's own pods and control plane pods are sure to have their whole status. */
export type ClusterPod = TrimmedPod

export const SETTING_NAMES = ['offering', 'rootDiskSizeGB', 'affinityGroups', 'image'] as const

interface Failure {
  readonly code: ProviderErrorCode
  readonly message: string
}

export interface Machine extends ListedMachine {
  readonly dedicationGroups: readonly string[]
  /** Why the last request for this machine failed. The next request, or new settings, clear it. */
  readonly failure?: Failure
}

export interface ScalingGroup extends ScalingGroupFacts {
  readonly failure?: Failure
}

export interface LaunchLimits {
  /** For scaling groups only: if this call causes a launch, it must not use a machine created before this time, in epoch milliseconds. */
  readonly createdSince?: number
}

/** A change to a scaling group. Omitted fields keep their values. */
export interface GroupUpdate extends LaunchLimits {
  readonly size?: number
  readonly settings?: MachineSettings
}

/** A node group, with the settings that its machines are to have. */
export interface WantedGroup {
  readonly name: string
  readonly type: MachineType
  readonly settings: MachineSettings
}

export interface TerminateOptions extends LaunchLimits {
  /** For scaling groups only: if the group's size is above this number, the size is lowered by one and the machine is not replaced. */
  readonly shrinkTo?: number
}

export interface RebootOptions {
  /** Whether to restart even while a package manager or a shutdown inhibitor holds a lock on the node. */
  readonly ignoreLocks?: boolean
}

export interface EtcdMember extends EtcdMemberFacts {
  readonly message: string
}

export interface EtcdHealth {
  /** All members that the cluster lists, including those that do not respond. */
  readonly members: readonly EtcdMember[]
}

export interface ProviderCapabilities extends Capabilities {
  readonly upgrade: boolean
}

export interface Footprint {
  /** Describes what the provider has put into the cluster, for a person who has to remove it by hand. */
  readonly description: string
  remove(): Promise<void>
}

/** The hooks that a provider sets on machines so that nobody else takes them down. Unlike a Footprint, they are outside of the cluster. */
export interface Hooks extends Footprint {
  /**
   * Sets missing hooks, and removes them from machines that need not wait for Kobe. Returns a message about the
   * machines that are waiting, if any. Only the leader calls it, and only while the ManagedCluster has its finalizer.
   */
  keep(): Promise<string | undefined>
}

export interface Provider {
  readonly type: string
  capabilities(config: ClusterTarget['config']): ProviderCapabilities
  /** Lists all machines of the cluster in any order, including those being created or terminated. It should need only a few requests. */
  listMachines(cluster: ClusterTarget): Promise<readonly Machine[]>
  /** Requests a stop. Has no effect on a machine that is stopped or stopping. @throws NotFound */
  stop(cluster: ClusterTarget, machineId: string): Promise<Machine>
  /**
   * Requests a start. Has no effect on a machine that is running or starting. A lack of capacity is either thrown as InsufficientCapacity
   * or detected later, in which case the machine is Stopped with a `failure` of that code. @throws NotFound, InsufficientCapacity
   */
  start(cluster: ClusterTarget, machineId: string): Promise<Machine>
  /**
   * Restarts the machine in place if its boot ID is still `bootId`, so a repeated or late call never restarts it twice. The machine is
   * Starting from this call until its Node has another boot ID, and is never Stopped. If the restart did not happen and no longer can, the
   * machine is Running with a `failure`, and the next call retries. Implemented by providers with the capability `reboot`.
   * @throws NotFound, Refused
   */
  reboot?(cluster: ClusterTarget, machineId: string, bootId: string, options?: RebootOptions): Promise<Machine>
  /**
   * Applies the given settings to a stopped machine, skipping those it already has. Disks only grow, and dedication groups are kept.
   * @throws NotFound, Conflict (the machine is not stopped), Refused (the machine cannot have these settings)
   */
  applySettings(cluster: ClusterTarget, machineId: string, settings: MachineSettings): Promise<Machine>
  /**
   * Requests termination, and returns undefined once the machine is observed to be gone. If the machine is Terminating or gone, the call
   * changes nothing, not even the size of its group. The caller must delete the Node and remove the etcd member.
   */
  terminate(cluster: ClusterTarget, machineId: string, options?: TerminateOptions): Promise<Machine | undefined>
  /** Lists the cluster's scaling groups. Implemented by providers with the capability `scalingGroups`. */
  listGroups?(cluster: ClusterTarget): Promise<readonly ScalingGroup[]>
  /**
   * Sets the launch settings, then the absolute size. It never terminates a machine, because the cloud would pick one that is not drained.
   * Use `terminate` to shrink a group. Implemented by providers with the capability `scalingGroups`.
   * @throws Conflict (more machines than `size`), Refused (no such group, a size outside of its limits, invalid settings)
   */
  updateGroup?(cluster: ClusterTarget, group: string, update: GroupUpdate): Promise<void>
  /**
   * Removes the machine's etcd member, if it has one, even after the machine is gone. The removal is complete when `etcdHealth` no longer
   * lists the member. The caller must check quorum first. Implemented by providers with the capability `etcdMembership`.
   * `nodeName` helps to find a member that can no longer be traced to any machine.
   * @throws Conflict, Refused
   */
  removeEtcdMember?(cluster: ClusterTarget, machineId: string, nodeName?: string): Promise<void>
  /**
   * Creates one machine per request, unless a machine with that name exists. A lack of capacity is either thrown or detected later, in
   * which case the machine is in state Error with a `failure` and must be terminated before a retry. @throws InsufficientCapacity, Refused
   */
  createMachines(cluster: ClusterTarget, requests: readonly MachineRequest[]): Promise<readonly Machine[]>
  /**
   * Upgrades the kubelet and control plane of one machine in place. The upgrade is complete when `kubernetesVersion` shows the new version.
   * @throws NotFound, Refused
   */
  upgradeMachine(cluster: ClusterTarget, machineId: string, version: string): Promise<Machine>
  /** Runs the part of an upgrade that happens once per cluster, on the first control node. */
  clusterUpgradeStep(cluster: ClusterTarget, machineId: string, version: string): Promise<{ readonly done: boolean }>
  /** Checks each etcd member separately. @throws Transient if the health cannot be determined, which also counts as unhealthy */
  etcdHealth(cluster: ClusterTarget): Promise<EtcdHealth>
  /** Reports whether the API server on this control machine responds. Any failure to respond returns false. */
  serves(cluster: ClusterTarget, machineId: string): Promise<boolean>
  /**
   * Returns the settings that the whole cluster was created with, or undefined if there are none. They apply to every machine type that has
   * no settings of its own. Implemented by providers that have a notion of a cluster.
   */
  clusterSettings?(cluster: ClusterTarget): Promise<MachineSettings | undefined>
  /**
   * Returns what the provider keeps in the cluster between operations, if anything. Kobe tries to remove it when the
   * ManagedCluster is deleted.
   */
  footprint?(cluster: ClusterTarget): Footprint | undefined
  /** Returns the provider's hooks on machines, if any. A deleted ManagedCluster stays until they are removed, however long that takes. */
  hooks?(cluster: ClusterTarget): Hooks | undefined
  /** Returns what the cloud would refuse or undo if the machines of these groups were replaced or removed. It changes nothing. */
  obstacles?(cluster: ClusterTarget, groups: readonly WantedGroup[]): Promise<readonly ProviderObstacle[]>
  /** Returns the problems with these settings for machines of this type, or an empty list if they are valid. */
  validateSettings(
    cluster: ClusterTarget,
    type: MachineType,
    settings: MachineSettings,
  ): Promise<readonly SettingsProblem[]>
}

export type ProviderErrorCode =
  /** The machine does not exist. */
  | 'NotFound'
  /** There is currently no capacity for the machine in this location. */
  | 'InsufficientCapacity'
  /** The cloud is limiting the rate of requests. Wait for `retryAfterMs` before the next call. */
  | 'Throttled'
  /** The machine's current state does not allow the call, or someone else changed the machine. Read it again. */
  | 'Conflict'
  /** The call was rejected or has failed, and repeating it will not help until the cause is fixed. */
  | 'Refused'
  /** A timeout or another failure that may be temporary. Whether the call had an effect is unknown. */
  | 'Transient'

export class ProviderError extends CodedError<ProviderErrorCode> {
  override readonly name = 'ProviderError'
  /** The delay in milliseconds before a retry. It is set with Throttled if the provider reports one. */
  readonly retryAfterMs?: number

  constructor(code: ProviderErrorCode, message: string, options: { cause?: unknown; retryAfterMs?: number } = {}) {
    super(code, message, options.cause)
    if (options.retryAfterMs !== undefined) this.retryAfterMs = options.retryAfterMs
  }
}

export function isProviderError(error: unknown, ...codes: ProviderErrorCode[]): error is ProviderError {
  return error instanceof ProviderError && (codes.length === 0 || codes.includes(error.code))
}
