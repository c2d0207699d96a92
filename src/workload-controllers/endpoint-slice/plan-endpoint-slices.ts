/** One EndpointSlice for each Service with a selector: where its pods are and which take traffic [k8s endpointslice]. */
import { isDeepStrictEqual } from 'node:util'
import { SERVICES, type Service, type ServicePort } from '../../api/builtin/core.ts'
import { ENDPOINT_SLICES, type Endpoint, type EndpointPort, type EndpointSlice } from '../../api/builtin/networking.ts'
import type { Pod } from '../../api/builtin/pod.ts'
import { type Draft, isDeleting } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Action, Plan } from '../engine/plan.ts'
import { isFinished, isReady, ownerReferenceTo } from '../objects/pods.ts'

export interface ObservedService {
  readonly service: Service
  /** The pods that the Service's selector matches. */
  readonly pods: readonly Pod[]
  /** The slices that it controls. */
  readonly slices: readonly EndpointSlice[]
}

const SERVICE_LABEL = 'kubernetes.io/service-name'
const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by'
const MANAGER = 'endpointslice-controller.k8s.io'
/** The most endpoints that one EndpointSlice may hold. */
const LARGEST = 1000

export function planEndpointSlices({ service, pods, slices }: ObservedService): Plan {
  if (isDeleting(service) || service.spec?.selector === undefined) return { actions: [], notes: [] }
  const wanted = contentOf(service, pods)
  const [slice, ...surplus] = slices.filter((one) => !isDeleting(one))
  const removals = surplus.map((object): Action => ({ kind: 'Delete', type: ENDPOINT_SLICES, object }))
  if (slice === undefined) return { actions: [createSlice(service, wanted)], notes: [] }
  const isSame = isDeepStrictEqual(plain(slice), plain(wanted))
  const update: Action = { kind: 'Replace', type: ENDPOINT_SLICES, object: { ...slice, ...wanted } }
  return { actions: [...removals, ...(isSame ? [] : [update])], notes: [] }
}

interface Content {
  readonly endpoints: readonly Endpoint[]
  readonly ports: readonly EndpointPort[]
}

export function contentOf(service: Service, pods: readonly Pod[]): Content {
  const placed = pods.filter(({ status }) => status?.podIP !== undefined && status.podIP !== '')
  const endpoints = placed
    .filter((pod) => !isFinished(pod))
    .toSorted(byName)
    .slice(0, LARGEST)
  return {
    endpoints: endpoints.map((pod) => endpointOf(service, pod)),
    ports: portsOf(service, endpoints[0]),
  }
}

/** An empty list may come back from the server as null. */
function plain({ endpoints, ports }: Partial<EndpointSlice>): object {
  return JSON.parse(JSON.stringify({ endpoints: endpoints ?? [], ports: ports ?? [] }))
}

function byName(a: Pod, b: Pod): number {
  return a.metadata.name < b.metadata.name ? -1 : 1
}

function endpointOf({ metadata, spec }: Service, pod: Pod): Endpoint {
  const { name, namespace = '', uid } = pod.metadata
  const serving = isReady(pod)
  const terminating = isDeleting(pod)
  const ready = spec?.publishNotReadyAddresses === true || (serving && !terminating)
  return omitUndefined({
    addresses: [pod.status?.podIP ?? ''],
    conditions: { ready, serving, terminating },
    nodeName: pod.spec.nodeName,
    hostname: pod.spec.subdomain === metadata.name ? pod.spec.hostname : undefined,
    targetRef: { kind: 'Pod', namespace, name, uid },
  })
}

/** A named target port is looked up in the first pod: pods of one Service rarely differ in it. */
function portsOf({ spec }: Service, pod: Pod | undefined): EndpointPort[] {
  return (spec?.ports ?? []).flatMap((port) => {
    const number = targetPort(port, pod)
    if (number === undefined) return []
    const { name = '', protocol = 'TCP', appProtocol } = port
    return [{ name, port: number, protocol, ...(appProtocol === undefined ? {} : { appProtocol }) }]
  })
}

function targetPort({ port, targetPort: target }: ServicePort, pod: Pod | undefined): number | undefined {
  if (typeof target === 'number') return target === 0 ? port : target
  if (target === undefined || target === '') return port
  const ports = (pod?.spec.containers ?? []).flatMap((container) => container.ports ?? [])
  return ports.find(({ name }) => name === target)?.containerPort
}

function createSlice(service: Service, content: Content): Action {
  const { name, namespace, labels } = service.metadata
  const object: Draft<EndpointSlice> = {
    metadata: omitUndefined({
      generateName: `${name}-`,
      namespace,
      labels: { ...labels, [SERVICE_LABEL]: name, [MANAGED_BY]: MANAGER },
      ownerReferences: [ownerReferenceTo(SERVICES, service)],
    }),
    addressType: 'IPv4',
    ...content,
  }
  return { kind: 'Create', type: ENDPOINT_SLICES, object }
}
