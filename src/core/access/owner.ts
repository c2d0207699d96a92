/** Lease ownership: the key for quota, queue order, listings and stored diagnostics. */
import type { ClusterLease, Requester } from '../../api/v1alpha1/cluster-lease.ts'

/**
 * Returns the same key for the same principal. The key includes the policy, because two policies may both have an identity `ci`, and
 * neither may see the other's leases. It excludes the matched claim value, so a principal that moves to another rule keeps its leases.
 */
export const ownerKey = ({ type, identity }: Pick<Requester, 'type' | 'identity'>): string =>
  `${splitType(type).policyName}/${identity}`

export const ownerOf = ({ spec }: ClusterLease): string => ownerKey(spec.requester)

/** `requester.type` is `<policy>` or `<policy>:<matched claim value>`; no policy has a colon in its name. */
export function splitType(type: string): { readonly policyName: string; readonly value?: string } {
  const colon = type.indexOf(':')
  return colon === -1 ? { policyName: type } : { policyName: type.slice(0, colon), value: type.slice(colon + 1) }
}

/** A bundle is found only by its owner's key, and outlives its lease. An entry under this key, which is nobody's, names its owner and pool. */
export const BUNDLE_INDEX = 'index'
