/**
 * Defines the actions that the plan of a node operation can request. The actions of one plan run concurrently, before
 * the operation's status is written, and each is idempotent.
 *
 * `SetCluster` has the ManagedCluster's resourceVersion as a precondition, and a write to a Node has its UID and
 * resourceVersion. Just before any action except a finalizer change, the executor reads the state afresh, plans again
 * with the same function, and goes on only if the new plan asks for the same action. This guards against a stale cache,
 * and against an operator that was paused.
 */

import type { Job } from '../../../api/builtin/batch.ts'
import type { Taint } from '../../../api/builtin/node.ts'
import type { Draft } from '../../../api/resource.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import type { DrainPolicy } from '../../drain/model.ts'
import type { PodRef } from '../../drain/pod.ts'
import type { HookJob } from '../hook-facts.ts'
import type { BeforeChange, ClusterFacts, Freeze, NodeFacts, RotationLabel } from '../model.ts'
import type { MachineFailure, NewMachine, Settings } from '../provider-facts.ts'
import type { PlaceholderJob } from '../room-facts.ts'

interface OfNode {
  readonly node: string
  readonly uid: string
  readonly resourceVersion: string
}

interface OfMachine {
  /** The name of the node that the machine belongs to. */
  readonly node: string
  readonly machineId: string
}

export type Guard = 'loadBalancers' | 'scaleDown' | 'karpenter' | 'repair'

/**
 * The protections (`guards.ts`) that a write adds to or removes from a Node: exclusion from load balancers, and
 * protection from the cluster autoscaler and Karpenter.
 */
export interface GuardChange {
  readonly add?: readonly Guard[]
  readonly remove?: readonly Guard[]
  /** The DaemonSets that must be Ready on the node before it returns to the load balancers. */
  readonly excludeFor?: readonly string[]
}

export type NodeAction =
  /** Adds Kobe's finalizer to the operation, before it locks the cluster. It is always the only action of its plan. */
  | { readonly kind: 'AddFinalizer' }
  /** Removes Kobe's finalizer once the operation has released the cluster and its nodes. */
  | { readonly kind: 'RemoveFinalizer' }
  /**
   * Writes the ManagedCluster's status, if its resourceVersion is unchanged. It is meant to be the only action of its
   * plan, and the operation is planned again afterwards.
   */
  | { readonly kind: 'SetCluster'; readonly resourceVersion: string; readonly status: ManagedClusterStatus }
  /** Annotates the Node with its boot ID before it is cordoned. */
  | ({ readonly kind: 'MarkNode'; readonly bootId: string } & OfNode)
  /** Sets `spec.unschedulable`, and records in the same write that the cordon is Kobe's. */
  | ({ readonly kind: 'CordonNode' } & OfNode & GuardChange)
  | ({ readonly kind: 'GuardNode' } & OfNode & GuardChange)
  /** Copies labels and taints to a replacement Node in one write. The labels are added, and `taints` replaces the whole list. */
  | ({
      readonly kind: 'CarryOver'
      readonly labels: Readonly<Record<string, string>>
      readonly taints: readonly Taint[]
    } & OfNode)
  /**
   * Runs one reconcile of the node's drain, whose result becomes `ClusterNode.drain`. `startedAt` and `deadline` are in
   * epoch milliseconds.
   */
  | {
      readonly kind: 'DrainNode'
      readonly node: string
      readonly startedAt: number
      readonly deadline: number
      readonly overrides?: Partial<DrainPolicy> | undefined
    }
  /**
   * Updates a suspect node, which is one that its change has probably broken. `Cordon` and `Uncordon` set and remove
   * its cordon together with the annotation that marks it as suspect. `Forget` removes only that annotation. `Repeat`
   * removes the record of the node's restart, so that the next attempt restarts it again. `Close` only cordons an empty
   * node that came with a suspect one, and leaves it to its autoscaler.
   */
  | ({
      readonly kind: 'SuspectNode'
      readonly change: 'Cordon' | 'Uncordon' | 'Forget' | 'Repeat' | 'Close'
      readonly beforeChange?: BeforeChange
    } & OfNode)
  /** Evicts a pod outside of a drain: from a suspect node, for an early trial, or a DaemonSet's before its machine ends. The pod's UID is a precondition. */
  | { readonly kind: 'EvictPod'; readonly pod: PodRef }
  /** Starts a rolling update of the Deployment, if its resourceVersion is unchanged. */
  | {
      readonly kind: 'RestartDeployment'
      readonly deployment: Readonly<Record<'namespace' | 'name' | 'uid' | 'resourceVersion', string>>
      readonly restartedAt: string
    }
  /** Creates a Job for this node, such as a hook or an image pull. The Job's name makes this idempotent. */
  | {
      readonly kind: 'CreateJob'
      readonly node: string
      readonly job: Draft<Job>
      readonly title: string
      readonly changesNothing: boolean
    }
  | { readonly kind: 'DeleteJob'; readonly metadata: NonNullable<HookJob['metadata']> }
  /** Creates a placeholder's Job, moves its deadline, or deletes it. Its name or its UID makes each of these idempotent. */
  | ({ readonly kind: 'WritePlaceholder' } & (
      | { readonly change: 'Create'; readonly job: Draft<Job> }
      | { readonly change: 'Extend'; readonly job: PlaceholderJob; readonly deadlineSeconds: number }
      | { readonly change: 'Delete'; readonly job: PlaceholderJob }
    ))
  | ({ readonly kind: 'StopMachine' } & OfMachine)
  /** Reboots the machine in place, if it still has this boot ID. */
  | ({ readonly kind: 'RebootMachine'; readonly bootId: string; readonly ignoreLocks?: boolean } & OfMachine)
  /** Runs the part of an upgrade that is done once per cluster, on the first control node. */
  | ({ readonly kind: 'UpgradeCluster'; readonly version: string } & OfMachine)
  | ({ readonly kind: 'UpgradeMachine'; readonly version: string } & OfMachine)
  | ({ readonly kind: 'ApplySettings'; readonly settings: Settings } & OfMachine)
  | ({ readonly kind: 'StartMachine' } & OfMachine)
  /** Terminates the machine, which cannot be undone. A scaling group that is larger than `shrinkTo` shrinks instead of replacing it. */
  | ({ readonly kind: 'TerminateMachine'; readonly shrinkTo?: number; readonly createdSince?: number } & OfMachine)
  | ({ readonly kind: 'RemoveEtcdMember' } & OfMachine)
  /** Creates a machine. The machine's name makes this idempotent. */
  | { readonly kind: 'CreateMachine'; readonly machine: NewMachine }
  /** Sets the launch settings or the absolute size of a scaling group. To remove a machine, planners use `TerminateMachine` instead. */
  | {
      readonly kind: 'UpdateGroup'
      readonly group: string
      readonly update: { readonly size?: number; readonly settings?: Settings; readonly createdSince?: number }
    }
  | ({ readonly kind: 'DeleteNode' } & OfNode)
  /** Replaces the Node's whole list of taints, and in the same write sets its rotation label if `rotation` is given. */
  | ({ readonly kind: 'LabelNode'; readonly rotation?: RotationLabel; readonly taints: readonly Taint[] } & OfNode)
  | ({ readonly kind: 'CreateFreeze' } & Freeze)
  /**
   * Deletes the ManagedCluster, if its resourceVersion is unchanged, and what its operations have left behind. It is
   * always the only action of its plan, and the operation's last.
   */
  | { readonly kind: 'DeleteCluster'; readonly resourceVersion: string }
  /**
   * Releases a Node in one write: it removes the boot ID annotation, removes Kobe's cordon if `uncordon` is set, and
   * records `restartId` if that is given. Recording a restart also clears the node's restart-required annotation,
   * unless `sameBoot` is set.
   */
  | ({
      readonly kind: 'ReleaseNode'
      readonly uncordon: boolean
      readonly restartId?: string
      readonly sameBoot?: true
      /** The boot ID to leave in the Node's annotation, along with the record of Kobe's cordon, so that the run can be resumed. */
      readonly keepMark?: string
      readonly keepOwner?: boolean
    } & OfNode &
      GuardChange)

