/** Gives access to this replica's cached leases, indexed by requester and by pool. */

import { LRUCache } from 'lru-cache'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { ownerOf } from '../../core/access/owner.ts'
import { isOver, usableUntil } from '../../core/lease/lease-state.ts'
import type { Clock } from '../../kube/clock.ts'
import { createObjectStore, type ObjectStore, type ObjectStoreDeps } from '../server/object-store.ts'

export interface LeaseStore extends ObjectStore<ClusterLease> {
  /** Returns the leases of the caller whose `ownerKey` is `key`. */
  ofRequester(key: string): readonly ClusterLease[]
  ofPool(pool: string): readonly ClusterLease[]
  /**
   * Returns the resourceVersion that the cache has reached, or '' if it is unknown. The store has every lease that
   * existed at that version and still exists.
   */
  knownUpTo(): string
  /** Reports whether the watch has seen the deletion of the lease that was created for this entry of an admission record. */
  wasDeleted(admission: string): boolean
  /**
   * Returns the lease, read again from the API server if it looks pending or past its expiry. Another replica may
   * already have told the caller that it is bound or extended.
   */
  recheck(lease: ClusterLease): Promise<ClusterLease>
}

/**
 * How many deleted leases are remembered. Forgetting one is harmless: it only counts against the quota until its
 * admission entry expires.
 */
const MAX_DELETIONS = 2_000

export function createLeaseStore(deps: ObjectStoreDeps<ClusterLease> & { readonly clock: Clock }): LeaseStore {
  const { cache, namespace } = deps
  const store = createObjectStore(deps)
  const indexBy = (index: string, keyOf: (lease: ClusterLease) => string) => {
    cache.addIndex(index, (lease) => (lease.metadata.namespace === namespace ? [keyOf(lease)] : []))
    return (key: string): readonly ClusterLease[] => cache.byIndex(index, key)
  }
  const deleted = new LRUCache<string, true>({ maxSize: MAX_DELETIONS, sizeCalculation: () => 1 })
  const unsubscribe = cache.on(({ type, object }) => {
    const admission = object.metadata.annotations?.[Annotation.admission]
    if (type === 'DELETED' && admission !== undefined) deleted.set(admission, true)
  })
  return {
    ...store,
    ofRequester: indexBy('http-requester', ownerOf),
    ofPool: indexBy('http-pool', ({ spec }) => spec.poolRef),
    async recheck(lease) {
      if (usableUntil(lease, deps.clock.now()) !== undefined || isOver(lease)) return lease
      const current = await store.refresh(lease.metadata.name)
      return current?.metadata.uid === lease.metadata.uid ? current : lease
    },
    knownUpTo: () => cache.lastResourceVersion(),
    wasDeleted: (admission) => deleted.has(admission),
    close() {
      unsubscribe()
      store.close()
    },
  }
}
