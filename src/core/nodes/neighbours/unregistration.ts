/**
 * Decides about the finalizer of a ManagedCluster. The finalizer is removed when Kobe has nothing to clean up, so that
 * such a ManagedCluster can be deleted at once, even if no operator runs. A deletion goes through these stages:
 *
 * 1. The running operation is cancelled, and releases its nodes.
 * 2. Cordons, taints and annotations that earlier operations left on nodes are removed.
 * 3. The provider removes its own objects.
 * 4. The finalizer is removed.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import type { ManagedClusterObserved, NodeFacts } from '../model.ts'
import { type NodeWrite, releaseNode } from '../state/action.ts'
import { lockOf, runningOperation, stateOf } from '../state/held-cluster.ts'
import { isHeld } from '../state/node-progress.ts'
import { hasEnded } from '../state/operation.ts'
import { momentOf, nodeTimeoutMs, PROVIDER_PATIENCE_MS } from '../state/run-facts.ts'
import { unguardNode } from './guards.ts'
import { untaintNode } from './node-labels.ts'

/**
 * Returns one write for each node that still has Kobe's cordon, boot ID annotation, taint or guards. A node that is
 * down is released too, because nothing would release it later.
 */
export function cleanUpNodes({ members, duplicates = [], foreignMark }: ManagedClusterObserved): NodeWrite[] {
  // The cordons and annotations may belong to an operation of another ManagedCluster for the same cluster, which
  // removes them when it ends.
  if (foreignMark !== undefined || duplicates.some((other) => lockOf(other) !== undefined)) return []
  const cleanUp = (node: NodeFacts): NodeWrite | undefined => {
    if (isHeld(node)) return releaseNode(node)
    return untaintNode(node) ?? unguardNode(node)
  }
  return members.flatMap(({ node }) => (node && cleanUp(node)) ?? [])
}

/**
 * Returns whether the ManagedCluster needs its finalizer, or undefined to leave the finalizer as it is. It is left
 * alone while an operation has not ended, because an operation adds it when it locks the cluster. It is also left alone
 * after an error while the nodes cannot be read, because they may need a cleanup.
 */
export function needsFinalizer(observed: ManagedClusterObserved, hasFootprint: boolean): boolean | undefined {
  const { cluster, operations, nodesKnown } = observed
  if (hasFootprint || lockOf(cluster) !== undefined || cleanUpNodes(observed).length > 0) return true
  const mayHaveLeftNodes = !nodesKnown && cluster.status?.lastError !== undefined
  return mayHaveLeftNodes || !operations.every(hasEnded) ? undefined : false
}

export interface Obstacle {
  readonly message: string
  /** The time at which the deletion proceeds regardless. It is absent while the cleanup makes progress, which has deadlines of its own. */
  readonly giveUpAt?: number
}

/**
 * Returns an obstacle to the deletion that may be permanent, with the time at which the deletion proceeds anyway. That
 * is after `nodeTimeout` if an operation is running, and after `PROVIDER_PATIENCE_MS` otherwise.
 */
export function stuck({ cluster }: ManagedClusterObserved, why: string): Required<Obstacle> {
  const { metadata, status } = cluster
  const since = Math.max(momentOf(metadata.deletionTimestamp, 0), momentOf(status?.lastOperation?.finishedAt, 0))
  const giveUpAt = since + (lockOf(cluster) === undefined ? PROVIDER_PATIENCE_MS : nodeTimeoutMs(cluster))
  return { message: `${why}; at ${formatTimestamp(giveUpAt)} the deletion goes ahead without cleaning up`, giveUpAt }
}

/** Returns true if a Destroy operation has succeeded, so that the cluster has no nodes and no API left to clean up. */
export const isDestroyed = ({ cluster }: ManagedClusterObserved): boolean =>
  stateOf(cluster) === ClusterState.Destroying &&
  cluster.status?.lastOperation?.phase === 'Succeeded' &&
  !lockOf(cluster)

/** Returns what keeps the cleanup of a deleted ManagedCluster from starting, or undefined if it can start. */
export function cleanUpObstacle(observed: ManagedClusterObserved): Obstacle | undefined {
  const { nodesKnown, nodesError } = observed
  if (!nodesKnown && nodesError !== undefined) return stuck(observed, `the nodes could not be read: ${nodesError}`)
  const running = runningOperation(observed)
  if (running !== undefined) return { message: `operation ${running} is cancelled, and gives its nodes back first` }
  return nodesKnown ? undefined : { message: 'the nodes have not been read yet' }
}
