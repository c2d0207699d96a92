/** Plans the Endpoints object of a Service with a selector. It is the counterpart of the Service's EndpointSlices in the older API. */

import { isDeepStrictEqual } from 'node:util'
import { ENDPOINTS, type Endpoints, SERVICES, type Service } from '../../../api/builtin/core.ts'
import type { EndpointAddress } from '../../../api/builtin/generated/types.ts'
import type { Endpoint, EndpointPort } from '../../../api/builtin/networking.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { NOTHING, type Plan } from '../engine/plan.ts'
import { ownerReferenceTo } from '../objects/pods.ts'
import { backendsOf, inheritedLabels, selectsPods } from './plan-endpoint-slices.ts'

export interface ObservedEndpoints {
  readonly service: Service
  /** The pods that the Service's selector matches. */
  readonly pods: readonly Pod[]
  readonly endpoints: Endpoints | undefined
}

export function planEndpoints({ service, pods, endpoints }: ObservedEndpoints): Plan<'Endpoints'> {
  const { metadata } = service
  if (!selectsPods(service)) return NOTHING
  const subsets = subsetsOf(service, pods)
  const labels = { ...inheritedLabels(service), 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' }
  if (endpoints === undefined) {
    // The owner reference makes the garbage collector delete the Endpoints together with the Service.
    const ownerReferences = [ownerReferenceTo(SERVICES, service)]
    const { name, namespace = '' } = metadata
    const object = { metadata: { name, namespace, labels, ownerReferences }, subsets }
    return { actions: [{ kind: 'Create', type: ENDPOINTS, object }], notes: [] }
  }
  if (isDeepStrictEqual([endpoints.subsets ?? [], endpoints.metadata.labels], [subsets, labels])) return NOTHING
  const object = { ...endpoints, metadata: { ...endpoints.metadata, labels }, subsets }
  return { actions: [{ kind: 'Replace', type: ENDPOINTS, object }], notes: [] }
}

/** Returns the `subsets` of the Service's Endpoints. Ports that are served by the same pods share a subset. */
function subsetsOf(service: Service, pods: readonly Pod[]): NonNullable<Endpoints['subsets']> {
  const backends = backendsOf(service, pods).filter(
    ({ endpoint: { conditions } }) => conditions?.ready || !conditions?.terminating,
  )
  if (!service.spec?.ports?.length)
    return backends.length === 0
      ? []
      : [
          subsetOf(
            backends.map(({ endpoint }) => endpoint),
            [],
          ),
        ]
  const distinct = new Map(backends.flatMap(({ ports }) => ports).map((port) => [JSON.stringify(port), port]))
  const behind = (port: EndpointPort | undefined): Endpoint[] =>
    backends.filter(({ ports }) => ports.some((one) => isDeepStrictEqual(one, port))).map(({ endpoint }) => endpoint)
  const groups = Map.groupBy(distinct.values(), (port) =>
    behind(port)
      .map(({ targetRef }) => targetRef?.name)
      .join(),
  )
  return [...groups.values()].map((ports) => subsetOf(behind(ports[0]), ports))
}

type Subset = NonNullable<Endpoints['subsets']>[number]

const subsetOf = (endpoints: readonly Endpoint[], ports: readonly EndpointPort[]): Subset =>
  omitUndefined<Subset>({
    addresses: unlessEmpty(endpoints.filter(({ conditions }) => conditions?.ready).map(addressOf)),
    notReadyAddresses: unlessEmpty(endpoints.filter(({ conditions }) => !conditions?.ready).map(addressOf)),
    ports: unlessEmpty(ports.map(({ name, port = 0, ...rest }) => ({ ...(name && { name }), port, ...rest }))),
  })

function addressOf({ addresses, hostname, nodeName, targetRef }: Endpoint): EndpointAddress {
  return omitUndefined({ ip: addresses[0] ?? '', hostname, nodeName, targetRef })
}

/** Returns undefined for an empty list. The API server omits empty lists, so an object that kept them would never equal the stored one. */
function unlessEmpty<T>(list: T[]): T[] | undefined {
  return list.length === 0 ? undefined : list
}
