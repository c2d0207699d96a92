/** This replica's view of leases, indexed by requester and by pool. */

import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { ownerOf } from '../../core/access/owner.ts'
import { isOver, usableUntil } from '../../core/lease/lease-state.ts'
import { createObjectStore, type ObjectStore, type ObjectStoreDeps } from '../server/object-store.ts'
import { createLeaseNames } from './lease-names.ts'

export interface LeaseStore extends ObjectStore<ClusterLease> {
  /** The leases of one principal (`ownerKey`). */
  ofRequester(key: string): ClusterLease[]
  ofPool(pool: string): ClusterLease[]
  /** The store has every lease that existed at this resourceVersion and still exists. Empty if unknown. */
  knownUpTo(): string
  /** Rereads a lease that looks pending or overdue: another replica may have told the caller that it is bound or extended. */
  recheck(lease: ClusterLease): Promise<ClusterLease>
}

type LeaseStoreDeps = Omit<ObjectStoreDeps<ClusterLease>, 'type'>

const poolOf = ({ spec }: ClusterLease): string => spec.poolRef

export function createLeaseStore(deps: LeaseStoreDeps): LeaseStore {
  const byRequester = createLeaseNames(ownerOf)
  const byPool = createLeaseNames(poolOf)
  const store = createObjectStore<ClusterLease>(
    { ...deps, type: CLUSTER_LEASES },
    {
      appeared(lease) {
        for (const names of [byRequester, byPool]) names.add(lease)
      },
      vanished(lease) {
        for (const names of [byRequester, byPool]) names.remove(lease)
      },
    },
  )
  const named = (names: Iterable<string>): ClusterLease[] =>
    [...names].map(store.peek).filter((lease) => lease !== undefined)
  return {
    ...store,
    ofRequester: (key) => named(byRequester.of(key)).filter((lease) => ownerOf(lease) === key),
    ofPool: (pool) => named(byPool.of(pool)).filter((lease) => poolOf(lease) === pool),
    async recheck(lease) {
      if (usableUntil(lease, deps.clock.now()) !== undefined || isOver(lease)) return lease
      const current = await store.refresh(lease.metadata.name)
      return current?.metadata.uid === lease.metadata.uid ? current : lease
    },
    knownUpTo: () => deps.cache.lastResourceVersion?.() ?? '',
  }
}
