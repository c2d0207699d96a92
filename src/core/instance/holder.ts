/**
 * Finds a member's lease when the member's status does not name it. A status can be edited, restored from a backup or
 * pruned. The lease has a copy of the binding, so the member is neither taken from its user nor given to another.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { InstancePhase, LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'

/** The member that a lease is bound to, by UID; undefined unless the lease is Bound. */
export const heldBy = ({ status }: ClusterLease): string | undefined =>
  status?.phase === LeasePhase.Bound ? status.binding?.instance.uid : undefined

/** Returns the UID of the member that a lease holds, or held until it ended. A member that was only chosen was never used. */
export function takenBy({ status }: ClusterLease): string | undefined {
  const { phase = LeasePhase.Pending, boundAt, binding } = status ?? {}
  const took = phase === LeasePhase.Bound || (phase !== LeasePhase.Pending && Boolean(boundAt))
  return took ? binding?.instance.uid : undefined
}

/** Prefers the bound lease that the instance names, then the earliest bound one, then one that has ended. */
export function holderOf(instance: ClusterInstance, leases: readonly ClusterLease[]): ClusterLease | undefined {
  const { uid } = instance.metadata
  const took = leases.filter((lease) => uid !== undefined && takenBy(lease) === uid)
  if (took.length < 2) return took[0]
  const since = ({ metadata, status }: ClusterLease): string => `${status?.boundAt} ${metadata.name}`
  const [first] = took
    .filter((lease) => heldBy(lease) !== undefined)
    .sort(
      (left, right) =>
        Number(names(instance, right)) - Number(names(instance, left)) || (since(left) < since(right) ? -1 : 1),
    )
  return first ?? took[0]
}

const names = ({ status }: ClusterInstance, lease: ClusterLease): boolean =>
  status?.binding?.bindingId === lease.status?.binding?.bindingId

/** Whether the instance's status fully records this lease. */
const isLeasedTo = (instance: ClusterInstance, lease: ClusterLease): boolean =>
  instance.status?.phase === InstancePhase.Leased &&
  instance.status.leaseRef?.uid === lease.metadata.uid &&
  names(instance, lease)

/**
 * Whether a member's status must be restored from its bound lease. Not if the member is being removed, or consistently
 * names another lease.
 */
export function needsRepair(instance: ClusterInstance, lease: ClusterLease): boolean {
  const { phase, leaseRef, binding } = instance.status ?? {}
  if (phase === InstancePhase.Recycling || phase === InstancePhase.Quarantined) return false
  if (isLeasedTo(instance, lease)) return false
  const other = binding?.instance.uid === instance.metadata.uid && binding?.lease.uid !== lease.metadata.uid
  return !(other && phase === InstancePhase.Leased && leaseRef?.uid === binding?.lease.uid)
}

/**
 * Whether a Ready or Creating member was leased or recycled before. The phase is always written together with the
 * conditions, so a manual edit shows as a mismatch.
 */
export function wasUsed({ status }: ClusterInstance): boolean {
  const phase = status?.phase ?? InstancePhase.Creating
  if (phase === InstancePhase.Creating) return Boolean(status?.readySince)
  if (phase !== InstancePhase.Ready) return false
  const ready = findCondition(status?.conditions, ConditionType.Ready)
  return ready !== undefined && (ready.status !== 'True' || ready.reason === Reason.Leased)
}

/** The lease that a member names, in either of the two fields that record it. */
export const leaseUidOf = ({ status }: ClusterInstance): string | undefined =>
  status?.leaseRef?.uid ?? status?.binding?.lease.uid
