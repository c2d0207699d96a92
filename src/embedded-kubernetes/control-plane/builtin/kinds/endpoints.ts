/** Defaults and validates Endpoints, and exports the host and port rules that Services and EndpointSlices share [k8s core/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { isFields, listAt, setDefault } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import {
  dnsLabel,
  notMulticast,
  PROTOCOLS,
  qualifiedName,
  routableAddress,
  subdomain,
  validatePort,
} from '../validation/syntax.ts'

export const endpointsStrategy: Strategy = {
  validate: validateEndpoints,
  defaults(endpoints) {
    for (const subset of listAt(endpoints, 'subsets')) {
      for (const port of listAt(subset, 'ports').filter(isFields)) setDefault(port, 'protocol', 'TCP')
    }
  },
}

function validateEndpoints(endpoints: Field): void {
  for (const subset of endpoints.items('subsets')) {
    const addresses = subset.items('addresses', 'notReadyAddresses')
    if (addresses.length === 0) subset.missing('must specify `addresses` or `notReadyAddresses`')
    for (const address of addresses) validateEndpointIp(address.get('ip'))
    addresses.forEach(validateHost)
    validateServedPorts(subset.items('ports'))
  }
}

export function validateEndpointIp(address: Field): void {
  address.is(routableAddress)
  address.onWrite.is(notMulticast)
}

export function validateHost(endpoint: Field): void {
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

export function validatePortNames(port: Field): void {
  if (!port.get('name').isEmpty) port.get('name').is(dnsLabel)
  port.get('protocol').oneOf(...PROTOCOLS)
  port.get('appProtocol').is(qualifiedName)
}
