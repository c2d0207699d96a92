/** Validates the spec of a Service, and its updates. */

import { goStruct } from '../../../schema/field-error.ts'
import { type Fields, fieldsAt } from '../../fields.ts'
import { FIRST_NODE_PORT, isInRange, LAST_NODE_PORT, type ServiceAddresses } from '../../service-addresses.ts'
import { type Field, unique, uniqueBy } from '../../validation/field.ts'
import { validateLabels } from '../../validation/labels.ts'
import {
  cidr,
  ipAddress,
  networkAddress,
  qualifiedName,
  subdomain,
  validateOnePerFamily,
} from '../../validation/syntax.ts'
import { validateEndpointIp, validateServedPorts } from '../endpoints.ts'

export const EXTERNAL = ['NodePort', 'LoadBalancer']

export const needsHealthCheck = (spec: Fields): boolean =>
  spec['type'] === 'LoadBalancer' && spec['externalTrafficPolicy'] === 'Local'

export function validateService(service: Field): void {
  const spec = service.get('spec')
  validateType(spec)
  validatePorts(spec)
  validateLabels(spec.get('selector'))
  spec.get('sessionAffinity').oneOf('ClientIP', 'None')
  spec
    .get('sessionAffinityConfig.clientIP.timeoutSeconds')
    .between(1, 86_400, 'must be greater than 0 and less than 86400')
  spec.get('type').oneOf('ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort')
  for (const policy of spec.present('externalTrafficPolicy', 'internalTrafficPolicy')) policy.oneOf('Cluster', 'Local')
  spec.get('trafficDistribution').oneOf('PreferClose', 'PreferSameZone', 'PreferSameNode')
  validateAddresses(spec)
  validateFamilies(service)
  validateExposure(spec)
  validateAnnotations(service.onWrite.get('metadata.annotations'), spec)
}

function validateType(spec: Field): void {
  const type = spec.get('type').text
  if (type === 'ExternalName') {
    if (spec.present('clusterIP', 'clusterIPs').length > 0)
      spec.get('clusterIPs').with([]).forbidden('may not be set for ExternalName services')
    spec
      .get('externalName')
      .required()
      ?.is((name) => subdomain(name.replace(/\.$/, '')))
  } else if (spec.get('clusterIP').text !== 'None') spec.get('ports').required()
  else if (EXTERNAL.includes(type))
    spec.items('clusterIPs')[0]?.invalid(`may not be set to 'None' for ${type} services`)
}

function validatePorts(spec: Field): void {
  const ports = spec.items('ports')
  validateServedPorts(ports)
  uniqueBy(ports, 'name')
  const range = `provided port is not in the valid range. The range of valid ports is ${FIRST_NODE_PORT}-${LAST_NODE_PORT}`
  for (const port of ports) {
    if (spec.get('type').text === 'ClusterIP')
      port.get('nodePort').forbidden("may not be used when `type` is 'ClusterIP'")
    else port.get('nodePort').between(FIRST_NODE_PORT, LAST_NODE_PORT, range)
  }
  for (const [Protocol, group] of Map.groupBy(ports, (port) => port.get('protocol').text)) {
    uniqueBy(group, 'nodePort')
    const key = (Port: unknown) => goStruct({ Name: '', Protocol, AppProtocol: null, Port, TargetPort: 0, NodePort: 0 })
    unique(group.map((port) => port.with(key(port.get('port').value))))
  }
}

function validateAddresses(spec: Field): void {
  const addresses = spec.get('type').text === 'ExternalName' ? [] : spec.items('clusterIPs')
  if (addresses.length > 0 && addresses[0]?.text !== spec.get('clusterIP').text)
    spec
      .get('clusterIPs')
      .invalid(
        spec.get('clusterIP').isSet
          ? 'first value must match `clusterIP`'
          : 'must be empty when `clusterIP` is not specified',
      )
  for (const address of addresses) if (address.text !== 'None') address.is(ipAddress)
  validateClusterIps(spec.onWrite)
  spec.items('externalIPs').forEach(validateEndpointIp)
}

function validateFamilies(service: Field): void {
  const spec = service.get('spec')
  const policy = spec.get('ipFamilyPolicy')
  const families = spec.items('ipFamilies')
  if (spec.get('type').text === 'ExternalName') {
    for (const field of spec.present('ipFamilies', 'ipFamilyPolicy'))
      field.forbidden('may not be set for ExternalName services')
    return
  }
  policy.oneOf('PreferDualStack', 'RequireDualStack', 'SingleStack')
  for (const family of families) family.oneOf('IPv4', 'IPv6')
  unique(families)
  if (spec.get('clusterIP').text !== 'None' || spec.get('selector').isSet)
    validateSingleStack(spec, service.get('metadata.resourceVersion').isEmpty)
}

