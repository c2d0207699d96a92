/**
 * The finalizer of a ManagedCluster. It is there only while Kobe has something to take back, so an idle registration is deleted
 * at once, even without an operator. A deletion goes through these stages:
 *
 *   the running operation is cancelled and releases its nodes -> what earlier ones left on nodes is taken off
 *   -> the provider removes its objects -> the finalizer goes
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import type { ManagedClusterObserved, NodeFacts } from '../model.ts'
import { type NodeWrite, releaseNode } from '../state/action.ts'
import { lockOf, stateOf } from '../state/held-cluster.ts'
import { isHeld } from '../state/node-progress.ts'
import { hasEnded } from '../state/operation.ts'
import { momentOf, nodeTimeoutMs, PROVIDER_PATIENCE_MS } from '../state/run-facts.ts'
import { unguardNode } from './guards.ts'
import { untaintNode } from './node-labels.ts'

/**
 * Returns one write for each node that still carries something Kobe set. A node that is down is released too, because nothing would release
 * it later.
 */
export function cleanUpNodes({ members, duplicates = [], foreignMark }: ManagedClusterObserved): NodeWrite[] {
  // The same marks may belong to the operation of a second registration, which takes them off when it ends.
  if (foreignMark !== undefined || duplicates.some((other) => lockOf(other) !== undefined)) return []
  const cleanUp = (node: NodeFacts): NodeWrite | undefined => {
    if (isHeld(node)) return releaseNode(node)
    return untaintNode(node) ?? unguardNode(node)
  }
  return members.flatMap(({ node }) => (node && cleanUp(node)) ?? [])
}

/** Returns undefined to leave the finalizer as it is. An operation adds it with its claim. */
export function needsFinalizer(observed: ManagedClusterObserved, hasFootprint: boolean): boolean | undefined {
  const { cluster, operations, nodesKnown } = observed
  if (hasFootprint || lockOf(cluster) !== undefined || cleanUpNodes(observed).length > 0) return true
  const mayHaveLeftNodes = !nodesKnown && cluster.status?.lastError !== undefined
  return mayHaveLeftNodes || !operations.every(hasEnded) ? undefined : false
}

export interface Obstacle {
  readonly message: string
  /** When the deletion proceeds regardless. Absent while the cleanup makes progress, which has its own deadlines. */
  readonly giveUpAt?: number
}

/** Describes an obstacle that may be permanent. The deletion waits a whole `nodeTimeout` only for a running operation. */
export function stuck({ cluster }: ManagedClusterObserved, why: string): Required<Obstacle> {
  const { metadata, status } = cluster
  const since = Math.max(momentOf(metadata.deletionTimestamp, 0), momentOf(status?.lastOperation?.finishedAt, 0))
  const giveUpAt = since + (lockOf(cluster) === undefined ? PROVIDER_PATIENCE_MS : nodeTimeoutMs(cluster))
  return { message: `${why}; at ${formatTimestamp(giveUpAt)} the deletion goes ahead without cleaning up`, giveUpAt }
}

/** A destroyed cluster has no nodes and no API left. */
export const isDestroyed = ({ cluster }: ManagedClusterObserved): boolean =>
  stateOf(cluster) === ClusterState.Destroying &&
  cluster.status?.lastOperation?.phase === 'Succeeded' &&
  !lockOf(cluster)

/** What keeps the cleanup from starting. */
export function cleanUpObstacle(observed: ManagedClusterObserved): Obstacle | undefined {
  const { cluster, operations, nodesKnown, nodesError } = observed
  if (!nodesKnown && nodesError !== undefined) return stuck(observed, `the nodes could not be read: ${nodesError}`)
  const running = lockOf(cluster)?.name ?? operations.find((operation) => !hasEnded(operation))?.metadata.name
  if (running !== undefined) return { message: `operation ${running} is cancelled, and gives its nodes back first` }
  return nodesKnown ? undefined : { message: 'the nodes have not been read yet' }
}
