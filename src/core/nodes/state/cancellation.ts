/**
 * Detects and describes requests to stop an operation: `cancel`, `supersededBy`, or the deletion of the operation or of
 * its ManagedCluster.
 */

import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { NodesObserved } from '../model.ts'
import type { Problem } from './problem.ts'
import type { Step } from './step.ts'

export const isCancelled = ({ cluster, operation: { spec, metadata } }: NodesObserved): boolean =>
  spec.cancel ||
  spec.supersededBy !== undefined ||
  (metadata.deletionTimestamp ?? cluster.metadata.deletionTimestamp) !== undefined

/** Returns true after a second cancel, which ends the wait for nodes that do not come back or join. */
export const stopsWaiting = ({ operation: { spec } }: NodesObserved): boolean =>
  spec.cancel && spec.stopWaiting === true

export const waitEnded = (what: string, reason: NodeReason = NodeReason.NodeTimeout): Problem => ({
  reason,
  message: `a second cancel ended the wait: ${what}`,
})

/** Returns true if the operation is stopping only to make way for a newer one, which will work on the same nodes. */
export const isSuperseded = ({ cluster, operation: { spec } }: NodesObserved): boolean =>
  spec.supersededBy !== undefined && !spec.cancel && cluster.metadata.deletionTimestamp === undefined

/** Prefixes the status message while a cancelled operation finishes its last nodes. */
export function withCancellation({ observed }: { readonly observed: NodesObserved }, step: Step): Step {
  const isWindingDown = isCancelled(observed) && step.phase === undefined && step.nodes !== undefined
  return isWindingDown
    ? { ...step, message: `${cancellation(observed, 'and winding down').message}: ${step.message}` }
    : step
}

/**
 * Returns the outcome of a cancelled or superseded operation. `when` is the end of its message, after "cancelled" or
 * "superseded by ...".
 */
export function cancellation(observed: NodesObserved, when: string): Outcome & { reason: NodeReason } {
  const { cluster, operation } = observed
  if (isSuperseded(observed))
    return {
      phase: 'Superseded',
      reason: NodeReason.Superseded,
      message: `superseded by ${operation.spec.supersededBy} ${when}`,
    }
  const cause = cluster.metadata.deletionTimestamp === undefined ? '' : 'by the deletion of the ManagedCluster '
  return { phase: 'Cancelled', reason: NodeReason.Cancelled, message: `cancelled ${cause}${when}` }
}
