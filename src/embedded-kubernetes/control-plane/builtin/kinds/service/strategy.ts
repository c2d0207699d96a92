/** Defaults Services, and allocates their cluster IPs and node ports [k8s core/v1]. */

import type { StoredObject, Strategy } from '../../../registry/resource-definition.ts'
import { equalJson } from '../../../schema/json.ts'
import { at, ensureFields, type Fields, fieldsAt, isFields, listAt, setDefault, textAt } from '../../fields.ts'
import { type AddressLookup, pickClusterIp, pickNodePort, type ServiceAddresses } from '../../service-addresses.ts'
import { validateLoadBalancer } from '../../validation/status.ts'
import {
  EXTERNAL,
  needsHealthCheck,
  validateAllocations,
  validateBalancerUpdate,
  validateClusterIpUpdate,
  validateService,
} from './validation.ts'

export function createServiceStrategy(takenByOthers: AddressLookup): Strategy {
  return {
    prepareForCreate(service) {
      defaultService(service)
      allocate(service, takenByOthers(service.metadata))
    },
    prepareForUpdate(service, old) {
      defaultService(service)
      keepAllocated(service, old)
      dropUnused(fieldsAt(service, 'spec'), fieldsAt(old, 'spec'))
      if (textAt(service, 'spec.type') !== 'LoadBalancer')
        service['status'] = { ...fieldsAt(old, 'status'), loadBalancer: {} }
      allocate(service, takenByOthers(service.metadata))
    },
    defaults: defaultService,
    validate(service) {
      validateService(service)
      validateAllocations(service, takenByOthers((service.value as StoredObject).metadata))
    },
    validateUpdate(service, old) {
      validateClusterIpUpdate(service.get('spec'), old.get('spec'))
      validateBalancerUpdate(service, old)
    },
    validateStatus(service) {
      if (service.get('spec.type').text === 'LoadBalancer') validateLoadBalancer(service)
      else service.get('status.loadBalancer.ingress').forbidden("may only be used when `spec.type` is 'LoadBalancer'")
    },
  }
}

function defaultService(service: StoredObject): void {
  const spec = ensureFields(service, 'spec')
  setDefault(spec, 'type', 'ClusterIP')
  setDefault(spec, 'sessionAffinity', 'None')
  defaultAffinity(spec)
  for (const port of listAt(spec, 'ports').filter(isFields)) defaultPort(port)
  if (isExternal(spec)) setDefault(spec, 'externalTrafficPolicy', 'Cluster')
  if (textAt(spec, 'type') !== 'ExternalName') setDefault(spec, 'internalTrafficPolicy', 'Cluster')
  if (spec['type'] === 'LoadBalancer') setDefault(spec, 'allocateLoadBalancerNodePorts', true)
  for (const ingress of listAt(service, 'status.loadBalancer.ingress').filter(isFields)) {
    if (textAt(ingress, 'ip') !== '') setDefault(ingress, 'ipMode', 'VIP')
  }
  setDefault(ensureFields(service, 'status'), 'loadBalancer', {})
}

const isExternal = (spec: Fields): boolean =>
  EXTERNAL.includes(textAt(spec, 'type')) || (isClusterIp(spec) && listAt(spec, 'externalIPs').length > 0)
const isClusterIp = (spec: Fields): boolean => textAt(spec, 'type') === 'ClusterIP'

function defaultAffinity(spec: Fields): void {
  if (spec['sessionAffinity'] === 'None') delete spec['sessionAffinityConfig']
  if (spec['sessionAffinity'] !== 'ClientIP') return
  if (at(spec, 'sessionAffinityConfig.clientIP.timeoutSeconds') === undefined) {
    spec['sessionAffinityConfig'] = { clientIP: { timeoutSeconds: 10_800 } }
  }
}

function defaultPort(port: Fields): void {
  setDefault(port, 'protocol', 'TCP')
  if (port['targetPort'] === undefined || port['targetPort'] === 0 || port['targetPort'] === '') {
    port['targetPort'] = port['port']
  }
}

const isHeadless = (spec: unknown): boolean => textAt(spec, 'clusterIP') === 'None'

function allocate(service: StoredObject, addresses: ServiceAddresses): void {
  const spec = ensureFields(service, 'spec')
  if (textAt(spec, 'type') === 'ExternalName') return
  if (listAt(spec, 'clusterIPs').length === 0) {
    spec['clusterIP'] ||= pickClusterIp(service.metadata.uid, addresses)
    spec['clusterIPs'] = [spec['clusterIP']]
  }
  allocateFamilies(spec)
  allocateNodePorts(service, addresses)
}

