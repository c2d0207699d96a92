/** An operation is asked to stop by `cancel`, by `supersededBy`, or by its deletion. */

import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { NodesObserved } from '../model.ts'

export const isCancelled = ({ operation: { spec, metadata } }: NodesObserved): boolean =>
  spec.cancel || spec.supersededBy !== undefined || metadata.deletionTimestamp !== undefined

/** `when` completes "cancelled ...". */
export function cancellation({ operation: { spec } }: NodesObserved, when: string): Outcome & { reason: NodeReason } {
  if (spec.supersededBy === undefined || spec.cancel)
    return { phase: 'Cancelled', reason: NodeReason.Cancelled, message: `cancelled ${when}` }
  return { phase: 'Superseded', reason: NodeReason.Superseded, message: `superseded by ${spec.supersededBy} ${when}` }
}
