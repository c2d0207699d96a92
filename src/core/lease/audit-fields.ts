/**
 * Returns the fields that describe a lease in the audit log. `spec.metadata` is left out, because it is free text and
 * may contain secrets.
 */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { splitType } from '../access/owner.ts'

export const leaseAuditFields = ({ metadata, spec, status }: ClusterLease): Record<string, string | undefined> => ({
  lease: metadata.name,
  pool: spec.poolRef,
  cluster: status?.clusterName,
  policy: splitType(spec.requester.type).policyName,
  identity: spec.requester.identity,
})
