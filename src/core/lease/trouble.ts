/** Reads from a lease's conditions why its cluster cannot be used. The HTTP API and the proxy pass the reason on to the caller. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { type Condition, ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { phaseOf } from './lease-state.ts'

/** Returns the condition that says why a Bound lease's cluster is down, or undefined while it is up. */
export function whyNotReady(lease: ClusterLease): Condition | undefined {
  return phaseOf(lease) === LeasePhase.Bound ? falseCondition(lease, ConditionType.Ready) : undefined
}

/**
 * Returns the condition that says why the lease ended. It is undefined if the lease has not ended, or if a Bound lease
 * was ended by editing its phase.
 */
export function whyEnded(lease: ClusterLease): Condition | undefined {
  const phase = phaseOf(lease)
  return phase === LeasePhase.Pending || phase === LeasePhase.Bound
    ? undefined
    : falseCondition(lease, ConditionType.Bound)
}

/** Whether an ended lease ended without its requester asking for it. */
export function endedByOperator(lease: ClusterLease): boolean {
  const reason = whyEnded(lease)?.reason ?? Reason.Released
  return phaseOf(lease) === LeasePhase.Expired || (reason !== Reason.Released && reason !== Reason.Cancelled)
}

function falseCondition({ status }: ClusterLease, type: ConditionType): Condition | undefined {
  const condition = findCondition(status?.conditions, type)
  return condition?.status === 'False' ? condition : undefined
}
