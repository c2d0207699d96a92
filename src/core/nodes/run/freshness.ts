/** What must be read again, bypassing the caches, before an action may run. The operation and its ManagedCluster always are. */
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeAction } from '../state/action.ts'
import { takesNodeDown } from '../state/action.ts'

export const Freshness = {
  /** Nothing else: the action is fenced by a resourceVersion, or by PodDisruptionBudgets. */
  Cached: 0,
  /** The provider's list of machines. */
  Machines: 1,
  /** Also all nodes, etcd, the API servers, and the pods and volumes of nodes about to go down. */
  Everything: 2,
} as const
export type Freshness = (typeof Freshness)[keyof typeof Freshness]

const FENCED: ReadonlySet<NodeAction['kind']> = new Set([
  'MarkNode',
  'LabelNode',
  'CordonNode',
  'GuardNode',
  'CarryOver',
  'DrainNode',
  'RestartDeployment',
])

export function freshnessFor(action: NodeAction, { spec, status }: ManagedCluster): Freshness {
  if (FENCED.has(action.kind)) return Freshness.Cached
  if (takesNodeDown(action)) return Freshness.Everything
  // Progress within a batch of workers is the bulk of a large rollout, and does not depend on other nodes.
  const { batch, outcome } = status?.operation ?? {}
  const isWorkerBatch = spec.nodeGroups.some(({ name, type }) => name === batch?.group && type === 'worker')
  const closesBatch = action.kind === 'SetCluster' && action.status.operation?.batch === undefined
  return isWorkerBatch && outcome === undefined && !closesBatch ? Freshness.Machines : Freshness.Everything
}
