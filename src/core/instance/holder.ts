/**
 * Finds a member's lease when the member's status does not name it. A status can be edited, restored from a backup or
 * pruned. The lease has a copy of the binding, so the member is neither taken from its user nor given to another.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { InstancePhase, LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'

/** Returns the UID of the member that a lease is bound to, or undefined if the lease is not Bound. */
export const heldBy = ({ status }: ClusterLease): string | undefined =>
  status?.phase === LeasePhase.Bound ? status.binding?.instance.uid : undefined

/**
 * Returns the UID of the member that a lease is using, or was using until it ended. A member that was only reserved for
 * the lease does not count, because it was never handed out.
 */
export function takenBy({ status }: ClusterLease): string | undefined {
  const { phase = LeasePhase.Pending, boundAt, binding } = status ?? {}
  const took = phase === LeasePhase.Bound || (phase !== LeasePhase.Pending && Boolean(boundAt))
  return took ? binding?.instance.uid : undefined
}

/**
 * Returns the lease that is using or has used the instance. If there are several, it prefers the Bound lease that the
 * instance names, then the one that was bound first, then one that has ended.
 */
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
 * Reports whether a member's status must be restored from its Bound lease. It returns false if the member is Recycling
 * or Quarantined, or if its status consistently names another lease.
 */
export function needsRepair(instance: ClusterInstance, lease: ClusterLease): boolean {
  const { phase, leaseRef, binding } = instance.status ?? {}
  if (phase === InstancePhase.Recycling || phase === InstancePhase.Quarantined) return false
  if (isLeasedTo(instance, lease)) return false
  const other = binding?.instance.uid === instance.metadata.uid && binding?.lease.uid !== lease.metadata.uid
  return !(other && phase === InstancePhase.Leased && leaseRef?.uid === binding?.lease.uid)
}

/**
 * Reports whether a member in phase Ready or Creating has been in a later phase before. Kobe always writes the phase
 * together with the conditions, so a phase that was edited by hand does not match them.
 */
export function wasUsed({ status }: ClusterInstance): boolean {
  const phase = status?.phase ?? InstancePhase.Creating
  if (phase === InstancePhase.Creating) return Boolean(status?.readySince)
  if (phase !== InstancePhase.Ready) return false
  const ready = findCondition(status?.conditions, ConditionType.Ready)
  return ready !== undefined && (ready.status !== 'True' || ready.reason === Reason.Leased)
}

/** Returns the UID of the lease that a member's status names, from `leaseRef` or else from `binding`. */
export const leaseUidOf = ({ status }: ClusterInstance): string | undefined =>
  status?.leaseRef?.uid ?? status?.binding?.lease.uid
