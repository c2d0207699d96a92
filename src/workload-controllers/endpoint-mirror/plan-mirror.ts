/** The EndpointSlices for Endpoints that somebody writes for a Service without a selector [k8s endpointslicemirroring]. */

import { isIPv6 } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import { ENDPOINTS, type Endpoints, type Service } from '../../api/builtin/core.ts'
import { ENDPOINT_SLICES, type Endpoint, type EndpointSlice, SERVICE_NAME_LABEL } from '../../api/builtin/networking.ts'
import { isDeleting } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Action, Plan } from '../engine/plan.ts'
import { ownerReferenceTo } from '../objects/pods.ts'

export interface ObservedMirror {
  readonly endpoints: Endpoints
  /** The Service of the same name. */
  readonly service: Service | undefined
  /** The slices that the Endpoints control. */
  readonly slices: readonly EndpointSlice[]
}

type Content = Pick<EndpointSlice, 'addressType' | 'endpoints' | 'ports'>

const MANAGED_BY = { 'endpointslice.kubernetes.io/managed-by': 'endpointslicemirroring-controller.k8s.io' }

/** Slices are changed in place where possible, so that traffic is not interrupted. */
export function planMirror({ endpoints, service, slices }: ObservedMirror): Plan {
  const { name, namespace = '', labels: own } = endpoints.metadata
  const isSkipped = own?.['endpointslice.kubernetes.io/skip-mirror'] === 'true' || isDeleting(endpoints)
  const wanted = isSkipped || service === undefined || service.spec?.selector !== undefined ? [] : contentsOf(endpoints)
  const labels = { ...own, [SERVICE_NAME_LABEL]: name, ...MANAGED_BY }
  const unused = slices.toSorted((left, right) => (left.metadata.name < right.metadata.name ? -1 : 1))
  const take = (fits: (slice: EndpointSlice) => boolean): EndpointSlice | undefined => {
    const at = unused.findIndex(fits)
    return at < 0 ? undefined : unused.splice(at, 1)[0]
  }
  const missing = wanted.filter((content) => !take((slice) => holds(slice, content, labels)))
  const writes = missing.map((content): Action => {
    const slice = take(({ addressType }) => addressType === content.addressType)
    const type = ENDPOINT_SLICES
    if (slice)
      return { kind: 'Replace', type, object: { ...slice, ...content, metadata: { ...slice.metadata, labels } } }
    const ownerReferences = [ownerReferenceTo(ENDPOINTS, endpoints)]
    const metadata = { generateName: `${name}-`, namespace, labels, ownerReferences }
    return { kind: 'Create', type, object: { metadata, ...content } }
  })
  const removals = unused.map((object): Action => ({ kind: 'Delete', type: ENDPOINT_SLICES, object }))
  return { actions: [...writes, ...removals], notes: [] }
}

const holds = ({ addressType, endpoints, ports, metadata }: EndpointSlice, content: Content, labels: object): boolean =>
  isDeepStrictEqual([{ addressType, endpoints, ports: ports ?? [] }, metadata.labels], [content, labels])

/** One for each subset and address family. */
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
