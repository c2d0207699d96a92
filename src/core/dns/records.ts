/**
 * Builds the DNS records of a guest's cluster domain, following the Kubernetes DNS specification 1.1.0:
 * - `SERVICE.NAMESPACE.svc` has A, AAAA and SRV records for the cluster IP, or for the ready endpoints of a headless
 *   Service. An ExternalName Service has a CNAME.
 * - `HOSTNAME.SERVICE.NAMESPACE.svc` has the A or AAAA record of one endpoint.
 * - `_PORT._PROTOCOL.SERVICE.NAMESPACE.svc` has SRV records.
 * - `1-2-3-4.NAMESPACE.pod` has an A or AAAA record for the address in the name.
 * - The reverse name of an address has PTR records.
 */

import type { Service } from '../../api/builtin/core.ts'
import type { Endpoint, EndpointSlice } from '../../api/builtin/networking.ts'
import { reverseName, undashed } from './addresses.ts'

export type DnsRecord = { readonly name: string; readonly ttl: number } & (
  | { readonly type: 'A' | 'AAAA' | 'CNAME' | 'PTR'; readonly data: string }
  | { readonly type: 'TXT'; readonly data: string }
  | { readonly type: 'SRV'; readonly data: { priority: number; weight: number; port: number; target: string } }
  | { readonly type: 'SOA'; readonly data: Soa }
)

interface Soa {
  mname: string
  rname: string
  serial: number
  refresh: number
  retry: number
  expire: number
  minimum: number
}

/** The guest's Services and EndpointSlices, as the caches hold them. */
export interface Zone {
  /** The cluster domain, such as `cluster.local`. */
  readonly domain: string
  service(namespace: string, name: string): Service | undefined
  hasServices(namespace: string): boolean
  slicesOf(namespace: string, service: string): readonly EndpointSlice[]
  /** Returns the Services whose cluster IP or endpoints have this reverse name, such as `3.2.1.10.in-addr.arpa`. */
  servicesAt(reverse: string): readonly Service[]
}

const TTL_SECONDS = 5
const SPECIFICATION = '1.1.0'

export const isWithin = (name: string, domain: string): boolean => name === domain || name.endsWith(`.${domain}`)

/**
 * Returns all records of a lower-case name, or undefined if the name does not exist. A name that exists must not get
 * NXDOMAIN just because it lacks records, since musl takes NXDOMAIN for one address family as the answer for both.
 */
export function recordsOf(name: string, zone: Zone): readonly DnsRecord[] | undefined {
  if (!isWithin(name, zone.domain)) return reverseRecords(name, zone)
  if (name === zone.domain) return [soaOf(zone)]
  const [kind, namespace, ...rest] = name
    .slice(0, -zone.domain.length - 1)
    .split('.')
    .reverse()
  if (namespace === undefined) return topRecords(name, kind)
  if (kind === 'pod') return podRecords(name, rest)
  return kind === 'svc' ? namespaceRecords(name, namespace, rest, zone) : undefined
}

const reverseRecords = (name: string, zone: Zone): readonly DnsRecord[] | undefined =>
  name.endsWith('.arpa') ? some(zone.servicesAt(name).flatMap((one) => pointers(name, one, zone))) : undefined

/** Returns the zone's SOA record, which tells resolvers how long they may cache that a name or a type does not exist. */
export function soaOf({ domain }: Zone): DnsRecord {
  const timers = { serial: 1, refresh: 7200, retry: 1800, expire: 86_400, minimum: TTL_SECONDS }
  const data = { mname: `ns.dns.${domain}`, rname: `hostmaster.${domain}`, ...timers }
  return { name: domain, ttl: TTL_SECONDS, type: 'SOA', data }
}

const some = (records: readonly DnsRecord[]): readonly DnsRecord[] | undefined =>
  records.length > 0 ? records : undefined

function topRecords(name: string, label: string | undefined): readonly DnsRecord[] | undefined {
  if (label === 'dns-version') return [{ name, ttl: TTL_SECONDS, type: 'TXT', data: SPECIFICATION }]
  return label === 'svc' || label === 'pod' ? [] : undefined
}

function podRecords(name: string, [label, ...more]: readonly string[]): readonly DnsRecord[] | undefined {
  if (label === undefined) return []
  const address = more.length === 0 ? undashed(label) : undefined
  return address === undefined ? undefined : [addressRecord(name, address)]
}

