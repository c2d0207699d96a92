/** Address families, and the annotations and references of Services and Ingresses. */
import { type Field, type Syntax, uniqueBy } from '../validation/field.ts'
import { cidr, dnsLabel, ipAddress, labelValue, networkAddress, pathSegment, subdomain } from '../validation/syntax.ts'

const isIpv6 = (text: string): boolean => text.includes(':')

export function checkOnePerFamily(list: Field, texts: readonly string[], what = 'IP for each IP family'): void {
  if (new Set(texts.map(isIpv6)).size < texts.length) list.invalid(`may specify no more than one ${what}`)
}

export const textsAt = (owner: Field, path: string): string[] => owner.items(path).map(({ text }) => text)

const notMulticast: Syntax = (text) =>
  /^(224\.0\.0\.|ff.2:)/i.test(text) ? ['may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)'] : []

const [MODE, HINTS] = ['service.kubernetes.io/topology-mode', 'service.kubernetes.io/topology-aware-hints']

export function checkService(service: Field): void {
  const [spec, annotations] = [service.get('spec'), service.get('metadata.annotations')]
  checkClusterIps(spec)
  for (const address of spec.items('externalIPs')) address.is(notMulticast)
  const [mode, hints] = [annotations.entry(MODE), annotations.entry(HINTS)]
  if (mode.isSet && hints.isSet && mode.text !== hints.text)
    mode.invalid(`must match annotations[${HINTS}] when both are specified`)
  const ranges = spec
    .with({ LoadBalancerSourceRanges: spec.get('loadBalancerSourceRanges').value })
    .items('LoadBalancerSourceRanges')
  for (const range of ranges) range.is((text) => networkAddress(text.trim()))
  if (ranges.length > 0) return
  const legacy = annotations.entry('service.beta.kubernetes.io/load-balancer-source-ranges')
  if (spec.get('type').text !== 'LoadBalancer') legacy.forbidden("may only be used when `type` is 'LoadBalancer'")
  for (const range of legacy.text.trim() === '' ? [] : legacy.text.split(','))
    legacy.with(range.trim()).is((text) => [...cidr(text), ...networkAddress(text)])
}

function checkClusterIps(spec: Field): void {
  const [list, addresses] = [spec.get('clusterIPs'), textsAt(spec, 'clusterIPs')]
  if (addresses.length > 1 && addresses[0] === 'None') list.invalid("'None' must be the first and only value")
  else if (addresses.every((address) => ipAddress(address).length === 0)) checkOnePerFamily(list, addresses)
}

export function checkEndpoints(endpoints: Field): void {
  for (const subset of endpoints.items('subsets'))
    for (const address of subset.items('addresses', 'notReadyAddresses')) address.get('ip').is(notMulticast)
}

export function checkEndpointSlice(slice: Field): void {
  slice.get('endpoints').atMostItems(1000)
  for (const endpoint of slice.items('endpoints')) {
    checkAddresses(endpoint, slice.get('addressType').text)
    for (const [path, syntax] of [
      ['hints.forZones', labelValue],
      ['hints.forNodes', subdomain],
    ] as const) {
      if (!endpoint.passes(() => endpoint.get(path).atMostItems(8))) continue
      for (const hint of endpoint.items(path)) hint.get('name').is(syntax)
      uniqueBy(endpoint.items(path), 'name')
    }
  }
  const unnamed = slice
    .items('ports')
    .map((port) => port.get('name'))
    .filter(({ isEmpty }) => isEmpty)
  for (const name of unnamed.slice(1)) name.with('').duplicate()
}

const domainName: Syntax = (text) => {
  const name = text.replace(/\.$/, '')
  return name.includes('.') ? subdomain(name) : ['should be a domain with at least two segments separated by dots']
}

function checkAddresses(endpoint: Field, type: string): void {
  endpoint.get('addresses').atMostItems(100)
  for (const address of endpoint.items('addresses')) address.is(type === 'FQDN' ? domainName : notMulticast)
}

/** An address that the slice already had is not checked again. */
export function checkAddressFamily(slice: Field, old?: Field): void {
  const type = slice.get('addressType').text
  const known = new Set(old?.items('endpoints').flatMap((endpoint) => textsAt(endpoint, 'addresses')))
  const isOther = (text: string) => type === (isIpv6(text) ? 'IPv4' : 'IPv6') && ipAddress(text).length === 0
  for (const endpoint of slice.items('endpoints'))
    for (const address of textsAt(endpoint, 'addresses').filter((text) => isOther(text) && !known.has(text)))
      endpoint.get('addresses').with(address).invalid(`must be an ${type} address`)
}

export function checkNewIngress(ingress: Field): void {
  const name = ingress.get('spec.ingressClassName')
  const legacy = ingress
    .get('annotations')
    .with(ingress.get('metadata.annotations').value)
    .child('kubernetes.io/ingress.class')
  if (name.isSet && legacy.isSet && name.text !== legacy.text)
    legacy.invalid('must match `ingressClassName` when both are specified')
}

export function checkIngressClass(ingressClass: Field): void {
  ingressClass.get('spec.controller').atMostBytes(250)
  ingressClass.get('spec.parameters').ifSet((parameters) => {
    const [scope, namespace] = [parameters.get('scope'), parameters.get('namespace')]
    parameters.get('apiGroup').is(subdomain)
    for (const name of ['kind', 'name']) parameters.get(name).required()?.is(pathSegment)
    scope.oneOf('Cluster', 'Namespace')
    if (scope.text === 'Namespace') namespace.required("`parameters.scope` is set to 'Namespace'")?.is(dnsLabel)
    if (scope.text === 'Cluster') namespace.forbidden("`parameters.scope` is set to 'Cluster'")
  })
}

export function checkNetworkPolicy(policy: Field): void {
  for (const peer of policy.items('spec.ingress', 'spec.egress').flatMap((rule) => rule.items('from', 'to')))
    for (const range of [peer.get('ipBlock.cidr'), ...peer.items('ipBlock.except')]) range.is(networkAddress)
}

export function checkServiceCidr(range: Field): void {
  const what = 'IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64'
  checkOnePerFamily(range.get('spec.cidrs'), textsAt(range, 'spec.cidrs'), what)
}

export function checkIpAddress(address: Field): void {
  for (const part of address.get('spec.parentRef').present('resource', 'name', 'namespace')) part.is(pathSegment)
}