/**
 * Defaults `ipFamilies` and `ipFamilyPolicy`. This server is IPv4 only, but a headless Service without a selector gets
 * both families, because its endpoints may be of either.
 */
function allocateFamilies(spec: Fields): void {
  const both = isHeadless(spec) && Object.keys(fieldsAt(spec, 'selector')).length === 0
  setDefault(spec, 'ipFamilies', both ? ['IPv4', 'IPv6'] : ['IPv4'])
  setDefault(spec, 'ipFamilyPolicy', both ? 'RequireDualStack' : 'SingleStack')
}

function allocateNodePorts(service: StoredObject, addresses: ServiceAddresses): void {
  const spec = fieldsAt(service, 'spec')
  const ports = listAt(spec, 'ports').filter(isFields)
  const own = new Set([spec['healthCheckNodePort'], ...ports.map((port) => port['nodePort'])])
  const pick = (): number => {
    const picked = pickNodePort(
      `${service.metadata.uid}/${own.size}`,
      (port) => own.has(port) || addresses.isNodePortTaken(port),
    )
    own.add(picked)
    return picked
  }
  const isWanted =
    spec['type'] === 'NodePort' || (spec['type'] === 'LoadBalancer' && spec['allocateLoadBalancerNodePorts'] === true)
  for (const port of isWanted ? ports : []) port['nodePort'] ||= pick()
  if (needsHealthCheck(spec)) spec['healthCheckNodePort'] ||= pick()
}

/** Keeps the cluster IP, IP families and node ports that an update omits, and drops those that the Service's new type does not use. */
function keepAllocated(service: StoredObject, old: StoredObject): void {
  const spec = ensureFields(service, 'spec')
  const before = fieldsAt(old, 'spec')
  if (spec['type'] === 'ExternalName') {
    dropClusterFields(spec, before)
    dropNodePorts(spec, before)
    return
  }
  if (before['type'] === 'ExternalName') return
  for (const name of ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'healthCheckNodePort'])
    if (before[name] !== undefined) setDefault(spec, name, before[name])
  followClusterIp(spec, before)
  if (isClusterIp(spec)) dropNodePorts(spec, before)
  else keepNodePorts(spec, before)
}

/** Updates `clusterIPs` to match if an update changes only `clusterIP`. */
function followClusterIp(spec: Fields, before: Fields): void {
  const changed = spec['clusterIP'] !== before['clusterIP'] && equalJson(spec['clusterIPs'], before['clusterIPs'])
  if (changed) spec['clusterIPs'] = [spec['clusterIP']]
}

/** Drops the cluster IP fields of a Service that becomes an ExternalName Service, unless the client changed them. */
function dropClusterFields(spec: Fields, before: Fields): void {
  for (const name of ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'internalTrafficPolicy']) {
    if (equalJson(spec[name], before[name])) delete spec[name]
  }
}

function dropNodePorts(spec: Fields, before: Fields): void {
  if (isClusterIp(before)) return
  const old = new Set(listAt(before, 'ports').map((port) => at(port, 'nodePort')))
  for (const port of listAt(spec, 'ports').filter(isFields)) if (old.has(port['nodePort'])) delete port['nodePort']
}

function keepNodePorts(spec: Fields, before: Fields): void {
  const old = new Map(listAt(before, 'ports').map((port) => [textAt(port, 'name'), at(port, 'nodePort')]))
  const ports = listAt(spec, 'ports').filter(isFields)
  const asked = new Set(ports.map((port) => port['nodePort']))
  for (const port of ports) {
    const known = old.get(textAt(port, 'name'))
    if (known !== undefined && !asked.has(known)) port['nodePort'] ||= known
  }
}

/** Drops the fields that only the old type or traffic policy used, unless the client changed them. */
function dropUnused(spec: Fields, before: Fields): void {
  const isUsed = {
    healthCheckNodePort: needsHealthCheck(spec),
    allocateLoadBalancerNodePorts: spec['type'] === 'LoadBalancer',
    loadBalancerClass: spec['type'] === 'LoadBalancer',
    externalTrafficPolicy: isExternal(spec),
  }
  for (const [name, used] of Object.entries(isUsed)) if (!used && spec[name] === before[name]) delete spec[name]
}
