/** What must be read again, bypassing the caches, before an action may run. The operation and its ManagedCluster always are. */

import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { Batch, ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import type { NodeAction } from '../state/action.ts'
import { takesNodeDown } from '../state/action.ts'

export const Freshness = {
  /** Nothing else: the action is fenced by a resourceVersion, or by PodDisruptionBudgets and `podsReliedOn`. */
  Cached: 0,
  /** The provider's list of machines. */
  Machines: 1,
  /** Also etcd, the API servers, and the volumes while machines are terminated. */
  ControlPlane: 2,
  /** Also all nodes, and the pods and volumes of nodes about to go down. */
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
  // Progress within a batch of workers is the bulk of a large rollout, and does not depend on other nodes.
  const { batch, outcome } = status?.operation ?? {}
  const isOfWorkers = (one: Batch | undefined): boolean =>
    spec.nodeGroups.some(({ name, type }) => name === one?.group && type === 'worker')
  const closesBatch = action.kind === 'SetCluster' && action.status.operation?.batch === undefined
  if (isOfWorkers(batch) && outcome === undefined && !closesBatch) return Freshness.Machines
  const next = action.kind === 'SetCluster' ? action.status.operation : undefined
  const isBookkeeping = isUnderWay(next) && [batch, next.batch].every((one) => one === undefined || isOfWorkers(one))
  return isBookkeeping ? Freshness.ControlPlane : Freshness.Everything
}

/** The success was decided on fresh nodes, and the status has nothing to settle or to record about any node. */
const isPlainRelease = (action: NodeAction, before: ManagedClusterStatus | undefined): boolean =>
  action.kind === 'SetCluster' &&
  before?.operation?.type === 'Rollout' &&
  before.operation.outcome?.phase === 'Succeeded' &&
  action.status.operation === undefined &&
  action.status.state === 'Running' &&
  [before, action.status].every(
    (one) => (one.replacements ?? one.surges ?? one.failedNodes ?? one.lastError) === undefined,
  )

/** Such a claim decides neither the result nor the size of a group, and all nodes are read again before one of its workers goes down. */
const isUnderWay = (lock: OperationLock | undefined): lock is OperationLock =>
  (lock?.type === 'Rollout' || (lock?.type === 'Upgrade' && (lock.batch ?? lock.batches) !== undefined)) &&
  (lock.outcome ?? lock.freeze) === undefined

/** For the final status of an operation. A stored success was decided on fresh nodes. */
export const freshnessOfEnd = ({ status }: ManagedCluster, { metadata }: NodeOperation): Freshness =>
  status?.operation?.uid === metadata.uid && status.operation.outcome?.phase === 'Succeeded'
    ? Freshness.ControlPlane
    : Freshness.Everything