function namespaceRecords(
  name: string,
  namespace: string,
  [serviceName, ...labels]: readonly string[],
  zone: Zone,
): readonly DnsRecord[] | undefined {
  if (serviceName === undefined) return zone.hasServices(namespace) ? [] : undefined
  const service = zone.service(namespace, serviceName)
  if (service === undefined) return undefined
  const { type, externalName = '' } = service.spec ?? {}
  if (type !== 'ExternalName') return serviceRecords(name, labels, service, zone)
  const data = externalName.replace(/\.$/, '')
  return labels.length === 0 ? [{ name, ttl: TTL_SECONDS, type: 'CNAME', data }] : undefined
}

function serviceRecords(
  name: string,
  labels: readonly string[],
  service: Service,
  zone: Zone,
): readonly DnsRecord[] | undefined {
  const targets = targetsOf(service, zone)
  const [first, second] = labels
  if (first === undefined) {
    return some([...addressRecords(name, targets), ...srvRecords(name, targets, () => true)])
  }
  if (labels.length > 2) return undefined
  if (second === undefined) {
    const named = endpointsOf(service, zone).filter((target) => target.name === name)
    return some(addressRecords(name, named))
  }
  const isAsked = ({ name: port = '', protocol = 'TCP' }: Port): boolean =>
    port !== '' && second === `_${port}` && first === `_${protocol.toLowerCase()}`
  return some(srvRecords(name, targets, isAsked))
}

interface Port {
  readonly name?: string
  readonly protocol?: string
  readonly port?: number
}

/** One address of a Service or endpoint, with its DNS name and ports. */
interface Target {
  readonly name: string
  readonly address: string
  readonly ports: readonly Port[]
}

const nameOf = ({ metadata }: Service, { domain }: Zone): string =>
  `${metadata.name}.${metadata.namespace}.svc.${domain}`

function targetsOf(service: Service, zone: Zone): readonly Target[] {
  const { clusterIP, ports = [] } = service.spec ?? {}
  if (clusterIP === 'None') return endpointsOf(service, zone)
  return clusterIP ? [{ name: nameOf(service, zone), address: clusterIP, ports }] : []
}

function endpointsOf(service: Service, zone: Zone): readonly Target[] {
  const { namespace = '', name } = service.metadata
  const isPublished = ({ conditions }: Endpoint): boolean =>
    service.spec?.publishNotReadyAddresses === true || conditions?.ready !== false
  const slices = zone.slicesOf(namespace, name).filter(({ addressType }) => addressType !== 'FQDN')
  return slices.flatMap(({ endpoints, ports }) =>
    (endpoints ?? []).filter(isPublished).flatMap(({ addresses, hostname }) =>
      addresses.map((address) => ({
        name: `${hostname ?? address.replace(/[.:]/g, '-')}.${nameOf(service, zone)}`,
        address,
        ports: ports ?? [],
      })),
    ),
  )
}

const addressRecord = (name: string, data: string): DnsRecord => ({
  name,
  ttl: TTL_SECONDS,
  type: data.includes(':') ? 'AAAA' : 'A',
  data,
})

/** Returns one record for each distinct address. An endpoint appears twice while it moves from one EndpointSlice to another. */
const addressRecords = (name: string, targets: readonly Target[]): DnsRecord[] =>
  [...new Set(targets.map(({ address }) => address))].map((address) => addressRecord(name, address))

function srvRecords(name: string, targets: readonly Target[], isAsked: (port: Port) => boolean): DnsRecord[] {
  const found = new Map<string, { port: number; target: string }>()
  for (const { name: target, ports } of targets) {
    // The pods of a headless Service without ports are still listed, with port 0: StatefulSets find their peers that way.
    for (const { port = 0 } of (ports.length > 0 ? ports : [{}]).filter(isAsked)) {
      found.set(`${target}:${port}`, { port, target })
    }
  }
  const weight = Math.max(1, Math.floor(100 / found.size))
  return [...found.values()].map((one) => ({
    name,
    ttl: TTL_SECONDS,
    type: 'SRV',
    data: { priority: 0, weight, ...one },
  }))
}

function pointers(name: string, service: Service, zone: Zone): DnsRecord[] {
  const targets = targetsOf(service, zone).filter(({ address }) => reverseName(address) === name)
  return [...new Set(targets.map((target) => target.name))].map((data) => ({
    name,
    ttl: TTL_SECONDS,
    type: 'PTR',
    data,
  }))
}
