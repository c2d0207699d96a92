/**
 * One Kubernetes cluster may be registered twice, but only one operation may work on it at a time. Registrations of this operator
 * see each other's claims. Those of another operator are seen by their marks: each side marks a node and lists all nodes before it
 * takes that node down, so at least one of them sees the other.
 */

import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { NodesObserved } from '../model.ts'
import { isMaintenanceOwner, runsCommands } from '../state/command.ts'
import { lockOf } from '../state/held-cluster.ts'
import type { Problem } from '../state/problem.ts'
import { memoryProblem } from '../state/problem.ts'

/** Why the operation must take no more nodes down, return those that it holds, and fail. */
export const reasonToYield = (observed: NodesObserved): Problem | undefined =>
  rivalOperation(observed) ?? memoryProblem(observed)

/** The operation of another ManagedCluster that this one must yield to. */
export function rivalOperation({ cluster, duplicates = [], foreignMark }: NodesObserved): Problem | undefined {
  const busy = (message: string): Problem => ({
    reason: NodeReason.ClusterBusy,
    message: runsCommands(cluster) ? message : `this cluster is registered twice: ${message}`,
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
