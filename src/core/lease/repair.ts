/**
 * Repairs the incomplete status of a Bound lease, so that the lease does not end because of it. Writing the missing
 * fields back undoes a manual edit, and reveals an outdated CRD that prunes them.
 */
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { expiryOf, leaseStatusOf } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'

/** Returns the lease's status with a missing field restored, or undefined if nothing is missing or nothing can be recovered. */
export function repairedStatus(observed: LeaseObserved, now: number): LeaseStatus | undefined {
  const { lease, bound } = observed
  const status = leaseStatusOf(lease)
  const binding = bound.state === 'found' ? bound.instance.status?.binding : undefined
  if ((!status.binding || !status.clusterName) && binding?.lease.uid === lease.metadata.uid)
    return { ...status, binding, clusterName: binding.instance.name }
  if (parseTimestamp(status.expiresAt) === undefined && expiryOf(observed) > 0)
    return { ...status, expiresAt: formatTimestamp(expiryOf(observed)) }
  if (lease.spec.idleTimeout !== undefined && !status.lastHeartbeat)
    return { ...status, lastHeartbeat: formatTimestamp(now) }
  return undefined
}
