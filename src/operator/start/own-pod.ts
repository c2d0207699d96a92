/** What the operator's own pod tells about the network of the host. */
import { getServers } from 'node:dns'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { OwnPod } from '../../backends/parts/pods/host-backend.ts'

export function readOwnPod(): OwnPod {
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  return {
    addresses: interfaces.filter(({ internal }) => !internal).map(({ address }) => address),
    // A policy can name neither a zone nor, for DNS, another port.
    resolvers: getServers().filter((address) => isIP(address) !== 0 && !address.includes('%')),
  }
}
