/** Writes the audit log lines of a lease, whether it was created through the HTTP API or with kubectl. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import type { TeardownReceipt } from '../../api/v1alpha1/lease-binding.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { receiptState } from '../../core/cleanup/receipt.ts'
import { heldSeconds, leaseAuditFields } from '../../core/lease/audit-fields.ts'
import { phaseOf } from '../../core/lease/lease-state.ts'
import { audit } from '../../kube/audit.ts'
import type { Log } from '../../kube/log.ts'
import type { ControllerDeps } from '../deps.ts'

/** Writes an audit line if a lease has just been bound or has ended. `after` is undefined if the lease was deleted. */
export function auditTransition(log: Log, before: ClusterLease, after: ClusterLease | undefined, now: number): void {
  const was = phaseOf(before)
  if (was !== LeasePhase.Pending && was !== LeasePhase.Bound) return
  if (after !== undefined && phaseOf(after) === was) return
  const fields = leaseAuditFields(after ?? before)
  if (after?.status?.phase === LeasePhase.Bound) {
    audit(log, 'lease.bound', { ...fields, expiresAt: after.status.expiresAt })
    return
  }
  const reason = after === undefined ? 'Deleted' : findCondition(after.status?.conditions, ConditionType.Bound)?.reason
  audit(log, 'lease.ended', { ...fields, reason, heldSeconds: heldSeconds(after ?? before, now) })
}

/** Writes a cleanup receipt to the audit log in full, because the stored receipt is deleted with its lease. */
export function auditReceipt(log: Log, receipt: TeardownReceipt, lease: ClusterLease | undefined): void {
  const names = { lease: receipt.lease.name, pool: receipt.pool.name, cluster: receipt.instance.name }
  audit(log, `cleanup.${receiptState(receipt)}`, { ...(lease && leaseAuditFields(lease)), ...names, receipt })
}

/** Counts a cleanup in the metric, unless the lease already has a receipt in the same state. */
export function countReceipt(
  { metrics }: ControllerDeps,
  receipt: TeardownReceipt,
  before: ClusterLease | undefined,
): void {
  const outcome = receiptState(receipt)
  const previous = before?.status?.teardownReceipt
  if (previous === undefined || receiptState(previous) !== outcome)
    metrics.verifiedCleanups.inc({ profile: receipt.pool.name, outcome })
}
