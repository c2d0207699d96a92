/** Validates Ingresses [k8s networking/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import type { Field, Syntax } from '../validation/field.ts'
import { validateLoadBalancer } from '../validation/status.ts'
import { absolutePath, dnsLabel, ipAddress, pathSegment, subdomain, validatePort } from '../validation/syntax.ts'

export const ingressStrategy: Strategy = {
  validate: validateIngress,
  validateCreate: validateClassAnnotation,
  validateStatus: validateLoadBalancer,
}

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

function validateIngress(ingress: Field): void {
  const spec = ingress.get('spec')
  if (spec.present('rules', 'defaultBackend').length === 0)
    spec.with(null).invalid('either `defaultBackend` or `rules` must be specified', null)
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
  const type = route.get('pathType')
  const path = route.get('path')
  type.required('pathType must be specified')?.oneOf('Exact', 'ImplementationSpecific', 'Prefix')
  if (type.text === 'Exact' || type.text === 'Prefix') path.or('').is(literalPath)
  else path.is(absolutePath)
  validateBackend(route.get('backend'))
}

function validateBackend(backend: Field): void {
  if (backend.keys().length === 0) backend.with('').invalid('resource or service backend is required')
  if (backend.keys().length > 1) backend.with('').invalid('cannot set both resource and service backends')
  backend.get('resource').ifSet(validateTypedReference)
  backend.get('service').ifSet((service) => {
    service.get('name').required()?.is(dnsLabel)
    const ports = service.present('port.name', 'port.number')
    if (ports.length === 0) backend.missing('port name or number is required')
    if (ports.length > 1) backend.with('').invalid('cannot set both port name & port number')
    ports.forEach(validatePort)
  })
}

export function validateTypedReference(reference: Field): void {
  reference.get('apiGroup').is(subdomain)
  for (const name of ['kind', 'name']) reference.get(name).required()?.is(pathSegment)
}

function validateClassAnnotation(ingress: Field): void {
  const name = ingress.get('spec.ingressClassName')
  const legacy = ingress
    .get('annotations')
    .with(ingress.get('metadata.annotations').value)
    .child('kubernetes.io/ingress.class')
  if (name.isSet && legacy.isSet && name.text !== legacy.text)
    legacy.invalid('must match `ingressClassName` when both are specified')
}
