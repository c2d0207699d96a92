import { usableUntil } from '../../core/lease/lease-state.ts'
import type { LeaseServices } from '../leases/lease-services.ts'
import { createAuthorize } from './authorize.ts'
import { createGuests } from './guest.ts'
import { createPlaces } from './places.ts'
import { type ConnectProxy, createConnectProxy } from './proxy.ts'
import { createServiceAccounts } from './service-accounts.ts'
import { createConnectSessions } from './sessions.ts'
import { createProxyShutdown } from './shutdown.ts'

export function createLeaseProxy(leases: LeaseServices): ConnectProxy {
  const { deps, store, writes, tokens, limits, metrics } = leases
  const { clock, log, random } = deps
  const guests = createGuests(deps.guestKubeconfig)
  const instances = new Map<string, string>()
  const authorize = createAuthorize({
    ...leases,
    clock,
    accounts: createServiceAccounts(clock, limits.dialTimeoutMs),
    notReady: () => deps.notReady?.(),
    connect(leaseName, instanceName) {
      instances.set(leaseName, instanceName)
      return guests.get(instanceName)
    },
  })
  const sessions = createConnectSessions(clock, {
    usableUntil(name) {
      const lease = store.peek(name)
      return lease === undefined ? undefined : usableUntil(lease, clock.now())
    },
    onEnded(name) {
      const instance = instances.get(name)
      instances.delete(name)
      if (instance !== undefined) guests.drop(instance)
    },
  })
  const unsubscribe = store.onAnyChange((name) => sessions.review(name))
  const stopReviewingTokens = tokens.onChange(sessions.reviewToken)
  const proxy = createConnectProxy({
    clock,
    log,
    random,
    guests,
    sessions,
    shutdown: createProxyShutdown({ clock, log, recordCut: writes.recordCut }),
    use: leases.use,
    metrics,
    limits,
    authorize,
    takePlace: createPlaces(leases),
    refusals: leases.refusals,
    leaseOfToken: tokens.leaseOf,
  })
  return {
    ...proxy,
    close() {
      unsubscribe()
      stopReviewingTokens()
      proxy.close()
    },
  }
}
