/**
 * Returns the fields that describe a lease in the audit log. `spec.metadata` is left out, because it is free text and
 * may contain secrets.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { splitType } from '../access/owner.ts'

export const leaseAuditFields = ({ metadata, spec, status }: ClusterLease): Record<string, string | undefined> => ({
  lease: metadata.name,
  pool: spec.poolRef,
  cluster: status?.clusterName,
  policy: splitType(spec.requester.type).policyName,
  identity: spec.requester.identity,
  team: spec.requester.team ?? spec.requester.identity,
})

/**
 * Returns for how many seconds a lease that ends at `now` has held its cluster, or 0 if it never had one. The time after
 * its expiry does not count, because the cluster was closed then, even if no operator ran to end the lease.
 */
export function heldSeconds({ status }: ClusterLease, now: number): number {
  const from = parseTimestamp(status?.boundAt)
  const until = Math.min(parseTimestamp(status?.endedAt) ?? now, parseTimestamp(status?.expiresAt) ?? now)
  return from === undefined ? 0 : Math.max(0, Math.floor((until - from) / 1000))
}
