/** Leases by the IDs of the keys that their clusters sign ServiceAccount tokens with. Built on demand. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { usableUntil } from '../../core/lease/lease-state.ts'
import type { Clock } from '../../kube/clock.ts'
import type { LeaseStore } from '../leases/lease-store.ts'

export interface Issuers {
  readonly leases: readonly ClusterLease[]
  /** False if some cluster did not answer. */
  readonly complete: boolean
}

export interface IssuerIndexDeps {
  readonly store: Pick<LeaseStore, 'list' | 'peek' | 'onAnyChange'>
  readonly clock: Clock
  keyIds(lease: ClusterLease): Promise<readonly unknown[]>
}

/** Short, so that a new key or a cluster that is back is noticed. */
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
  // A newly bound cluster may share a key with another, which must not be shown its tokens.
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
  // One cluster that is down must not fail the requests for another.
  const results = await Promise.allSettled(
    leases.map(async (lease) => {
      for (const id of new Set(await keyIds(lease))) byKey.set(id, [...(byKey.get(id) ?? []), lease])
    }),
  )
  return { byKey, complete: results.every(({ status }) => status === 'fulfilled') }
}
