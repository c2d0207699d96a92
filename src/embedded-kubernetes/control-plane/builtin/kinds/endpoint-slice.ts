/** Defaults and validates EndpointSlices [k8s discovery/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { isFields, listAt, setDefault } from '../fields.ts'
import { type Field, type Syntax, uniqueBy } from '../validation/field.ts'
import { ipAddress, isIpv6, labelValue, subdomain } from '../validation/syntax.ts'
import { validateEndpointIp, validateHost, validatePortNames } from './endpoints.ts'

export const endpointSliceStrategy: Strategy = {
  defaults(slice) {
    for (const port of listAt(slice, 'ports').filter(isFields)) {
      setDefault(port, 'name', '')
      setDefault(port, 'protocol', 'TCP')
    }
  },
  validate(slice) {
    const type = slice.get('addressType')
    const ports = slice.items('ports')
    type.required()?.oneOf('FQDN', 'IPv4', 'IPv6')
    slice.onWrite.get('endpoints').atMostItems(1000)
    for (const endpoint of slice.items('endpoints')) validateEndpoint(endpoint, type.text)
    ports.forEach(validatePortNames)
    uniqueBy(ports, 'name')
    const unnamed = ports.map((port) => port.get('name')).filter(({ isEmpty }) => isEmpty)
    for (const name of unnamed.slice(1)) name.onWrite.with('').duplicate()
  },
  validateCreate: validateAddressFamily,
  validateUpdate(slice, old) {
    slice.keeps(old, 'addressType')
    validateAddressFamily(slice, old)
  },
}

function validateEndpoint(endpoint: Field, type: string): void {
  endpoint.get('addresses').required('must contain at least 1 address')?.onWrite.atMostItems(100)
  for (const address of endpoint.items('addresses')) {
    if (type === 'FQDN') address.onWrite.is(domainName)
    else validateEndpointIp(address)
  }
  validateHost(endpoint)
  validateHints(endpoint.onWrite, 'hints.forZones', labelValue)
  validateHints(endpoint.onWrite, 'hints.forNodes', subdomain)
}

function validateHints(endpoint: Field, path: string, syntax: Syntax): void {
  if (!endpoint.get(path).passes((hints) => hints.atMostItems(8))) return
  for (const hint of endpoint.items(path)) hint.get('name').is(syntax)
  uniqueBy(endpoint.items(path), 'name')
}

const domainName: Syntax = (text) => {
  const name = text.replace(/\.$/, '')
  return name.includes('.') ? subdomain(name) : ['should be a domain with at least two segments separated by dots']
}

/** Checks that each IP address belongs to the family that `addressType` names. Addresses that `old` already has are not checked. */
function validateAddressFamily(slice: Field, old?: Field): void {
  const type = slice.get('addressType').text
  const known = new Set(old?.items('endpoints').flatMap((endpoint) => endpoint.texts('addresses')))
  const isOther = (text: string) => type === (isIpv6(text) ? 'IPv4' : 'IPv6') && ipAddress(text).length === 0
  for (const endpoint of slice.items('endpoints'))
    for (const address of endpoint.texts('addresses').filter((text) => isOther(text) && !known.has(text)))
      endpoint.get('addresses').with(address).invalid(`must be an ${type} address`)
}
