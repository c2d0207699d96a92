/** Lease ownership: the key for quota, queue order, listings and stored diagnostics. */
import type { ClusterLease, Requester } from '../../api/v1alpha1/cluster-lease.ts'

/**
 * The same principal has the same key. The policy is part of it: two policies may both know a `ci`, and neither may see the
 * leases of the other. The matched claim value is not: a principal that moves to another rule keeps its leases.
 */
export const ownerKey = ({ type, identity }: Pick<Requester, 'type' | 'identity'>): string =>
  `${splitType(type).policyName}/${identity}`

export const ownerOf = ({ spec }: ClusterLease): string => ownerKey(spec.requester)

/** `requester.type` is `<policy>` or `<policy>:<matched claim value>`; no policy has a colon in its name. */
export function splitType(type: string): { readonly policyName: string; readonly value?: string } {
  const colon = type.indexOf(':')
  return colon === -1 ? { policyName: type } : { policyName: type.slice(0, colon), value: type.slice(colon + 1) }
}
