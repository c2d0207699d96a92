/** Looks up the caller's lease by ID. Someone else's lease is indistinguishable from a missing one. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ownerKey } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import { ApiError } from '../errors.ts'
import { OBJECT_NAME } from '../server/read-object.ts'
import type { LeaseStore } from './lease-store.ts'

export async function ownLease(store: LeaseStore, principal: Principal, id: string): Promise<ClusterLease> {
  // Skip the lookup for an invalid object name.
  return requireOwn(OBJECT_NAME.test(id) ? await store.find(id) : undefined, principal)
}

/** Like `visibleOperation`, from the cache only. */
export function ownLeaseNow(store: LeaseStore, principal: Principal, id: string): ClusterLease {
  return requireOwn(store.peek(id), principal)
}

function requireOwn(lease: ClusterLease | undefined, principal: Principal): ClusterLease {
  if (lease !== undefined && ownerKey(lease.spec.requester) === ownerKey(principal)) return lease
  throw new ApiError('lease_not_found', { detail: 'You have no such lease; GET /v1/leases lists yours', field: 'id' })
}
