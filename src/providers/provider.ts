/**
 * A provider runs the machines under the nodes of a standing cluster. Controllers know only this file.
 *
 * Every call answers what is *observed now* and returns quickly: stopping, starting and creating go on in the background and
 * the call is repeated until the machine is in the wanted state. All calls are idempotent, and resumable: nothing is
 * remembered between two calls, so a call of another process, or after a restart, continues where the last one was.
 * `test/contract/provider-contract.ts` is the suite that every provider passes, the fake too.
 */

import type { CoreCondition } from '../api/builtin/common.ts'
import type { Node } from '../api/builtin/node.ts'
import type { ContainerStatus } from '../api/builtin/pod.ts'
import type { KubeObject } from '../api/resource.ts'
import type { EtcdMemberFacts } from '../core/nodes/model.ts'
import type {
  Capabilities,
  ListedMachine,
  NewMachine as MachineRequest,
  Settings as MachineSettings,
  MachineState,
  ScalingGroupFacts,
  ProviderProblem as SettingsProblem,
} from '../core/nodes/provider-facts.ts'
import type { KubeClient } from '../kube/client/client.ts'

export { MACHINE_STATES } from '../core/nodes/provider-facts.ts'
export type { MachineRequest, MachineSettings, MachineState, SettingsProblem }

export const MACHINE_TYPES = { control: 'control', worker: 'worker', etcd: 'etcd' } as const
export type MachineType = keyof typeof MACHINE_TYPES

/** Whose machines; never more than the provider needs to find them. */
export interface ClusterTarget {
  /** Of the ManagedCluster. */
  readonly namespace: string
  readonly name: string
  /** UID of the ManagedCluster: machines of a namesake that was deleted are not its machines. */
  readonly uid: string
  /** `spec.provider` as it stands; each provider parses its own part. */
  readonly config: { readonly type: string } & Readonly<Record<string, unknown>>
  /** The cluster's own API, for providers that work through it. Absent while it cannot be reached. */
  readonly api?: ClusterApi
  /** The ManagedCluster is being deleted: nothing may be put into the cluster any more. */
  readonly isDeleted?: boolean
}

export interface ClusterApi {
  readonly client: KubeClient
  /** Served by watches: they cost no request. */
  readonly nodes: { list(): readonly Node[] }
  readonly pods: { list(): readonly ClusterPod[] }
}

/** Only Kobe's own pods and those of the control plane are sure to have all of these fields. */
export interface ClusterPod extends KubeObject {
  readonly spec?: { readonly nodeName?: string }
  readonly status?: {
    readonly reason?: string
    readonly message?: string
    readonly conditions?: readonly CoreCondition[]
    readonly containerStatuses?: readonly Partial<ContainerStatus>[]
  }
}

export const SETTING_NAMES = ['offering', 'rootDiskSizeGB', 'affinityGroups', 'image'] as const

interface Failure {
  readonly code: ProviderErrorCode
  readonly message: string
}

export interface Machine extends ListedMachine {
  readonly dedicationGroups: readonly string[]
  /** Why the last request for it failed. The next request, or new settings, clear it. */
  readonly failure?: Failure
}

export interface ScalingGroup extends ScalingGroupFacts {
  readonly failure?: Failure
}

/** Absent fields stay as they are. */
export interface GroupUpdate {
  readonly size?: number
  readonly settings?: MachineSettings
}

export interface TerminateOptions {
  /** Scaling groups only: if the group's size is above this, it drops by one and the machine is not replaced. */
  readonly shrinkTo?: number
}

export interface EtcdMember extends EtcdMemberFacts {
  readonly message: string
}

export interface EtcdHealth {
  /** As the cluster lists them, those that do not answer too. */
  readonly members: readonly EtcdMember[]
}

export interface ProviderCapabilities extends Capabilities {
  readonly upgrade: boolean
}

export interface Footprint {
  /** For a person who has to remove it. */
  readonly description: string
  remove(): Promise<void>
}

