/**
 * What a pass may do, in this order, before the status of the operation is written. Each action is idempotent.
 *
 * Fences: `SetCluster` by the resourceVersion of the ManagedCluster; what writes to a Node by its UID and resourceVersion. All
 * but the finalizers are *guarded*: just before the effect the executor observes afresh, plans again with the same function,
 * and goes on only when the new plan asks for the same action. So a stale cache, or an operator that stood still, does nothing
 * that is not right now.
 */

import type { Job } from '../../../api/builtin/batch.ts'
import type { Taint } from '../../../api/builtin/node.ts'
import type { Draft } from '../../../api/resource.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import type { DrainPolicy } from '../../drain/model.ts'
import type { PodRef } from '../../drain/pod.ts'
import type { ClusterFacts, Freeze, HookJob, NodeFacts, RotationLabel } from '../model.ts'
import type { MachineFailure, NewMachine, Settings } from '../provider-facts.ts'

interface OfNode {
  readonly node: string
  readonly uid: string
  readonly resourceVersion: string
}

interface OfMachine {
  /** Name of the member. */
  readonly node: string
  readonly machineId: string
}

export type Guard = 'loadBalancers' | 'scaleDown' | 'karpenter'

/** The guards (`guards.ts`) that a write sets or takes off. */
export interface GuardChange {
  readonly add?: readonly Guard[]
  readonly remove?: readonly Guard[]
  /** Keeps the node out of the load balancers until these DaemonSets are Ready on it. */
  readonly excludeFor?: readonly string[]
}

export type NodeAction =
  /** Adds Kobe's finalizer to the operation. It is always the only action, and runs before the cluster is claimed. */
  | { readonly kind: 'AddFinalizer' }
  /** Removes the finalizer once the operation holds nothing. */
  | { readonly kind: 'RemoveFinalizer' }
  /** Writes the status of the ManagedCluster if nobody wrote to it since. Always alone: the pass is planned again after it. */
  | { readonly kind: 'SetCluster'; readonly resourceVersion: string; readonly status: ManagedClusterStatus }
  /** Writes the mark with this boot ID. */
  | ({ readonly kind: 'MarkNode'; readonly bootId: string } & OfNode)
  /** Sets `spec.unschedulable` and, in the same write, whose cordon it is. */
  | ({ readonly kind: 'CordonNode' } & OfNode & GuardChange)
  | ({ readonly kind: 'GuardNode' } & OfNode & GuardChange)
  /** One write: adds these labels, and sets the whole list of taints. */
  | ({
      readonly kind: 'CarryOver'
      readonly labels: Readonly<Record<string, string>>
      readonly taints: readonly Taint[]
    } & OfNode)
  /** One pass of `core/drain`; its result becomes `ClusterNode.drain`. Both moments are epoch milliseconds. */
  | {
      readonly kind: 'DrainNode'
      readonly node: string
      readonly startedAt: number
      readonly deadline: number
      readonly overrides?: Partial<DrainPolicy> | undefined
    }
  /**
   * `Cordon` and `Uncordon` set and remove the cordon of a suspect node with its annotation. `Forget` removes only that annotation.
   * `Repeat` removes the record of the node's restart, so that a repeat restarts it again.
   */
  | ({ readonly kind: 'SuspectNode'; readonly change: 'Cordon' | 'Uncordon' | 'Forget' | 'Repeat' } & OfNode)
  /** Evicts a pod that fails on a suspect node. Its UID is the fence. */
  | { readonly kind: 'EvictPod'; readonly pod: PodRef }
  /** Starts a rolling update of the Deployment, if nobody wrote to it since. */
  | {
      readonly kind: 'RestartDeployment'
      readonly deployment: Readonly<Record<'namespace' | 'name' | 'uid' | 'resourceVersion', string>>
      readonly restartedAt: string
    }
  /** Starts a hook for this node, or the pull of an image. Idempotent by the name of the Job. */
  | {
      readonly kind: 'CreateJob'
      readonly node: string
      readonly job: Draft<Job>
      readonly title: string
      readonly changesNothing: boolean
    }
  | { readonly kind: 'DeleteJob'; readonly metadata: NonNullable<HookJob['metadata']> }
  | ({ readonly kind: 'StopMachine' } & OfMachine)
  /** Restarts the machine in place if it still runs this boot. */
  | ({ readonly kind: 'RebootMachine'; readonly bootId: string; readonly ignoreLocks?: boolean } & OfMachine)
  /** What an upgrade does once per cluster, on the first control node. */
  | ({ readonly kind: 'UpgradeCluster'; readonly version: string } & OfMachine)
  | ({ readonly kind: 'UpgradeMachine'; readonly version: string } & OfMachine)
  | ({ readonly kind: 'ApplySettings'; readonly settings: Settings } & OfMachine)
  | ({ readonly kind: 'StartMachine' } & OfMachine)
  /** Irreversible. A scaling group that is larger than `shrinkTo` does not replace the machine. */
  | ({ readonly kind: 'TerminateMachine'; readonly shrinkTo?: number; readonly createdSince?: number } & OfMachine)
  | ({ readonly kind: 'RemoveEtcdMember' } & OfMachine)
  /** Idempotent by the name of the machine. */
  | { readonly kind: 'CreateMachine'; readonly machine: NewMachine }
  /** Sets the launch settings or the absolute size of a scaling group. Never terminates a machine. */
  | {
      readonly kind: 'UpdateGroup'
      readonly group: string
      readonly update: { readonly size?: number; readonly settings?: Settings; readonly createdSince?: number }
    }
  | ({ readonly kind: 'DeleteNode' } & OfNode)
  /** One write: sets the whole list of taints, and the rotation label if there is one. */
  | ({ readonly kind: 'LabelNode'; readonly rotation?: RotationLabel; readonly taints: readonly Taint[] } & OfNode)
  | ({ readonly kind: 'CreateFreeze' } & Freeze)
  /** Deletes the ManagedCluster, if nobody wrote to it since, and what its operations have left behind. Always alone, and last. */
  | { readonly kind: 'DeleteCluster'; readonly resourceVersion: string }
  /**
   * One write: removes the mark, removes our cordon if `uncordon` is set, and records `restartId` if given. That also withdraws
   * the node's request for a restart, unless it has the `sameBoot`.
   */
  | ({
      readonly kind: 'ReleaseNode'
      readonly uncordon: boolean
      readonly restartId?: string
      readonly sameBoot?: true
      /** Leaves the node marked with this boot ID, and its cordon recorded, for a run that can be resumed. */
      readonly keepMark?: string
      readonly keepOwner?: boolean
    } & OfNode &
      GuardChange)

