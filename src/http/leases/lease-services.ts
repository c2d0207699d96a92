import { usablePools } from '../server/read-object.ts'
import type { RouteDeps } from '../server/route-deps.ts'
import { type Admission, createAdmission } from './admission/admission.ts'
import { type ConnectTokens, createConnectTokens } from './connect-token.ts'
import { createLeaseAccess, type LeaseAccess } from './lease-access.ts'
import { createLeaseStore, type LeaseStore } from './lease-store.ts'
import { createLeaseUse, type LeaseUse } from './lease-use.ts'
import { createLeaseWrites, type LeaseWrites } from './lease-writes.ts'
import type { Outlooks } from './outlook-cache.ts'
import { createOutlooks } from './outlook-cache.ts'
import { createWaitTimes } from './wait-times.ts'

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
