/** Why the cluster of a lease cannot be used, as its conditions record it. HTTP answers and the proxy pass this on. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { type Condition, ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { phaseOf } from './lease-state.ts'

/** Why a bound lease's cluster is down; undefined while it is up. */
export function whyNotReady(lease: ClusterLease): Condition | undefined {
  return phaseOf(lease) === LeasePhase.Bound ? falseCondition(lease, ConditionType.Ready) : undefined
}

/** Undefined until the lease has ended, and for one that was ended by editing its phase. */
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