/** The changes to a Node that need no operation. */
export type NodeWrite = Exclude<Extract<NodeAction, OfNode>, { kind: 'MarkNode' | 'DeleteNode' }>

export type MachineAction = Extract<NodeAction, OfMachine>

export const isMachineAction = (action: NodeAction): action is MachineAction => 'machineId' in action

export type ProviderAction = MachineAction | Extract<NodeAction, { kind: 'CreateMachine' | 'UpdateGroup' }>

export const isProviderAction = (action: NodeAction): action is ProviderAction =>
  isMachineAction(action) || action.kind === 'CreateMachine' || action.kind === 'UpdateGroup'

/** Identifies the target of a request. Requests with the same key are sent one at a time. */
export function requestKey(action: ProviderAction): string {
  if (isMachineAction(action)) return action.machineId
  return action.kind === 'CreateMachine' ? `machine/${action.machine.name}` : `group/${action.group}`
}

/** Why this request failed the last time it was sent. */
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

/** A node that came back after its operation gave up has completed that restart all the same. */
export function releaseNode(node: NodeFacts): Extract<NodeAction, { kind: 'ReleaseNode' }> {
  const guards: GuardChange =
    node.guards?.loadBalancers === 'ours' && !node.guards.excludedFor ? { remove: ['loadBalancers'] } : {}
  const release = { kind: 'ReleaseNode', ...nodeFence(node), uncordon: node.cordon === 'ours', ...guards } as const
  const restartId = node.mark === node.bootId ? undefined : node.markRestartId
  return restartId === undefined ? release : { ...release, restartId }
}
