import { LRUCache } from 'lru-cache'
import { type Outlook, type OutlookInput, outlookOf } from '../../core/lease/estimate.ts'
import type { Clock } from '../../kube/clock.ts'
import { usablePools } from '../server/read-object.ts'
import type { RouteDeps } from '../server/route-deps.ts'
import { type Admission, createAdmission } from './admission/admission.ts'
import { type ConnectTokens, createConnectTokens } from './connect-token.ts'
import { createLeaseAccess, type LeaseAccess } from './lease-access.ts'
import { createLeaseStore, type LeaseStore } from './lease-store.ts'
import { createLeaseUse, type LeaseUse } from './lease-use.ts'
import { createLeaseWrites, type LeaseWrites } from './lease-writes.ts'
import { createWaitTimes } from './wait-times.ts'

interface Outlooks {
  /** Returns a pool's outlook. It may be up to `OUTLOOK_MS` old, so that a burst of requests shares one computation. */
  of(pool: string): Outlook
}

const OUTLOOK_MS = 250
/** The maximum number of cached pools. A lease can name any pool, so the cache could otherwise grow without limit. */
const MANY_POOLS = 1_000

export interface LeaseServices extends RouteDeps {
  readonly store: LeaseStore
  readonly tokens: ConnectTokens
  readonly access: LeaseAccess
  readonly admission: Admission
  readonly writes: LeaseWrites
  readonly use: LeaseUse
  readonly outlooks: Outlooks
  close(): Promise<void>
}

export function createLeaseServices(route: RouteDeps): LeaseServices {
  const { deps } = route
  const { client, clock, namespace, caches } = deps
  const store = createLeaseStore({ cache: caches.leases, client, clock, namespace })
  const tokens = createConnectTokens({ ...deps, cache: caches.secrets })
  const waitTimes = createWaitTimes(caches, namespace)
  const findPolicy = (name: string) => caches.policies.get(namespace, name)
  const admission = createAdmission({
    ...deps,
    store,
    findPolicy,
    poolsOf: (principal) => usablePools(deps, principal),
  })
  const writes = createLeaseWrites({ client, clock, store, namespace, onStatusPruned: deps.onStatusPruned })
  const use = createLeaseUse({ clock, log: deps.log, store, writes })
  return {
    ...route,
    store,
    tokens,
    access: createLeaseAccess({ ...deps, cache: caches.instances }),
    admission,
    writes,
    use,
    outlooks: createOutlooks(clock, (pool) => ({
      instances: waitTimes.members(pool),
      times: waitTimes.of(pool),
      leases: store.ofPool(pool),
    })),
    async close() {
      await use.close()
      await admission.close()
      tokens.close()
      store.close()
      waitTimes.close()
    },
  }
}

/** Briefly caches each pool's outlook, which is the forecast from which the waiting time of a pending lease is estimated. */
function createOutlooks(clock: Pick<Clock, 'now'>, partsOf: (pool: string) => Omit<OutlookInput, 'now'>): Outlooks {
  const made = new LRUCache<string, { readonly at: number; readonly outlook: Outlook }>({ max: MANY_POOLS })
  return {
    of(pool) {
      const now = clock.now()
      const known = made.get(pool)
      if (known !== undefined && now - known.at < OUTLOOK_MS) return known.outlook
      const outlook = outlookOf({ ...partsOf(pool), now })
      made.set(pool, { at: now, outlook })
      return outlook
    },
  }
}
