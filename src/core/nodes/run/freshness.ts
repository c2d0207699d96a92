/**
 * Decides what must be read again, bypassing the caches, before an action may run. The NodeOperation and its
 * ManagedCluster are read again at every level, and the freezes at every level above `Cached`.
 */

import type { Batch } from '../../../api/v1alpha1/batch-status.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import { type NodeAction, takesNodeDown } from '../state/action.ts'

export const Freshness = {
  /**
   * Nothing else is read. Cached data is enough, because a resourceVersion guards a write to a Node, and
   * PodDisruptionBudgets and `podsReliedOn` guard an eviction.
   */
  Cached: 0,
  /** The provider's list of machines is read again. */
  Machines: 1,
  /** The machines, the health of etcd and of the API servers, and during terminations the volumes, are read again. */
  ControlPlane: 2,
  /** Everything in `ControlPlane` is read again, and so are all Nodes and the pods and volumes of the nodes that are about to go down. */
  Everything: 3,
} as const
export type Freshness = (typeof Freshness)[keyof typeof Freshness]

const FENCED: ReadonlySet<NodeAction['kind']> = new Set([
  'MarkNode',
  'LabelNode',
  'CordonNode',
  'GuardNode',
  'CarryOver',
  'DrainNode',
  'SuspectNode',
  'EvictPod',
  'RestartDeployment',
])

export function freshnessFor(action: NodeAction, { spec, status }: ManagedCluster): Freshness {
  if (FENCED.has(action.kind)) return Freshness.Cached
  if (takesNodeDown(action)) return Freshness.Everything
  if (isPlainRelease(action, status)) return Freshness.ControlPlane
  // The remaining steps within a batch of workers need only the machines to be read again. They are the bulk of a large
  // rollout, and do not depend on other nodes.
  const { batch, outcome } = status?.operation ?? {}
  const isOfWorkers = (one: Batch | undefined): boolean =>
    spec.nodeGroups.some(({ name, type }) => name === one?.group && type === 'worker')
  const closesBatch = action.kind === 'SetCluster' && action.status.operation?.batch === undefined
  if (isOfWorkers(batch) && outcome === undefined && !closesBatch) return Freshness.Machines
  const next = action.kind === 'SetCluster' ? action.status.operation : undefined
  const isBookkeeping = isUnderWay(next) && [batch, next.batch].every((one) => one === undefined || isOfWorkers(one))
  return isBookkeeping ? Freshness.ControlPlane : Freshness.Everything
}

/**
 * Returns true if the action only unlocks the cluster after a successful rollout. The Nodes need not be read again for
 * that, because the success was decided on fresh Nodes and the status records nothing about any node.
 */
const isPlainRelease = (action: NodeAction, before: ManagedClusterStatus | undefined): boolean =>
  action.kind === 'SetCluster' &&
  before?.operation?.type === 'Rollout' &&
  before.operation.outcome?.phase === 'Succeeded' &&
  action.status.operation === undefined &&
  action.status.state === 'Running' &&
  [before, action.status].every(
    (one) => (one.replacements ?? one.surges ?? one.failedNodes ?? one.lastError) === undefined,
  )

/**
 * Returns true for the lock of a rollout or a started upgrade that has neither an outcome nor a failure. Writing such a
 * lock needs no fresh Nodes: it decides neither the result nor a group's size, and all Nodes are read again before a
 * worker goes down.
 */
const isUnderWay = (lock: OperationLock | undefined): lock is OperationLock =>
  (lock?.type === 'Rollout' || (lock?.type === 'Upgrade' && (lock.batch ?? lock.batches) !== undefined)) &&
  (lock.outcome ?? lock.freeze) === undefined

/**
 * Returns what must be read again before an operation's final status is written. A stored success needs less, because
 * it was decided on fresh Nodes.
 */
export const freshnessOfEnd = ({ status }: ManagedCluster, { metadata }: NodeOperation): Freshness =>
  status?.operation?.uid === metadata.uid && status.operation.outcome?.phase === 'Succeeded'
    ? Freshness.ControlPlane
    : Freshness.Everything
