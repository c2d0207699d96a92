/** Mirrors the Endpoints that a user writes for a Service without a selector into EndpointSlices [k8s endpointslicemirroring]. */

import { isIPv6 } from 'node:net'
import { ENDPOINTS, type Endpoints, type Service } from '../../../api/builtin/core.ts'
import type { Endpoint, EndpointSlice } from '../../../api/builtin/networking.ts'
import { isDeleting } from '../../../api/resource.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Plan } from '../engine/plan.ts'
import { type Content, writeSlices } from './write-slices.ts'

export interface ObservedMirror {
  readonly endpoints: Endpoints
  /** The Service that has the same name as the Endpoints, if it exists. */
  readonly service: Service | undefined
  /** The slices that the Endpoints control. */
  readonly slices: readonly EndpointSlice[]
}

const MANAGER = 'endpointslicemirroring-controller.k8s.io'

export function planMirror({ endpoints, service, slices }: ObservedMirror): Plan<'EndpointSlice'> {
  const { labels } = endpoints.metadata
  const isSkipped = labels?.['endpointslice.kubernetes.io/skip-mirror'] === 'true' || isDeleting(endpoints)
  const wanted = isSkipped || service === undefined || service.spec?.selector !== undefined ? [] : contentsOf(endpoints)
  return {
    actions: writeSlices({ type: ENDPOINTS, object: endpoints, manager: MANAGER, labels }, slices, wanted),
    notes: [],
  }
}

/** Returns the content of one EndpointSlice for each subset and IP family of the Endpoints. */
function contentsOf({ subsets }: Endpoints): Content[] {
  return (subsets ?? []).flatMap(({ addresses = [], notReadyAddresses = [], ports = [] }) => {
    const listed = (list: typeof addresses, ready: boolean) =>
      list.map(({ ip, hostname, nodeName, targetRef }) =>
        omitUndefined<Endpoint>({
          addresses: [ip],
          conditions: { ready },
          hostname,
          nodeName,
          targetRef,
        }),
      )
    const all = [...listed(addresses, true), ...listed(notReadyAddresses, false)]
    const byFamily = Map.groupBy(all, (endpoint) => (isIPv6(endpoint.addresses[0] ?? '') ? 'IPv6' : 'IPv4'))
    const named = ports.map((port) => ({ name: '', ...port }))
    return [...byFamily].map(([addressType, endpoints]) => ({ addressType, endpoints, ports: named }))
  })
}
