/** Copies the EndpointSlices of Services without a selector to the host. For the others, the host makes its own. */
import { SERVICE_NAME_LABEL, SERVICE_SLICES, type Service, type ServiceSlice } from '../../../api/builtin/service.ts'
import { guestOf, type HostPlace, hostMetadata, hostNameOf } from '../names.ts'
import { unparked } from './address.ts'
import { isBuiltIn } from './built-in.ts'
import { hasSelector, needsAddress } from './twin.ts'
import { ensure, type Writes } from './writes.ts'

export interface SlicePair {
  readonly guest: ServiceSlice | undefined
  /** The guest's Service that the slice names. */
  readonly service: Service | undefined
  readonly twin: ServiceSlice | undefined
}

const HOST = { side: 'host', type: SERVICE_SLICES } as const

export function planSlice({ guest, service, twin }: SlicePair, place: HostPlace): Writes {
  if (twin !== undefined && guestOf(twin) === undefined) return { actions: [] }
  const isWanted = guest !== undefined && guest.addressType !== 'FQDN' && service !== undefined && isManual(service)
  // The address type cannot be changed.
  if (!isWanted || (twin !== undefined && twin.addressType !== guest.addressType)) {
    return { actions: twin === undefined ? [] : [{ ...HOST, kind: 'Delete', object: twin }] }
  }
  const metadata = hostMetadata(guest, place)
  const labels = {
    ...metadata.labels,
    [SERVICE_NAME_LABEL]: hostNameOf(service),
    'endpointslice.kubernetes.io/managed-by': 'vkobe.kobe.kunobi.ninja',
  }
  const endpoints = guest.endpoints?.map(({ addresses, conditions }) => ({ addresses, conditions })) ?? null
  const wanted = { metadata: { ...metadata, labels }, addressType: guest.addressType, endpoints, ports: guest.ports }
  return { actions: ensure(HOST, wanted, twin) }
}

function isManual(service: Service): boolean {
  const { spec } = unparked(service)
  return needsAddress(spec) && !hasSelector(spec) && !isBuiltIn(service.metadata)
}
