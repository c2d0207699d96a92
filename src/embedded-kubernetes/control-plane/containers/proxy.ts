/**
 * Serves the `proxy` subresource of pods, Services and nodes. The name in the URL has the form `name`, `name:port` or
 * `scheme:name:port`.
 */

import { authorityOf } from '../../../net/relay.ts'
import { ApiError, badRequest } from '../errors.ts'
import type { ApiRequest } from '../handlers/api-request.ts'
import type { ContainerOptions } from '../options.ts'
import type { ResourcePath } from '../server/request-path.ts'
import { endpointAddress, find, podAddress } from './addresses.ts'
import { underProxy } from './links.ts'
import { relay } from './relay.ts'

/**
 * Splits the URL of a pod or Service proxy into the path up to `/proxy`, an optional slash and the rest. The rest is
 * forwarded as it was sent, with its percent-escapes.
 */
const REST = /^((?:\/[^/?]+){6}\/proxy)(?![^/?])(\/?)(.*)$/

const NO_NODE_PROXY =
  "the nodes of this cluster have no proxy, because their kubelets also run other clusters' pods; read usage from metrics.k8s.io, which needs backend.vkobe.metricsApi in the pool"

export const refuseNodeProxy = (): Promise<never> => Promise.reject(new ApiError(404, 'NotFound', NO_NODE_PROXY))

export const isProxy = ({ group, plural, subresource }: ResourcePath): boolean =>
  group === '' && ['pods', 'services', 'nodes'].includes(plural) && /^proxy(\/|$)/.test(subresource)

/**
 * Proxies a request to a pod, or to a ready pod of a Service.
 * @throws ApiError 400 if the target is invalid, 404 if it does not exist, and 503 if it cannot be reached.
 */
export async function handleProxy(request: ApiRequest): Promise<undefined> {
  const { core, definition, http, response, namespace = '', name: id = '' } = request
  const [, prefix = '', slash, rest] = REST.exec(http.url ?? '') ?? []
  const [, scheme, name, port = ''] = /^(?:(https?):(?=.*:))?([^:]+)(?::([^:]*))?$/.exec(id) ?? []
  if (rest === undefined || name === undefined) throw badRequest(`invalid proxy request "${id}"`)
  const address = (definition.plural === 'pods' ? podAddress : endpointAddress)(core.store, { namespace, name }, port)
  if (slash === '' && /^(GET|HEAD)$/.test(http.method ?? '') && http.headers.upgrade === undefined) {
    // Redirect to the path with a trailing slash, which the relative links of a page need. The `Location` is relative
    // so that it also works when the cluster is reached under the URL prefix of a lease.
    response.writeHead(301, { Location: `proxy/${rest}` }).end()
    return undefined
  }
  // As in kube-apiserver, a pod's certificate is not verified, because nothing says which CA has signed it.
  const tls = scheme === 'https' ? { rejectUnauthorized: false } : undefined
  const headers = ['X-Forwarded-Uri', `${prefix}/${rest.split('?')[0]}`]
  const proxied = { prefix, authority: authorityOf(address) }
  const destination = { ...address, path: `/${rest}`, tls, headers }
  await relay(request, destination, { rewrite: (answer) => underProxy(answer, proxied) })
  return undefined
}

/**
 * Proxies a request to a port of a node. As in kube-apiserver, the port defaults to the kubelet's. Every port must
 * speak TLS.
 * @throws ApiError 400 if the target is invalid, 404 if the node does not exist, and 503 if it cannot be reached.
 */
export async function handleNodeProxy(
  request: ApiRequest,
  { host, port: own, ...tls }: ContainerOptions['kubelet'],
): Promise<undefined> {
  const { core, http, name: id = '' } = request
  const [, rest] = /^(?:\/[^/?]+){4}\/proxy(?![^/?])\/?(.*)$/.exec(http.url ?? '') ?? []
  const [, name, given] = /^(?:https:(?=.*:))?([^:]+)(?::(\d*))?$/.exec(id) ?? []
  const port = Number(given || own)
  if (rest === undefined || name === undefined || port < 1 || port > 65_535)
    throw badRequest(`invalid proxy request "${id}"`)
  find(core.store, 'nodes', { namespace: '', name })
  // The API server's own port is refused. It runs on the node's machine, and would accept the client certificate meant
  // for the kubelet as its administrator's.
  if (port === http.socket.localPort) throw badRequest('address not allowed')
  await relay(request, { host, port, tls, path: `/${rest}` })
  return undefined
}
