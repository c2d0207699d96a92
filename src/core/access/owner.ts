/** Derives the key that identifies a lease's owner. Quotas, the queue order, listings and stored diagnostics all use this key. */
import type { ClusterLease, Requester } from '../../api/v1alpha1/cluster-lease.ts'
import { memoize } from '../../base/memoize.ts'

/**
 * Returns the same key for the same principal. The key includes the policy, because two policies may both have an identity `ci`, and
 * neither may see the other's leases. It excludes the matched claim value, so a principal that moves to another rule keeps its leases.
 */
export const ownerKey = ({ type, identity }: Pick<Requester, 'type' | 'identity'>): string =>
  `${splitType(type).policyName}/${identity}`

/** It is memoized, as `teamOf` is, because every assignment looks up each lease of a queue by these keys. */
export const ownerOf = memoize(({ spec }: ClusterLease): string => ownerKey(spec.requester))

/**
 * Returns the same key for the same team. A named team spans policies, so that its people and its CI jobs share one
 * limit. Its key begins with a slash, so that no identity can pass for it.
 */
export const teamKey = (requester: Pick<Requester, 'type' | 'identity' | 'team'>): string =>
  requester.team === undefined ? ownerKey(requester) : `/${requester.team}`

export const teamOf = memoize(({ spec }: ClusterLease): string => teamKey(spec.requester))

/** Returns the name of a lease's team as people read it. */
export const teamNameOf = ({ spec: { requester } }: ClusterLease): string => requester.team ?? requester.identity

/** Splits a `requester.type`, which is `<policy>` or `<policy>:<matched claim value>`. A policy's name never contains a colon. */
export function splitType(type: string): { readonly policyName: string; readonly value?: string } {
  const colon = type.indexOf(':')
  return colon === -1 ? { policyName: type } : { policyName: type.slice(0, colon), value: type.slice(colon + 1) }
}

/**
 * The owner key under which the index of diagnostics bundles is stored. No real owner has this key. A bundle outlives
 * its lease and can be found only by its owner's key, so an index entry records the owner and pool of each bundle.
 */
export const BUNDLE_INDEX = 'index'
