/** Finds the network address at which the server reaches a pod or a Service, from the stored objects. */
import { BlockList, isIP } from 'node:net'
import { at, fieldsAt, listAt, numberAt, textAt } from '../builtin/fields.ts'
import { badRequest, notFound } from '../errors.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import { keyOf } from '../store/entry.ts'
import type { Store } from '../store/store.ts'
import { unavailable } from './relay.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

interface Named {
  readonly namespace: string
  readonly name: string
}

/**
 * The address ranges that the server refuses to connect to. A pod's status or an EndpointSlice can name any address,
 * including one that leads to the server's own machine or to its cloud's metadata service.
 */
const NOT_A_POD = new BlockList()
NOT_A_POD.addSubnet('0.0.0.0', 8)
NOT_A_POD.addSubnet('127.0.0.0', 8)
NOT_A_POD.addSubnet('169.254.0.0', 16)
NOT_A_POD.addSubnet('224.0.0.0', 3)
NOT_A_POD.addSubnet('::', 127, 'ipv6')
NOT_A_POD.addSubnet('fe80::', 10, 'ipv6')
NOT_A_POD.addSubnet('ff00::', 8, 'ipv6')

/**
 * Returns the address if the server may connect to it.
 * @throws ApiError 400 if the host is not an IP address or is in a blocked range.
 */
function allowed(host: string, port: number): Address {
  const family = isIP(host)
  if (family === 0 || NOT_A_POD.check(host, family === 4 ? 'ipv4' : 'ipv6')) throw badRequest('address not allowed')
  return { host, port }
}

/**
 * Returns a stored object of the core API group.
 * @throws ApiError 404 if it does not exist.
 */
export function find(store: Store, plural: string, { namespace, name }: Named): StoredObject {
  const entry = store.get(plural, keyOf(namespace, name))
  if (entry === undefined) throw notFound({ group: '', plural }, name)
  return entry.object
}

/**
 * Returns the IP address and port of a pod. `port` is a number, or empty for the pod's first container port (80 if it
 * has none).
 * @throws ApiError 400 if the port is invalid or the address is not allowed, and 404 if the pod does not exist.
 */
export function podAddress(store: Store, named: Named, port: string): Address {
  const pod = find(store, 'pods', named)
  const [first] = listAt(pod, 'spec.containers').flatMap((container) => listAt(container, 'ports'))
  const number = port === '' ? numberAt(first, 'containerPort', 80) : Number(port)
  if (!Number.isInteger(number) || number < 1 || number > 65_535) throw badRequest(`invalid port "${port}"`)
  return allowed(textAt(pod, 'status.podIP'), number)
}

/**
 * Returns the address of a randomly chosen ready pod of a Service. `port` is the number or name of a Service port.
 * @throws ApiError 400 if the address is not allowed, 404 if the Service or pod does not exist, and 503 if no pod is
 * ready.
 */
export function endpointAddress(store: Store, named: Named, port: string): Address {
  const ports = listAt(find(store, 'services', named), 'spec.ports')
  const numbered = ports.find((one) => String(at(one, 'port')) === port)
  const portName = numbered === undefined ? port : textAt(numbered, 'name')
  const candidates = [...store.collection('endpointslices.discovery.k8s.io').entries(`${named.namespace}/`)]
    .filter(({ object }) => object.metadata.labels?.['kubernetes.io/service-name'] === named.name)
    .flatMap(({ object }) => {
      const target = listAt(object, 'ports').find((one) => textAt(one, 'name') === portName)
      const ready = target === undefined ? [] : listAt(object, 'endpoints').filter(isReadyPod)
      return ready.map((endpoint) => ({ pod: textAt(endpoint, 'targetRef.name'), port: numberAt(target, 'port') }))
    })
  const chosen = candidates[Math.floor(Math.random() * candidates.length)]
  if (chosen === undefined) throw unavailable(`no endpoints available for service "${named.name}"`)
  return podAddress(store, { ...named, name: chosen.pod }, String(chosen.port))
}

const isReadyPod = (endpoint: unknown): boolean =>
  fieldsAt(endpoint, 'conditions')['ready'] !== false && textAt(endpoint, 'targetRef.kind') === 'Pod'

/**
 * Returns the cluster IP of a Service, with the given port.
 * @throws ApiError 400 if it has no cluster IP or the address is not allowed, and 404 if the Service does not exist.
 */
export function serviceAddress(store: Store, service: Named & { readonly port: number }): Address {
  const clusterIp = textAt(find(store, 'services', service), 'spec.clusterIP', 'None')
  if (clusterIp === 'None') throw badRequest(`the Service ${service.namespace}/${service.name} has no cluster IP`)
  return allowed(clusterIp, service.port)
}
