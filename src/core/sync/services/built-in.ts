/**
 * Maintains the guest's Services `default/kubernetes` and `kube-system/kube-dns`. They get no host copies. Their
 * cluster IPs are those of the host Services in front of the member's API server and DNS server.
 */
import { ENDPOINTS, type Endpoints, SERVICES, type Service } from '../../../api/builtin/core.ts'
import { ENDPOINT_SLICES, type EndpointSlice, SERVICE_NAME_LABEL } from '../../../api/builtin/networking.ts'
import type { ObjectMeta } from '../../../api/resource.ts'
import type { Action, Plan } from '../plan.ts'
import { planAddress, unparked } from './address.ts'
import { ensure } from './ensure.ts'
import type { ServiceContext } from './host-copy.ts'

export const BUILT_IN = [
  {
    namespace: 'default',
    name: 'kubernetes',
    address: 'apiIp',
    labels: { component: 'apiserver', provider: 'kubernetes' },
    ports: [{ name: 'https', port: 443, protocol: 'TCP' }],
  },
  {
    namespace: 'kube-system',
    name: 'kube-dns',
    address: 'dnsIp',
    labels: { 'k8s-app': 'kube-dns' },
    ports: [
      { name: 'dns', port: 53, protocol: 'UDP' },
      { name: 'dns-tcp', port: 53, protocol: 'TCP' },
    ],
  },
] as const

type BuiltIn = (typeof BUILT_IN)[number]

export const builtInOf = ({ namespace, name }: ObjectMeta): BuiltIn | undefined =>
  BUILT_IN.find((one) => one.namespace === namespace && one.name === name)

export const isBuiltIn = (metadata: ObjectMeta): boolean => builtInOf(metadata) !== undefined

/** The guest's stored objects for one built-in Service. All three have the Service's name. */
export interface BuiltInObjects {
  readonly service: Service | undefined
  readonly endpoints: Endpoints | undefined
  readonly slice: EndpointSlice | undefined
}

export function planBuiltIn(builtIn: BuiltIn, stored: BuiltInObjects, { settings }: ServiceContext): Plan {
  const { namespace, name, ports } = builtIn
  const ip = settings[builtIn.address]
  const endpoints = {
    metadata: { namespace, name, labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } },
    subsets: [{ addresses: [{ ip }], ports }],
  }
  const slice = {
    metadata: { namespace, name, labels: { [SERVICE_NAME_LABEL]: name } },
    addressType: ip.includes(':') ? 'IPv6' : 'IPv4',
    endpoints: [{ addresses: [ip], conditions: { ready: true } }],
    ports,
  }
  return {
    actions: [
      ...planOwnService(builtIn, ip, stored.service),
      ...ensure({ side: 'guest', type: ENDPOINTS }, endpoints, stored.endpoints),
      ...ensure({ side: 'guest', type: ENDPOINT_SLICES }, slice, stored.slice),
    ],
  }
}

/**
 * Returns the actions that give a built-in Service the right cluster IP and spec. The guest's API server gives
 * `default/kubernetes` the first IP of the Service range, which would lead to the host's API server.
 */
function planOwnService({ namespace, name, labels, ports }: BuiltIn, clusterIP: string, stored?: Service): Action[] {
  const spec = { type: 'ClusterIP', clusterIP, ports }
  if (stored !== undefined) {
    const { type, selector } = unparked(stored).spec ?? {}
    const moves = type === 'ExternalName' ? [] : planAddress(stored, { clusterIP })
    // A Service that has a selector is rewritten below, because the guest's controllers would fight the syncer over its endpoints.
    if (moves.length > 0 || (type === 'ClusterIP' && selector === undefined)) return moves
  }
  return ensure({ side: 'guest', type: SERVICES }, { metadata: { namespace, name, labels }, spec }, stored)
}