/** The writes to a Node that can also be made outside of an operation. */
export type NodeWrite = Exclude<Extract<NodeAction, OfNode>, { kind: 'MarkNode' | 'DeleteNode' }>

export type MachineAction = Extract<NodeAction, OfMachine>

export const isMachineAction = (action: NodeAction): action is MachineAction => 'machineId' in action

export type ProviderAction = MachineAction | Extract<NodeAction, { kind: 'CreateMachine' | 'UpdateGroup' }>

export const isProviderAction = (action: NodeAction): action is ProviderAction =>
  isMachineAction(action) || action.kind === 'CreateMachine' || action.kind === 'UpdateGroup'

/** Returns a key for the machine or group that a provider request is for. Requests with the same key are sent one at a time. */
export function requestKey(action: ProviderAction): string {
  if (isMachineAction(action)) return action.machineId
  return action.kind === 'CreateMachine' ? `machine/${action.machine.name}` : `group/${action.group}`
}

/** Returns how this provider request failed the last time it was sent, or undefined if it did not. */
export function lastFailure({ requestFailures }: ClusterFacts, action: ProviderAction): MachineFailure | undefined {
  const failure = requestFailures?.get(requestKey(action))
  return failure?.request === action.kind ? failure : undefined
}

const TAKE_DOWN: ReadonlySet<NodeAction['kind'] | undefined> = new Set([
  'StopMachine',
  'RebootMachine',
  'RemoveEtcdMember',
  'UpgradeCluster',
  'UpgradeMachine',
  'TerminateMachine',
])

export const takesNodeDown = (action: NodeAction | undefined): boolean => TAKE_DOWN.has(action?.kind)

export const nodeFence = ({ name, uid, resourceVersion }: NodeFacts): OfNode => ({ node: name, uid, resourceVersion })

/**
 * Returns the action that removes Kobe's annotations and cordon from a node. If the node has rebooted since it was
 * annotated, the restart is recorded as complete, even if its operation had given up.
 */
export function releaseNode(node: NodeFacts): Extract<NodeAction, { kind: 'ReleaseNode' }> {
  const guards: GuardChange =
    node.guards?.loadBalancers === 'ours' && !node.guards.excludedFor ? { remove: ['loadBalancers'] } : {}
  const release = { kind: 'ReleaseNode', ...nodeFence(node), uncordon: node.cordon === 'ours', ...guards } as const
  const restartId = node.mark === node.bootId ? undefined : node.markRestartId
  return restartId === undefined ? release : { ...release, restartId }
}
