/** Limits the concurrent proxy requests of a lease holder, across all its leases. */
import { ownerOf } from '../../core/access/owner.ts'
import type { LeaseServices } from '../leases/lease-services.ts'
import { createShares } from '../server/shares.ts'
import { streamOf } from './route.ts'
import { ConnectError, type Refusal } from './status-body.ts'

/**
 * Counts a request against the lease holder's limit, and returns the function to call when the request ends.
 * @throws ConnectError if the holder has too many requests or tunnels open.
 */
export type TakePlace = (leaseName: string, isUpgrade: boolean, target: string) => () => void

/**
 * Reports whether a request is an exec, attach, port-forward or proxy request. Only such upgraded connections count as
 * tunnels, because Java clients also open a WebSocket for every watch and log.
 */
const leadsIntoCluster = (target: string): boolean => (streamOf(target) ?? 'log') !== 'log'

const TOO_MANY_TUNNELS: Refusal = {
  status: 503,
  message:
    'too many exec, attach and port-forward sessions are open on your leases; close some, or try again in a moment',
  outcome: 'backend_error',
  reason: 'upgrade_capacity',
  retryAfterSeconds: 5,
}
const TOO_MANY_REQUESTS: Refusal = {
  status: 429,
  message: 'too many requests and watches are open on your leases; close some, or try again in a moment',
  outcome: 'backend_error',
  reason: 'request_capacity',
  retryAfterSeconds: 1,
}

export function createPlaces({ limits, store }: LeaseServices): TakePlace {
  const tunnels = createShares(limits.tunnels)
  const requests = createShares(limits.proxiedRequests)
  return (leaseName, isUpgrade, target) => {
    const lease = store.peek(leaseName)
    const isTunnel = isUpgrade && leadsIntoCluster(target)
    const free = (isTunnel ? tunnels : requests).take(lease === undefined ? leaseName : ownerOf(lease))
    if (free === undefined) throw new ConnectError(isTunnel ? TOO_MANY_TUNNELS : TOO_MANY_REQUESTS)
    return free
  }
}
