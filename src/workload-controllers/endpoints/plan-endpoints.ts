/** The Endpoints of a Service with a selector: the content of its EndpointSlice, in the older form. */

import { isDeepStrictEqual } from 'node:util'
import { ENDPOINTS, type Endpoints, SERVICES, type Service } from '../../api/builtin/core.ts'
import type { EndpointAddress } from '../../api/builtin/generated/types.ts'
import type { Endpoint } from '../../api/builtin/networking.ts'
import type { Pod } from '../../api/builtin/pod.ts'
import { isDeleting } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { contentOf } from '../endpoint-slice/plan-endpoint-slices.ts'
import { NOTHING, type Plan } from '../engine/plan.ts'
import { ownerReferenceTo } from '../objects/pods.ts'

export interface ObservedEndpoints {
  readonly service: Service
  /** The pods that the Service's selector matches. */
  readonly pods: readonly Pod[]
  readonly endpoints: Endpoints | undefined
}

export function planEndpoints({ service, pods, endpoints }: ObservedEndpoints): Plan {
  const { metadata, spec } = service
  if (isDeleting(service) || spec?.selector === undefined || spec.type === 'ExternalName') return NOTHING
  const subsets = subsetsOf(service, pods)
  const labels = { ...metadata.labels, 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' }
  if (endpoints === undefined) {
    // The owner reference has the garbage collector delete them with the Service.
    const ownerReferences = [ownerReferenceTo(SERVICES, service)]
    const { name, namespace = '' } = metadata
    const object = { metadata: { name, namespace, labels, ownerReferences }, subsets }
    return { actions: [{ kind: 'Create', type: ENDPOINTS, object }], notes: [] }
  }
  if (isDeepStrictEqual([endpoints.subsets ?? [], endpoints.metadata.labels], [subsets, labels])) return NOTHING
  const object = { ...endpoints, metadata: { ...endpoints.metadata, labels }, subsets }
  return { actions: [{ kind: 'Replace', type: ENDPOINTS, object }], notes: [] }
}

function subsetsOf(service: Service, pods: readonly Pod[]): NonNullable<Endpoints['subsets']> {
  const { endpoints, ports } = contentOf(service, pods)
  const ready = endpoints.filter(({ conditions }) => conditions?.ready)
  const notReady = endpoints.filter(({ conditions }) => !conditions?.ready && !conditions?.terminating)
  if (ready.length + notReady.length === 0) return []
  return [
    omitUndefined({
      addresses: unlessEmpty(ready.map(addressOf)),
      notReadyAddresses: unlessEmpty(notReady.map(addressOf)),
      ports: unlessEmpty(ports.map(({ name, port = 0, ...rest }) => ({ ...(name && { name }), port, ...rest }))),
    }),
  ]
}

function addressOf({ addresses, hostname, nodeName, targetRef }: Endpoint): EndpointAddress {
  return omitUndefined({ ip: addresses[0] ?? '', hostname, nodeName, targetRef })
}

/** The server leaves out empty lists, and what is compared with its answer must do the same. */
function unlessEmpty<T>(list: T[]): T[] | undefined {
  return list.length === 0 ? undefined : list
}