export interface Provider {
  readonly type: string
  capabilities(config: ClusterTarget['config']): ProviderCapabilities
  /** All machines of the cluster, those on their way in and out too, in any order. One request of the provider, or few. */
  listMachines(cluster: ClusterTarget): Promise<readonly Machine[]>
  /** Towards Stopped. A machine that is stopped, or stopping, is left alone. @throws NotFound */
  stop(cluster: ClusterTarget, machineId: string): Promise<Machine>
  /**
   * Towards Running. No room is either thrown as InsufficientCapacity or found later: the machine is then Stopped with a
   * `failure` of that code. A machine that is running, or starting, is left alone. @throws NotFound, InsufficientCapacity
   */
  start(cluster: ClusterTarget, machineId: string): Promise<Machine>
  /**
   * Restarts the machine in place if it still runs the boot `bootId`, so a repeated or late call never restarts it twice. The
   * machine is Starting from this call until its Node has another boot ID, and never Stopped. If the restart did not happen and
   * no longer can, the machine is Running with a `failure`; a call after that tries again. Present with the capability `reboot`.
   * @throws NotFound, Refused
   */
  reboot?(cluster: ClusterTarget, machineId: string, bootId: string): Promise<Machine>
  /**
   * Gives a stopped machine the settings that are present; disks only grow, dedication groups stay. What it has already is not
   * written again. @throws NotFound, Conflict (it is not stopped), Refused (it cannot have them)
   */
  applySettings(cluster: ClusterTarget, machineId: string, settings: MachineSettings): Promise<Machine>
  /**
   * Undefined when it was observed to be gone. A call for a machine that is Terminating or gone has no effect, also not on the
   * size of its group. Deleting the Node and removing the etcd member are up to the caller.
   */
  terminate(cluster: ClusterTarget, machineId: string, options?: TerminateOptions): Promise<Machine | undefined>
  /** Present with the capability `scalingGroups`. */
  listGroups?(cluster: ClusterTarget): Promise<readonly ScalingGroup[]>
  /**
   * Sets the launch settings, then the absolute size. It never terminates a machine, because the cloud would pick one that is not
   * drained: shrink with `terminate`. Present with the capability `scalingGroups`.
   * @throws Conflict (more machines than `size`), Refused (no such group, a size outside of its limits, invalid settings)
   */
  updateGroup?(cluster: ClusterTarget, group: string, update: GroupUpdate): Promise<void>
  /**
   * Takes the machine's member out of etcd; done when `etcdHealth` no longer lists it. No effect if it has none. Also works after
   * the machine is gone. The caller checks quorum first. Present with the capability `etcdMembership`. @throws Conflict, Refused
   */
  removeEtcdMember?(cluster: ClusterTarget, machineId: string): Promise<void>
  /**
   * One machine per request; those that exist by name are left as they are. No room is either thrown or found later: the machine
   * is then in state Error with a `failure`, and must be terminated before another try. @throws InsufficientCapacity, Refused
   */
  createMachines(cluster: ClusterTarget, requests: readonly MachineRequest[]): Promise<readonly Machine[]>
  /** The kubelet and control plane of one machine, in place. Done when `kubernetesVersion` says so. @throws NotFound, Refused */
  upgradeMachine(cluster: ClusterTarget, machineId: string, version: string): Promise<Machine>
  /** What an upgrade does once per cluster, on the first control node. */
  clusterUpgradeStep(cluster: ClusterTarget, machineId: string, version: string): Promise<{ readonly done: boolean }>
  /** Asked member by member. @throws Transient when nothing can be said: that is unhealthy too */
  etcdHealth(cluster: ClusterTarget): Promise<EtcdHealth>
  /** Whether the API server on this control machine answers. False for every failure to answer. */
  serves(cluster: ClusterTarget, machineId: string): Promise<boolean>
  /**
   * Settings that the cluster as a whole was made with, for providers that know clusters; undefined: none. They are those of the
   * machines of a type that has no settings of its own [C].
   */
  clusterSettings?(cluster: ClusterTarget): Promise<MachineSettings | undefined>
  /** What the provider keeps in the cluster between operations; undefined: nothing. It is removed before the ManagedCluster goes. */
  footprint?(cluster: ClusterTarget): Footprint | undefined
  /** What is wrong with settings for machines of a type; empty when nothing is. */
  validateSettings(
    cluster: ClusterTarget,
    type: MachineType,
    settings: MachineSettings,
  ): Promise<readonly SettingsProblem[]>
}

export type ProviderErrorCode =
  /** No such machine. */
  | 'NotFound'
  /** No room for it now, here. */
  | 'InsufficientCapacity'
  /** Too many requests: wait `retryAfterMs`. */
  | 'Throttled'
  /** Not in the present state of the machine; or somebody else changed it: look again. */
  | 'Conflict'
  /** Never with these arguments or credentials. The call had no effect. */
  | 'Refused'
  /** No answer in time, or anything else that may pass by itself. Whether the call had an effect is unknown. */
  | 'Transient'

export class ProviderError extends Error {
  override readonly name = 'ProviderError'
  readonly code: ProviderErrorCode
  /** Milliseconds; present with Throttled when the provider says so. */
  readonly retryAfterMs?: number

  constructor(code: ProviderErrorCode, message: string, options: { cause?: unknown; retryAfterMs?: number } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    if (options.retryAfterMs !== undefined) this.retryAfterMs = options.retryAfterMs
  }
}

export function isProviderError(error: unknown, ...codes: ProviderErrorCode[]): error is ProviderError {
  return error instanceof ProviderError && (codes.length === 0 || codes.includes(error.code))
}
