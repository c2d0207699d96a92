/** Builds the host copy of a guest's Service, which routes that Service's cluster IP. Only allow-listed fields are copied. */
import type { Service, ServicePort, ServiceSpec } from '../../../api/builtin/core.ts'
import type { Draft } from '../../../api/resource.ts'
import type { Note } from '../../../api/write.ts'
import { hostLabels } from '../labels.ts'
import { type HostPlace, hostMetadata } from '../names.ts'
import { ignored, warning } from '../plan.ts'
import type { SyncerSettings } from '../settings.ts'

export interface ServiceContext {
  readonly place: HostPlace
  readonly settings: Pick<SyncerSettings, 'apiIp' | 'dnsIp' | 'policy'>
}

/**
 * The fields that cause a warning because they are not copied to the host. `externalIPs`, for example, would let a
 * guest intercept the host's traffic to any address.
 */
const NOT_CARRIED = ['externalIPs', 'loadBalancerIP', 'loadBalancerClass', 'trafficDistribution'] as const

export const needsAddress = ({ type, clusterIP, clusterIPs }: ServiceSpec = {}): boolean =>
  type !== 'ExternalName' && (clusterIP || clusterIPs?.[0]) !== 'None'

export const hasSelector = ({ selector = {} }: ServiceSpec = {}): boolean => Object.keys(selector).length > 0

/** Returns the fields of the host copy's spec that come from the guest. Fields that must be removed are set to undefined. */
export function hostCopySpec({ metadata, spec = {} }: Draft<Service>, { settings }: ServiceContext): ServiceSpec {
  const type = hostType(spec, settings)
  const isBalanced = type === 'LoadBalancer'
  const { serviceTypes = [], loadBalancerNodePorts = false } = settings.policy
  const hasNodePorts = type !== 'ClusterIP' && (loadBalancerNodePorts || serviceTypes.includes('NodePort'))
  const ports = spec.ports?.map(({ name, protocol, appProtocol, port, targetPort, nodePort }) => ({
    name,
    protocol,
    appProtocol,
    port,
    targetPort,
    nodePort: hasNodePorts ? nodePort : undefined,
  }))
  return {
    type,
    ports,
    selector: hasSelector(spec) ? hostLabels(metadata.namespace ?? '', spec.selector) : undefined,
    publishNotReadyAddresses: spec.publishNotReadyAddresses,
    sessionAffinity: spec.sessionAffinity,
    sessionAffinityConfig: spec.sessionAffinityConfig,
    internalTrafficPolicy: spec.internalTrafficPolicy,
    externalTrafficPolicy: type === 'ClusterIP' ? undefined : spec.externalTrafficPolicy,
    loadBalancerSourceRanges: isBalanced ? spec.loadBalancerSourceRanges : undefined,
    allocateLoadBalancerNodePorts: isBalanced
      ? hasNodePorts && spec.allocateLoadBalancerNodePorts !== false
      : undefined,
  } as ServiceSpec
}

/**
 * Returns the host copy's metadata, and in `stale` the annotations to remove from it. A copy that is not of type
 * LoadBalancer must lose the pool's load balancer annotations. Some controllers create a load balancer for those
 * annotations alone.
 */
export function hostCopyMetadata(guest: Draft<Service>, { place, settings }: ServiceContext) {
  const own = hostMetadata(guest, place)
  const { loadBalancerAnnotations: pools = {} } = settings.policy
  if (hostType(guest.spec ?? {}, settings) !== 'LoadBalancer') return { metadata: own, stale: Object.keys(pools) }
  return { metadata: { ...own, annotations: { ...pools, ...own.annotations } }, stale: [] }
}

/** Returns the host copy to create. If the guest's Service already has a cluster IP, the copy requests the same one. */
export function newHostCopy(guest: Draft<Service>, context: ServiceContext): Draft<Service> {
  const clusterIP = guest.spec?.clusterIP || guest.spec?.clusterIPs?.[0]
  const spec = { ...hostCopySpec(guest, context), ...(clusterIP && { clusterIP }) }
  return { metadata: hostCopyMetadata(guest, context).metadata, spec }
}

/** Gives a guest's spec the cluster IP and the node ports that the host has allocated. */
export function withAllocations(
  spec: ServiceSpec,
  { clusterIP = '', ports: allocated = [] }: ServiceSpec,
): ServiceSpec {
  const withNodePort = (port: ServicePort): ServicePort => {
    const { nodePort } = allocated.find((one) => one.port === port.port && one.protocol === port.protocol) ?? {}
    const isOpen = !port.nodePort && (spec.type ?? 'ClusterIP') !== 'ClusterIP'
    return isOpen && nodePort !== undefined ? { ...port, nodePort } : port
  }
  return { ...spec, clusterIP, clusterIPs: [clusterIP], ...(spec.ports && { ports: spec.ports.map(withNodePort) }) }
}

/**
 * Returns the type of the host copy, which is ClusterIP unless the pool allows the guest's type. A Service without a
 * selector is never exposed, because the guest chooses its endpoints and could publish other tenants' addresses.
 */
function hostType(spec: ServiceSpec, { policy }: ServiceContext['settings']): string {
  return (hasSelector(spec) && policy.serviceTypes?.find((type) => type === spec.type)) || 'ClusterIP'
}

/** Returns warnings if the host copy does not get the type of the guest's Service, or a field in `NOT_CARRIED`. */
export function hostCopyNotes(spec: ServiceSpec, { settings }: ServiceContext): Note[] {
  const notes: Note[] = []
  const { type = 'ClusterIP' } = spec
  if (type !== hostType(spec, settings)) {
    const why = hasSelector(spec) ? `The pool does not allow ${type} Services` : 'The Service has no selector'
    const message = `${why}, so it is reachable only at its cluster IP. Use kubectl port-forward to reach it from outside.`
    notes.push(warning('ServiceNotExposed', message))
  }
  return [...notes, ...ignored(NOT_CARRIED.filter((field) => spec[field]?.length).map((field) => `spec.${field}`))]
}
