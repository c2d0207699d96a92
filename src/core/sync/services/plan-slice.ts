/**
 * Copies the EndpointSlices of Services that have a cluster IP but no selector to the host. For a Service with a
 * selector, the host creates its own slices.
 */

import type { Service } from '../../../api/builtin/core.ts'
import { ENDPOINT_SLICES, type EndpointSlice, SERVICE_NAME_LABEL } from '../../../api/builtin/networking.ts'
import { guestOf, type HostPlace, hostMetadata, hostNameOf } from '../names.ts'
import { NOTHING, type Pair, type Plan, removeFromHost } from '../plan.ts'
import { unparked } from './address.ts'
import { isBuiltIn } from './built-in.ts'
import { ensure } from './ensure.ts'
import { hasSelector, needsAddress } from './host-copy.ts'

const HOST = { side: 'host', type: ENDPOINT_SLICES } as const

/**
 * Plans the host copy of a guest's EndpointSlice.
 * @param service the guest's Service that the slice belongs to
 */
export function planSlice(
  { guest, host: hostCopy }: Pair<EndpointSlice>,
  service: Service | undefined,
  place: HostPlace,
): Plan {
  if (hostCopy !== undefined && guestOf(hostCopy) === undefined) return NOTHING
  const isWanted = guest !== undefined && guest.addressType !== 'FQDN' && service !== undefined && isManual(service)
  // A host copy with another address type is deleted and later recreated, because that field cannot be changed.
  if (!isWanted || (hostCopy !== undefined && hostCopy.addressType !== guest.addressType)) {
    return { actions: removeFromHost(ENDPOINT_SLICES, hostCopy) }
  }
  const metadata = hostMetadata(guest, place)
  const labels = {
    ...metadata.labels,
    [SERVICE_NAME_LABEL]: hostNameOf(service),
    'endpointslice.kubernetes.io/managed-by': 'vkobe.kobe.kunobi.ninja',
  }
  const endpoints = guest.endpoints?.map(({ addresses, conditions }) => ({ addresses, conditions })) ?? null
  const wanted = { metadata: { ...metadata, labels }, addressType: guest.addressType, endpoints, ports: guest.ports }
  return { actions: ensure(HOST, wanted, hostCopy) }
}

function isManual(service: Service): boolean {
  const { spec } = unparked(service)
  return needsAddress(spec) && !hasSelector(spec) && !isBuiltIn(service.metadata)
}
