/** Returns the IP addresses and DNS resolvers of the operator's own pod, which show how the host cluster's network is set up. */
import { getServers } from 'node:dns'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { OwnPod } from '../../backends/parts/pods/host-backend.ts'

export function readOwnPod(): OwnPod {
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  return {
    addresses: interfaces.filter(({ internal }) => !internal).map(({ address }) => address),
    // Keep only plain IP addresses. Kobe's NetworkPolicies cannot name a resolver that has an IPv6 zone or a non-standard port.
    resolvers: getServers().filter((address) => isIP(address) !== 0 && !address.includes('%')),
  }
}
