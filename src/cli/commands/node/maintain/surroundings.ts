/**
 * Returns the name, addresses and boot ID of this machine, and the addresses of the API server. A run uses them to
 * avoid taking down a node that it depends on itself.
 */
import { lookup } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'
import { hostname, networkInterfaces } from 'node:os'
import { unbracketed } from '../../../../base/unbracketed.ts'
import type { Environment } from '../../../../config.ts'
import type { Surroundings } from '../../../../core/maintain/command/targets.ts'

export async function readSurroundings({ nodeName }: Environment, server: string): Promise<Surroundings> {
  const host = unbracketed(new URL(server).hostname)
  // Both lookups may fail without harm: behind a proxy the server's name may not resolve here, and only Linux has a boot ID.
  const [resolved, bootId] = await Promise.all([
    lookup(host, { all: true }).catch(() => []),
    readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => undefined),
  ])
  // The interface kube-ipvs0 is ignored, because kube-proxy binds the addresses of Services to it, and those can be the
  // addresses of other nodes.
  const { 'kube-ipvs0': _services, ...interfaces } = networkInterfaces()
  const addresses = Object.values(interfaces).flatMap((all = []) => all.filter(({ internal }) => !internal))
  return {
    own: [nodeName ?? hostname(), ...addresses.map(({ address }) => address)],
    ownBootId: bootId?.trim(),
    server: { host, addresses: resolved.map(({ address }) => address) },
  }
}
