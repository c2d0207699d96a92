/**
 * Ensures that only one operation works on a Kubernetes cluster, even if it is registered as two ManagedClusters. Two
 * registrations with this operator see each other's `status.operation`. One with another operator is seen through
 * annotations on the Nodes: each side annotates a node and then lists all nodes before it takes that node down, so at
 * least one sees the other.
 */

import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { NodesObserved } from '../model.ts'
import { isMaintenanceOwner } from '../state/command.ts'
import { lockOf } from '../state/held-cluster.ts'
import { memoryProblem, type Problem } from '../state/problem.ts'
import { profileOf } from '../state/profile.ts'

/**
 * Returns why the operation must take no more nodes down, release those that it has, and fail: another operation is
 * working on the cluster, or the cluster is too large for the operator's memory.
 */
export const reasonToYield = (observed: NodesObserved): Problem | undefined =>
  rivalOperation(observed) ?? memoryProblem(observed)

/** Returns a problem if an operation of another ManagedCluster, or `kobe node maintain`, was working on the same cluster first. */
export function rivalOperation(observed: NodesObserved): Problem | undefined {
  const { cluster, duplicates = [], foreignMark } = observed
  const busy = (message: string): Problem => ({
    reason: NodeReason.ClusterBusy,
    message: profileOf(observed).words.rivalPrefix + message,
  })
  const rival = duplicates.find((other) => claimedBefore(other, cluster))
  if (rival !== undefined)
    return busy(`operation ${lockOf(rival)?.name} of ManagedCluster ${rival.metadata.name} is working on it`)
  if (foreignMark === undefined) return undefined
  const { operation, node, until } = foreignMark
  if (isMaintenanceOwner(foreignMark)) {
    const message = `\`kobe node maintain\` or \`retire\` is working on this cluster; if it was killed, resume or abort it, or wait until ${until}`
    return { reason: NodeReason.MaintenanceUnfinished, message }
  }
  return busy(
    `operation ${operation} of ManagedCluster ${foreignMark.cluster} holds node ${node} until ${until} at the latest`,
  )
}

function claimedBefore(other: ManagedCluster, own: ManagedCluster): boolean {
  const theirs = lockOf(other)
  const ours = lockOf(own)
  if (theirs === undefined) return false
  if (ours === undefined) return true
  if (theirs.outcome !== undefined) return false
  return `${theirs.startedAt} ${theirs.uid}` < `${ours.startedAt} ${ours.uid}`
}
