/**
 * Serves logs, exec, attach and port forwarding for pods that run in real containers, by relaying each request to the
 * matching route of a kubelet `[k8s registry/core/pod]`.
 */

import type { IncomingMessage } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { errorMessage } from '../../../base/error-message.ts'
import { type Destination, fetchFrom } from '../../../net/relay.ts'
import { requireAllowed } from '../auth/authorize.ts'
import { listAt, textAt } from '../builtin/fields.ts'
import { ApiError, badRequest } from '../errors.ts'
import { type ApiRequest, isTrue } from '../handlers/api-request.ts'
import type { ContainerOptions } from '../options.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import { acceptWebSocket, isWebSocketRequest } from '../server/websocket.ts'
import { relay, textOf, unavailable } from './relay.ts'

const LOG_PARAMETERS = /^(follow|previous|timestamps|sinceSeconds|sinceTime|tailLines|limitBytes|stream)$/
const STREAMS = { stdin: 'input', stdout: 'output', stderr: 'error', tty: 'tty' }
const REASONS: Readonly<Record<number, string>> = { 400: 'BadRequest', 403: 'Forbidden', 404: 'NotFound' }
/**
 * Request headers that are withheld from the kubelet. `Accept` is among them because a kubelet refuses the media types
 * that clients ask an API server for.
 */
const WITHHELD = /^(impersonate-|proxy-|accept$)/
const MAX_REFUSAL_LENGTH = 50_000

/**
 * Relays a log, exec, attach or port-forward request for a pod to the kubelet.
 * @throws ApiError 400 if the request is invalid, 403 if the user may not connect to the pod, 503 if the kubelet cannot
 * be reached, or the error that the kubelet answers with.
 */
export async function relayToKubelet(
  request: ApiRequest,
  pod: StoredObject,
  { host, port, ...tls }: ContainerOptions['kubelet'],
): Promise<undefined> {
  if (request.subresource !== 'log') requireConnection(request)
  const destination = { host, port, tls, path: kubeletPath(request, pod) }
  const protocols = request.http.headers['sec-websocket-protocol'] ?? ''
  if (isTrue(request.query.get('stdin')) && protocols.includes('v5.') && protocols.includes('v4.'))
    request.core.containers?.onWebSocketInput?.(`${pod.metadata.namespace}/${pod.metadata.name}`)
  // A real kubelet does not serve logs over a WebSocket, so this server fetches them over HTTP and serves the WebSocket itself.
  if (request.subresource === 'log' && request.core.containers?.hasOwnNode && isWebSocketRequest(request.http))
    await sendLog(request.http, destination)
  else await relay(request, destination, { refusalOf, withheld: WITHHELD })
  return undefined
}

async function sendLog(http: IncomingMessage, destination: Destination): Promise<void> {
  if (http.socket.destroyed) return
  const gone = new AbortController()
  http.socket.once('close', () => gone.abort())
  const log = await fetchFrom(destination, gone.signal).catch((cause: unknown) => {
    throw unavailable(`error trying to reach service: ${errorMessage(cause)}`)
  })
  if (log.statusCode !== 200) throw await refusalOf(log)
  const isBase64 = /(base64\.)?binary\.k8s\.io/.exec(http.headers['sec-websocket-protocol'] ?? '')?.[1] !== undefined
  const output = await acceptWebSocket(http, !isBase64)
  // The result is ignored: if either side breaks off, `pipeline` closes the other, and there is nothing more to report.
  if (output)
    await Promise.allSettled([pipeline(isBase64 ? log.map((part: Buffer) => part.toString('base64')) : log, output)])
}

/**
 * Checks that an exec, attach or port-forward request is a connection upgrade, and that the user has the verb `create`.
 * A WebSocket begins with a GET, but permission to read must not be enough to run commands.
 */
function requireConnection({ rbac, user, http, namespace = '', name = '', subresource = '' }: ApiRequest): void {
  const resource = { group: '', version: 'v1', plural: 'pods', subresource, namespace, name }
  requireAllowed(rbac.authorize, { user, verb: 'create', resource })
  if (http.headers.upgrade === undefined) throw badRequest('Upgrade request required')
}

function kubeletPath({ subresource, query }: ApiRequest, pod: StoredObject): string {
  const { namespace, name } = pod.metadata
  const path = (route: string, parameters: string[][], ...container: string[]): string =>
    `/${[route, namespace, name, ...container].join('/')}?${new URLSearchParams(parameters as [string, string][])}`
  if (subresource === 'portforward') {
    const ports = query.getAll('ports').map((ports) => ['port', ports])
    return path('portForward', ports)
  }
  const container = containerOf(pod, query.get('container') ?? '')
  if (subresource === 'log') {
    const parameters = [...query].filter(([parameter]) => LOG_PARAMETERS.test(parameter))
    return path('containerLogs', parameters, container)
  }
  const streams = Object.entries(STREAMS).flatMap(([from, to]) => (isTrue(query.get(from)) ? [[to, '1']] : []))
  const command = query.getAll('command').map((word) => ['command', word])
  return path(subresource ?? '', [...streams, ...command], container)
}

/**
 * Returns the name of the container that a request addresses. `wanted` may be empty if the pod has only one container.
 * @throws ApiError 400 if the pod has no such container, or if it has several and none is named.
 */
function containerOf({ metadata, spec }: StoredObject, wanted: string): string {
  const namesIn = (list: string): string[] => listAt(spec, list).map((container) => textAt(container, 'name'))
  const all = ['initContainers', 'containers', 'ephemeralContainers'].flatMap(namesIn)
  if (all.includes(wanted)) return wanted
  if (wanted !== '') throw badRequest(`container ${wanted} is not valid for pod ${metadata.name}`)
  const [only, ...others] = namesIn('containers')
  if (only !== undefined && others.length === 0) return only
  throw badRequest(`a container name must be specified for pod ${metadata.name}, choose one of: [${all.join(' ')}]`)
}

async function refusalOf(answer: IncomingMessage): Promise<ApiError> {
  const status = answer.statusCode ?? 500
  return new ApiError(status, REASONS[status] ?? 'InternalError', await textOf(answer, MAX_REFUSAL_LENGTH))
}
