/** Ingresses, network policies and endpoints. */

import { invalidError } from '../../schema/field-error.ts'
import { labelSelector } from '../strategies/checks.ts'
import { type Field, type Syntax, uniqueBy } from './field.ts'
import {
  absolutePath,
  cidr,
  dnsLabel,
  ipAddress,
  matching,
  PROTOCOLS,
  pathSegment,
  qualifiedName,
  routableAddress,
  strictSubnetOf,
  subdomain,
  validatePort,
} from './syntax.ts'

const WILDCARD_RULE =
  "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character (e.g. '*.example.com', regex used for validation is '\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
const hostName: Syntax = (text) =>
  subdomain(text.replace(/^\*\./, '')).map((problem) => (text.includes('*') ? WILDCARD_RULE : problem))
const literalPath: Syntax = (text) => [
  ...absolutePath(text),
  ...['//', '/./', '/../', '%2f', '%2F']
    .filter((part) => text.includes(part))
    .map((part) => `must not contain '${part}'`),
  ...['/..', '/.'].filter((part) => text.endsWith(part)).map((part) => `cannot end with '${part}'`),
]

export function validateIngress(ingress: Field): void {
  const spec = ingress.get('spec')
  if (spec.present('rules', 'defaultBackend').length === 0)
    spec.add(invalidError('spec', null, 'either `defaultBackend` or `rules` must be specified'))
  spec.get('defaultBackend').ifSet(validateBackend)
  for (const rule of spec.items('rules')) {
    const host = rule.get('host')
    if (ipAddress(host.text).length === 0) host.invalid('must be a DNS name, not an IP address')
    host.is(hostName)
    rule.get('http').ifSet((http) => http.get('paths').required())
    rule.items('http.paths').forEach(validateRoute)
  }
  for (const tls of spec.items('tls')) {
    for (const host of tls.items('hosts')) host.is(hostName)
    tls.get('secretName').is(subdomain)
  }
  spec.get('ingressClassName').is(subdomain)
}

function validateRoute(route: Field): void {
  const [type, path] = [route.get('pathType'), route.get('path')]
  type.required('pathType must be specified')?.oneOf('Exact', 'ImplementationSpecific', 'Prefix')
  if (type.text === 'Exact' || type.text === 'Prefix') path.with(path.text).is(literalPath)
  else path.is(absolutePath)
  validateBackend(route.get('backend'))
}

function validateBackend(backend: Field): void {
  if (backend.keys().length === 0) backend.with('').invalid('resource or service backend is required')
  if (backend.keys().length > 1) backend.with('').invalid('cannot set both resource and service backends')
  backend.get('resource').ifSet((resource) => {
    resource.get('apiGroup').is(subdomain)
    for (const name of ['kind', 'name']) resource.get(name).required()?.is(pathSegment)
  })
  backend.get('service').ifSet((service) => {
    service.get('name').required()?.is(dnsLabel)
    const ports = service.present('port.name', 'port.number')
    if (ports.length === 0) backend.missing('port name or number is required')
    if (ports.length > 1) backend.with('').invalid('cannot set both port name & port number')
    ports.forEach(validatePort)
  })
}

export function validateIngressClass(ingressClass: Field): void {
  ingressClass
    .get('spec.controller')
    .required()
    ?.is(matching([/^[-a-z0-9.]+\/\S+$/, 'must be a domain-prefixed path (such as "acme.io/foo")']))
}

export function validateNetworkPolicy(policy: Field): void {
  policy.get('spec.podSelector').check(labelSelector)
  for (const rule of policy.items('spec.ingress', 'spec.egress')) {
    rule.items('ports').forEach(validatePortRange)
    rule.items('from', 'to').forEach(validatePeer)
  }
  const types = policy.items('spec.policyTypes')
  if (types.length > 2) policy.get('spec.policyTypes').invalid('may not specify more than two policyTypes')
  for (const type of types) type.oneOf('Ingress', 'Egress')
}

function validatePortRange(range: Field): void {
  const [first, last] = [range.get('port'), range.get('endPort')]
  range.get('protocol').oneOf('TCP', 'UDP', 'SCTP')
  range.present('port', 'endPort').forEach(validatePort)
  if (last.number < first.number) last.with(first.value).invalid('must be greater than or equal to `port`')
  if (typeof first.value !== 'number' && last.isSet)
    last.invalid(`may not be specified when \`port\` is ${first.isSet ? 'non-numeric' : 'not specified'}`)
}

function validatePeer(peer: Field): void {
  for (const selector of peer.present('podSelector', 'namespaceSelector')) selector.check(labelSelector)
  if (peer.keys().length === 0) peer.missing('must specify a peer')
  peer.get('ipBlock').ifSet((block) => {
    block.get('cidr').required()?.is(cidr)
    for (const except of block.items('except')) except.is(strictSubnetOf(block.get('cidr').text))
    if (peer.keys().length > 1) peer.forbidden('may not specify both ipBlock and another peer')
  })
}

export function validateEndpoints(endpoints: Field): void {
  for (const subset of endpoints.items('subsets')) {
    const addresses = subset.items('addresses', 'notReadyAddresses')
    if (addresses.length === 0) subset.missing('must specify `addresses` or `notReadyAddresses`')
    for (const address of addresses) address.get('ip').is(routableAddress)
    addresses.forEach(validateHost)
    validateServedPorts(subset.items('ports'))
  }
}

export function validateEndpointSlice(slice: Field): void {
  const type = slice.get('addressType')
  type.required()?.oneOf('FQDN', 'IPv4', 'IPv6')
  for (const endpoint of slice.items('endpoints')) {
    endpoint.get('addresses').required('must contain at least 1 address')
    for (const address of type.text === 'FQDN' ? [] : endpoint.items('addresses')) address.is(routableAddress)
    validateHost(endpoint)
  }
  slice.items('ports').forEach(validatePortNames)
  uniqueBy(slice.items('ports'), 'name')
}

function validateHost(endpoint: Field): void {
  endpoint.get('hostname').is(dnsLabel)
  endpoint.get('nodeName').is(subdomain)
}

/** Validates the ports of a Service or its Endpoints. */
export function validateServedPorts(ports: readonly Field[]): void {
  for (const port of ports) {
    if (ports.length > 1) port.get('name').required()
    validatePortNames(port)
    port.present('port', 'targetPort').forEach(validatePort)
  }
}

function validatePortNames(port: Field): void {
  if (!port.get('name').isEmpty) port.get('name').is(dnsLabel)
  port.get('protocol').oneOf(...PROTOCOLS)
  port.get('appProtocol').is(qualifiedName)
}
