/** Logs, exec, attach and port forwarding of a pod that really runs, in the routes of a kubelet `[k8s registry/core/pod]`. */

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
/** A kubelet refuses the media types that clients ask an API server for. */
const WITHHELD = /^(impersonate-|proxy-|accept$)/
const MAX_REFUSAL_LENGTH = 50_000

/** @throws ApiError 400, 403, 503, or what the kubelet answers */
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
  // A real kubelet has no WebSocket for logs.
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
  // If either side breaks off, the other is cut, and that is all the reporting it needs.
  if (output)
    await Promise.allSettled([pipeline(isBase64 ? log.map((part: Buffer) => part.toString('base64')) : log, output)])
}

/** A WebSocket begins with a GET, but the right to read must not be enough to run commands. */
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

/** @throws ApiError 400 */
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