function validateSingleStack(spec: Field, isNew: boolean): void {
  const policy = spec.get('ipFamilyPolicy')
  const families = spec.items('ipFamilies')
  const [address] = spec.items('clusterIPs')
  if (policy.text === 'RequireDualStack') policy.invalid('this cluster is not configured for dual-stack services')
  if (!isNew && families[0]?.text === 'IPv6' && address?.text !== 'None')
    address?.invalid('expected an IPv6 value as indicated by `ipFamilies[0]`')
  else families.find(({ text }) => text === 'IPv6')?.invalid('not configured on this cluster')
}

function validateExposure(spec: Field): void {
  const type = spec.get('type').text
  if (type !== 'LoadBalancer' || spec.get('externalTrafficPolicy').text !== 'Local')
    spec
      .get('healthCheckNodePort')
      .ifSet((port) =>
        port.invalid("may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'"),
      )
  // kube-apiserver capitalizes `LoadBalancerSourceRanges` in the paths of errors.
  const renamed = spec.with({ LoadBalancerSourceRanges: spec.get('loadBalancerSourceRanges').value })
  for (const range of renamed.items('LoadBalancerSourceRanges')) {
    range.is((text) => cidr(text.trim()))
    range.onWrite.is((text) => networkAddress(text.trim()))
  }
  spec.get('loadBalancerClass').is(qualifiedName)
  if (type === 'LoadBalancer') return
  for (const field of [
    renamed.get('LoadBalancerSourceRanges'),
    ...spec.present('allocateLoadBalancerNodePorts', 'loadBalancerClass'),
  ])
    field.forbidden("may only be used when `type` is 'LoadBalancer'")
  if (type === 'NodePort' || spec.get('externalIPs').isSet) return
  spec
    .get('externalTrafficPolicy')
    .ifSet((policy) => policy.invalid('may only be set for externally-accessible services'))
}

/**
 * Checks that no other Service uses this Service's cluster IP or node ports, and that the IP is in the configured
 * range. `others` must not include the Service's own addresses.
 */
export function validateAllocations(service: Field, others: ServiceAddresses): void {
  const address = service.get('spec.clusterIP').text
  if (address !== 'None' && others.isClusterIpTaken(address))
    service.get('spec.clusterIPs').invalid(`failed to allocate IP ${address}: provided IP is already allocated`)
  const { range } = others
  if (range !== undefined && ipAddress(address).length === 0 && !isInRange(address, range))
    service
      .get('spec.clusterIPs')
      .invalid(`failed to allocate IP ${address}: the provided network does not match the current range`)
  const ports = [
    ...service.items('spec.ports').flatMap((port) => port.present('nodePort')),
    ...service.present('spec.healthCheckNodePort'),
  ]
  ports.find(({ number }) => others.isNodePortTaken(number))?.invalid('provided port is already allocated')
}

function validateClusterIps(spec: Field): void {
  const list = spec.get('clusterIPs')
  const addresses = spec.texts('clusterIPs')
  if (addresses.length > 1 && addresses[0] === 'None') list.invalid("'None' must be the first and only value")
  else if (addresses.every((address) => ipAddress(address).length === 0)) validateOnePerFamily(list, addresses)
}

const MODE = 'service.kubernetes.io/topology-mode'
const HINTS = 'service.kubernetes.io/topology-aware-hints'

function validateAnnotations(annotations: Field, spec: Field): void {
  const mode = annotations.entry(MODE)
  const hints = annotations.entry(HINTS)
  if (mode.isSet && hints.isSet && mode.text !== hints.text)
    mode.invalid(`must match annotations[${HINTS}] when both are specified`)
  if (!spec.get('loadBalancerSourceRanges').isEmpty) return
  const legacy = annotations.entry('service.beta.kubernetes.io/load-balancer-source-ranges')
  if (spec.get('type').text !== 'LoadBalancer') legacy.forbidden("may only be used when `type` is 'LoadBalancer'")
  for (const range of legacy.text.trim() === '' ? [] : legacy.text.split(','))
    legacy.with(range.trim()).is((text) => [...cidr(text), ...networkAddress(text)])
}

export function validateClusterIpUpdate(spec: Field, old: Field): void {
  if ([spec, old].some((one) => one.get('type').text === 'ExternalName')) return
  const addresses = spec.texts('clusterIPs')
  const [before] = old.texts('clusterIPs')
  if (before === undefined || spec.get('clusterIP').text === before) return
  const detail = addresses.length === 0 ? 'primary clusterIP can not be unset' : 'may not change once set'
  spec.get('clusterIPs[0]').with(addresses).invalid(detail)
}

export function validateBalancerUpdate(service: Field, old: Field): void {
  const specs = [service, old].map(({ value }) => fieldsAt(value, 'spec'))
  const port = 'spec.healthCheckNodePort'
  if (specs.every(needsHealthCheck) && old.get(port).isSet) service.keeps(old, port)
  if (specs.every(({ type }) => type === 'LoadBalancer') && service.differs(old, 'spec.loadBalancerClass'))
    service.get('spec.loadBalancerClass').invalid('may not change once set')
}
