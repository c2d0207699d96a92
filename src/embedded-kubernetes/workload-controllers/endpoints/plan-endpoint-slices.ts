import { SERVICES, type Service, type ServicePort } from '../../../api/builtin/core.ts'
import type { Endpoint, EndpointPort, EndpointSlice } from '../../../api/builtin/networking.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Plan } from '../engine/plan.ts'
import { isFinished, isReady } from '../objects/pods.ts'
import { type Content, writeSlices } from './write-slices.ts'

export interface ObservedService {
  readonly service: Service
  /** The pods that the Service's selector matches. */
  readonly pods: readonly Pod[]
  /** The EndpointSlices that the Service controls. */
  readonly slices: readonly EndpointSlice[]
  readonly zoneOf?: (node: string) => string | undefined
}

const HEADLESS = 'service.kubernetes.io/headless'
const MANAGER = 'endpointslice-controller.k8s.io'
/** The most endpoints that one EndpointSlice may hold. */
const MAX_ENDPOINTS = 1000

export const selectsPods = (service: Service): boolean =>
  !isDeleting(service) && service.spec?.selector !== undefined && service.spec.type !== 'ExternalName'

export function planEndpointSlices({ service, pods, slices, zoneOf }: ObservedService): Plan<'EndpointSlice'> {
  if (!selectsPods(service)) return { actions: [], notes: [] }
  const byPorts = Map.groupBy(backendsOf(service, pods), ({ ports }) => JSON.stringify(ports))
  const groups = [...byPorts.values()].flatMap((group) => [
    ...Map.groupBy(group, (_, at) => Math.floor(at / MAX_ENDPOINTS)).values(),
  ])
  // A Service without pods gets one empty EndpointSlice, so that clients can tell that the controller has processed it.
  const wanted = (groups.length === 0 ? [[]] : groups).map(
    (group): Content => ({
      addressType: 'IPv4',
      endpoints: group.map(({ endpoint }) => withTopology(service, endpoint, zoneOf?.(endpoint.nodeName ?? ''))),
      ports: group[0]?.ports ?? [],
    }),
  )
  const owner = { type: SERVICES, object: service, manager: MANAGER, labels: inheritedLabels(service) }
  return {
    actions: writeSlices(
      owner,
      slices.filter((one) => !isDeleting(one)),
      wanted,
    ),
    notes: [],
  }
}

export function inheritedLabels({ metadata, spec }: Service): Record<string, string> {
  const { [HEADLESS]: _, ...labels } = metadata.labels ?? {}
  return spec?.clusterIP === 'None' ? { ...labels, [HEADLESS]: '' } : labels
}

export const backendsOf = (service: Service, pods: readonly Pod[]): { endpoint: Endpoint; ports: EndpointPort[] }[] =>
  pods
    .filter((pod) => pod.status?.podIP && !isFinished(pod))
    .sort(byName)
    .map((pod) => ({ endpoint: endpointOf(service, pod), ports: portsOf(service, pod) }))

function withTopology({ spec }: Service, endpoint: Endpoint, zone: string | undefined): Endpoint {
  const { nodeName, conditions } = endpoint
  const preference = conditions?.ready ? spec?.trafficDistribution : undefined
  const hints = {
    ...(preference && zone && { forZones: [{ name: zone }] }),
    ...(preference === 'PreferSameNode' && nodeName && { forNodes: [{ name: nodeName }] }),
  }
  return { ...endpoint, ...(zone && { zone }), ...(Object.keys(hints).length > 0 && { hints }) }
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

function portsOf({ spec }: Service, pod: Pod): EndpointPort[] {
  return (spec?.ports ?? []).flatMap((port) => {
    const number = targetPort(port, pod)
    if (number === undefined) return []
    const { name = '', protocol = 'TCP', appProtocol } = port
    return [{ name, port: number, protocol, ...(appProtocol === undefined ? {} : { appProtocol }) }]
  })
}

function targetPort({ port, targetPort: target, protocol = 'TCP' }: ServicePort, { spec }: Pod): number | undefined {
  if (typeof target === 'number') return target === 0 ? port : target
  if (target === undefined || target === '') return port
  const sidecars = spec.initContainers?.filter(({ restartPolicy }) => restartPolicy === 'Always') ?? []
  const ports = [...spec.containers, ...sidecars].flatMap((container) => container.ports ?? [])
  return ports.find((one) => one.name === target && (one.protocol ?? 'TCP') === protocol)?.containerPort
}
