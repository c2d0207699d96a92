/** The part of the syncer that is the guest's DNS server. */
import { SERVICES } from '../../../api/builtin/core.ts'
import { ENDPOINT_SLICES } from '../../../api/builtin/networking.ts'
import { clusterDomainOf } from '../../../core/sync/settings.ts'
import { createResponder } from '../../cluster-dns/responder.ts'
import { serveDns } from '../../cluster-dns/server.ts'
import { type HostDns, readHostDns } from '../../cluster-dns/upstream.ts'
import { zoneOf } from '../../cluster-dns/zone.ts'
import type { Frame, Part } from './frame.ts'

export function createDnsPart(
  { guest, settings, log }: Frame,
  host: HostDns = readHostDns(),
  address = settings.dnsIp.includes(':') ? '::' : '0.0.0.0',
): Part {
  const zone = zoneOf(clusterDomainOf(settings), guest.cache(SERVICES), guest.cache(ENDPOINT_SLICES))
  return {
    start: (signal) => serveDns(createResponder(zone, host, log), { address, port: settings.ports.dns }, log, signal),
  }
}
