/** Provides the predicates on a lease's state that planners, controllers and HTTP routes share. */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeasePhase } from '../../api/v1alpha1/cluster-lease.ts'

/** Returns the lease's phase. A lease that the operator has not seen yet has no status, and counts as Pending. */
export function phaseOf(lease: ClusterLease): LeasePhase {
  return lease.status?.phase ?? 'Pending'
}

export const isPending = (lease: ClusterLease): boolean => phaseOf(lease) === 'Pending'

/** Reports whether the lease is Pending or Bound and not being deleted. An active lease counts against the quota and reserves its alias. */
export function isActive(lease: ClusterLease): boolean {
  const phase = phaseOf(lease)
  return (phase === 'Pending' || phase === 'Bound') && lease.metadata.deletionTimestamp === undefined
}

/** Reports whether the lease has ended or is being deleted. */
export function isOver(lease: ClusterLease): boolean {
  return !isActive(lease)
}

/**
 * Returns the time until which the lease's cluster may be used, in epoch milliseconds, or undefined if it may not be
 * used now. A missing or invalid `expiresAt` denies access.
 */
export function usableUntil(lease: ClusterLease, now: number): number | undefined {
  if (!isActive(lease) || phaseOf(lease) !== 'Bound') return undefined
  const expiry = parseTimestamp(lease.status?.expiresAt)
  return expiry !== undefined && expiry > now ? expiry : undefined
}

/** Sorts leases oldest first. Leases that were created in the same second are sorted by name. */
export function byAge(a: ClusterLease, b: ClusterLease): number {
  const left = `${a.metadata.creationTimestamp ?? ''}/${a.metadata.name}`
  const right = `${b.metadata.creationTimestamp ?? ''}/${b.metadata.name}`
  return left < right ? -1 : left > right ? 1 : 0
}
