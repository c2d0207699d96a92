/**
 * Who has a member when its own status does not say so. A status can be changed by hand, restored from a backup or cut down by
 * an API server; the lease holds the same binding, so the member is never taken from whoever uses it, nor given to another.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { InstancePhase, LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'

/** The member that a lease is bound to, by UID; undefined unless the lease is Bound. */
export const heldBy = ({ status }: ClusterLease): string | undefined =>
  status?.phase === LeasePhase.Bound ? status.binding?.instance.uid : undefined

/** The member that a lease has, or had until it ended, by UID. One that was only chosen was never used. */
export function takenBy({ status }: ClusterLease): string | undefined {
  const { phase = LeasePhase.Pending, boundAt, binding } = status ?? {}
  const took = phase === LeasePhase.Bound || (phase !== LeasePhase.Pending && Boolean(boundAt))
  return took ? binding?.instance.uid : undefined
}

/**
 * Of the leases that are bound to the instance the one that it names itself, else the one that was first; without any, one that
 * had it.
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

/** Whether the instance says of itself that this lease has it. */
export const isLeasedTo = (instance: ClusterInstance, lease: ClusterLease): boolean =>
  instance.status?.phase === InstancePhase.Leased &&
  instance.status.leaseRef?.uid === lease.metadata.uid &&
  names(instance, lease)

/**
 * Whether the record of a member is to be put right from the lease that is bound to it. Not when the member is on its way out,
 * and not when it is whole and names another lease: then this one has lost it.
 */
export function isToBeMended(instance: ClusterInstance, lease: ClusterLease): boolean {
  const { phase, leaseRef, binding } = instance.status ?? {}
  if (phase === InstancePhase.Recycling || phase === InstancePhase.Quarantined) return false
  if (isLeasedTo(instance, lease)) return false
  const other = binding?.instance.uid === instance.metadata.uid && binding?.lease.uid !== lease.metadata.uid
  return !(other && phase === InstancePhase.Leased && leaseRef?.uid === binding?.lease.uid)
}

/**
 * Whether a member that calls itself free, or new, was in use or on its way out before. Each phase is written together with its
 * conditions, so a phase that somebody changed by hand does not fit them.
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
