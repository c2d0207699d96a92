/** Finds leases by the ID of the key with which their cluster signs ServiceAccount tokens. The index is built on demand. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { usableUntil } from '../../core/lease/lease-state.ts'
import type { Clock } from '../../kube/clock.ts'
import type { LeaseStore } from '../leases/lease-store.ts'

export interface Issuers {
  readonly leases: readonly ClusterLease[]
  /** False if some leased cluster did not report its keys, in which case `leases` may be incomplete. */
  readonly complete: boolean
}

export interface IssuerIndexDeps {
  readonly store: Pick<LeaseStore, 'list' | 'peek' | 'onAnyChange'>
  readonly clock: Clock
  keyIds(lease: ClusterLease): Promise<readonly unknown[]>
}

/** How long the index is reused. It is short so that a new key, or a cluster that answers again, is noticed soon. */
const TTL_MS = 1_000

export function createIssuerIndex({ store, clock, keyIds }: IssuerIndexDeps): (keyId: string) => Promise<Issuers> {
  const isUsable = (lease: ClusterLease | undefined): lease is ClusterLease =>
    lease !== undefined && usableUntil(lease, clock.now()) !== undefined
  const build = () => {
    const leases = store.list().filter(isUsable)
    return {
      uids: new Set(leases.map(({ metadata }) => metadata.uid)),
      keys: readKeys(leases, keyIds),
      until: clock.monotonic() + TTL_MS,
    }
  }
  let index: ReturnType<typeof build> | undefined
  // The index is dropped when a new lease becomes usable. Its cluster may have the same key ID as another one, and a
  // stale index would send its tokens to that other cluster.
  store.onAnyChange((name) => {
    const lease = index && store.peek(name)
    if (isUsable(lease) && !index?.uids.has(lease.metadata.uid)) index = undefined
  })
  return async (keyId) => {
    if (index === undefined || clock.monotonic() >= index.until) index = build()
    const { byKey, complete } = await index.keys
    const leases = (byKey.get(keyId) ?? []).flatMap(({ metadata }) => {
      const current = store.peek(metadata.name)
      return isUsable(current) && current.metadata.uid === metadata.uid ? [current] : []
    })
    return { leases, complete }
  }
}

async function readKeys(leases: readonly ClusterLease[], keyIds: IssuerIndexDeps['keyIds']) {
  const byKey = new Map<unknown, ClusterLease[]>()
  // Failures are tolerated, because one cluster that is down must not fail the requests for other clusters.
  const results = await Promise.allSettled(
    leases.map(async (lease) => {
      for (const id of new Set(await keyIds(lease))) byKey.set(id, [...(byKey.get(id) ?? []), lease])
    }),
  )
  return { byKey, complete: results.every(({ status }) => status === 'fulfilled') }
}
