/**
 * Decides which leases a caller may see, use and end. Unless the caller's rule grants access, somebody else's lease
 * appears not to exist.
 */
import type { LeaseVerb } from '../../api/v1alpha1/access-policy.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ownerKey, ownerOf } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayUsePool } from '../../core/access/rule.ts'
import { ApiError } from '../errors.ts'
import { OBJECT_NAME } from '../server/read-object.ts'
import type { LeaseStore } from './lease-store.ts'

export const isOwn = (lease: ClusterLease, principal: Principal): boolean => ownerOf(lease) === ownerKey(principal)

export async function ownLease(store: LeaseStore, principal: Principal, id: string): Promise<ClusterLease> {
  return requireOwn(await find(store, id), principal)
}

/**
 * Returns the caller's own lease as the source of a fork. It is read from the API server, because another replica may
 * just have reported it as Bound.
 */
export async function sourceLease(store: LeaseStore, principal: Principal, id: string): Promise<ClusterLease> {
  return requireOwn(OBJECT_NAME.test(id) ? await store.read(id) : undefined, principal, 'from')
}

/** Returns the caller's own lease, from the cache only. */
export function ownLeaseNow(store: LeaseStore, principal: Principal, id: string): ClusterLease {
  return requireOwn(store.peek(id), principal)
}

/** Returns a lease that the caller may release: its own, or somebody else's if its rule grants `view` and `release` on that pool. */
export async function releasableLease(store: LeaseStore, principal: Principal, id: string): Promise<ClusterLease> {
  const lease = await find(store, id)
  if (lease === undefined || isOwn(lease, principal) || !oversees(principal, lease)) return requireOwn(lease, principal)
  requireVerb(principal, 'release')
  return lease
}

export const mayInspect = ({ rule }: Principal, pool: string): boolean =>
  rule.leases?.includes('inspect') === true && mayUsePool(rule, pool)

/**
 * Reports whether a lease was kept for inspection and the caller may inspect it. Only the holder can mark a lease as
 * kept, so nobody else can get into the cluster of a running job.
 */
export const isKeptFor = (lease: ClusterLease, principal: Principal): boolean =>
  lease.status?.keptAt !== undefined && mayInspect(principal, lease.spec.poolRef)

/** Returns a lease whose details the caller may read: its own, or one that was kept for inspection if its rule grants `inspect`. */
export async function readableLease(store: LeaseStore, principal: Principal, id: string): Promise<ClusterLease> {
  const lease = await find(store, id)
  if (lease?.status?.keptAt === undefined || isOwn(lease, principal)) return requireOwn(lease, principal)
  // A caller who may list the lease already knows that it exists, and so gets a 403 that names the missing verb instead of a 404.
  if (oversees(principal, lease)) requireVerb(principal, 'inspect')
  return isKeptFor(lease, principal) ? lease : requireOwn(lease, principal)
}

/** Returns the caller's own leases, and everybody's leases in the pools that the caller's rule covers. It requires the verb `view`. */
export function allVisibleLeases(store: LeaseStore, principal: Principal): ClusterLease[] {
  requireVerb(principal, 'view')
  return store.list().filter((lease) => isOwn(lease, principal) || oversees(principal, lease))
}

export const oversees = ({ rule }: Principal, { spec }: ClusterLease): boolean =>
  rule.leases?.includes('view') === true && mayUsePool(rule, spec.poolRef)

function requireVerb({ rule }: Principal, verb: LeaseVerb): void {
  if (rule.leases?.includes(verb)) return
  const detail = `Your AccessPolicy rule does not list \`${verb}\` under \`leases\`; ask an administrator to add it`
  throw new ApiError('leases_forbidden', { detail, field: 'authorization' })
}

/** Returns the lease with this ID, or undefined. An ID that is not a valid object name is not looked up. */
const find = async (store: LeaseStore, id: string): Promise<ClusterLease | undefined> =>
  OBJECT_NAME.test(id) ? await store.find(id) : undefined

function requireOwn(lease: ClusterLease | undefined, principal: Principal, field = 'id'): ClusterLease {
  if (lease !== undefined && isOwn(lease, principal)) return lease
  const detail = 'You have no such lease; GET /v1/leases lists yours'
  throw new ApiError('lease_not_found', { detail, field, hidden: lease !== undefined })
}
