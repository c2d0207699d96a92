/** The part of the syncer that answers as the kubelet of every guest node: logs, exec, attach and port-forward. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { TLSSocket } from 'node:tls'
import { PODS, type Pod } from '../../../../api/builtin/pod.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { isRecord } from '../../../../base/is-record.ts'
import { parseJson } from '../../../../base/parse-json.ts'
import { unbracketed } from '../../../../base/unbracketed.ts'
import { guestOf, hostName } from '../../../../core/sync/names.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import { type Destination, forward, type Relay, responseHead, tunnel } from '../../../../net/relay.ts'
import { ORIGIN_HEADERS } from '../../../../net/relay-headers.ts'
import type { Frame, Part } from '../frame.ts'
import { createLoopbackServer, listenOnLoopback } from '../loopback-server.ts'
import { type KubeletRoute, parseRoute } from './routes.ts'

/**
 * The only client that may call the kubelet: the guest's API server, which has already authenticated and authorised the
 * user. Other certificates signed by the guest's CA are refused.
 */
const API_SERVER_USER = 'kube-apiserver-kubelet-client'

/** An error response of the kubelet. As with a real kubelet, the API server shows its message to the user. */
class Refusal extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

export function createKubeletPart(frame: Frame): Part {
  const server = createLoopbackServer(frame.settings, { requestCert: true, rejectUnauthorized: true })
  const guestPods = frame.guest.cache(PODS)
  const hostPods = frame.host.cache(PODS)

  /**
   * Returns the name of the host pod for a request. Before it refuses, it checks again without the caches, because the
   * API server may know of a new pod or ephemeral container before they do.
   */
  async function findHostPod(route: KubeletRoute): Promise<string> {
    const ref = { namespace: route.namespace, name: route.pod }
    const hostRef = { namespace: frame.place.namespace, name: hostName(route.namespace, route.pod) }
    const refusal =
      refuse(route, guestPods.get(ref.namespace, ref.name), hostPods.get(hostRef.namespace, hostRef.name)) &&
      refuse(
        route,
        await getIfPresent(frame.guest.client, PODS, ref),
        await getIfPresent(frame.host.client, PODS, hostRef),
      )
    if (refusal) throw refusal
    return hostRef.name
  }

  async function prepare(incoming: IncomingMessage, signal: AbortSignal): Promise<Relay> {
    const route = routeOf(incoming)
    const name = await findHostPod(route)
    const { namespace } = frame.place
    return {
      incoming,
      destination: await onHost(
        frame,
        `/api/v1/namespaces/${namespace}/pods/${name}/${route.subresource}?${route.query}`,
      ),
      withheld: ORIGIN_HEADERS,
      signal,
      errorOf: (cause) => cause,
      refusalOf: async (answer: IncomingMessage) => {
        const message = (await messageOf(answer)).replaceAll(name, route.pod).replaceAll(namespace, route.namespace)
        return new Refusal(answer.statusCode ?? 502, message)
      },
    }
  }

  async function serve(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const gone = new AbortController()
    outgoing.once('close', () => gone.abort())
    try {
      await forward(await prepare(incoming, gone.signal), outgoing)
    } catch (error) {
      if (outgoing.headersSent || gone.signal.aborted) outgoing.destroy()
      else {
        const { status, message } = asRefusal(frame, error)
        outgoing.writeHead(status, { 'content-type': 'text/plain' }).end(message)
      }
    }
  }

  async function upgrade(incoming: IncomingMessage, client: Duplex, head: Buffer, signal: AbortSignal): Promise<void> {
    client.on('error', () => client.destroy())
    try {
      const request = await prepare(incoming, signal)
      if (!client.destroyed) await tunnel(request, client, head)
    } catch (error) {
      const { status, message } = asRefusal(frame, error)
      const headers = ['content-type', 'text/plain', 'content-length', String(Buffer.byteLength(message))]
      client.end(responseHead(status, [...headers, 'connection', 'close']) + message, () => client.destroy())
    }
  }

  return {
    start(signal) {
      server.on('request', serve)
      // Each tunnel gets a derived signal, because Node warns when one signal has more than ten listeners.
      server.on('upgrade', (incoming, client, head) => upgrade(incoming, client, head, AbortSignal.any([signal])))
      return listenOnLoopback(server, frame.settings.ports.kubelet, signal)
    },
  }
}

/**
 * Returns the address and credentials for a request to the host's API server. The credentials are read each time,
 * because the token rotates.
 */
async function onHost({ hostConnection }: Frame, path: string): Promise<Destination> {
  const { headers, cert, key } = await hostConnection.credentials()
  const { hostname, port, pathname } = new URL(hostConnection.server)
  return {
    host: unbracketed(hostname),
    port: Number(port || 443),
    path: pathname.replace(/\/+$/, '') + path,
    tls: { ...hostConnection.trust, cert, key },
    headers: headers['authorization'] === undefined ? [] : ['Authorization', String(headers['authorization'])],
  }
}

function routeOf({ socket, method, url = '' }: IncomingMessage): KubeletRoute {
  if ((socket as TLSSocket).getPeerCertificate().subject?.CN !== API_SERVER_USER) {
    throw new Refusal(403, "Only the cluster's API server may call its kubelets.")
  }
  const route = method === 'GET' || method === 'POST' ? parseRoute(url) : undefined
  if (route !== undefined) return route
  throw new Refusal(
    404,
    'The nodes of a vkobe cluster serve only logs, exec, attach and port-forward. Read usage from metrics.k8s.io, which needs backend.vkobe.metricsApi in the pool.',
  )
}

/**
 * Returns why a request must be refused, if it must. A guest must not reach the host pod of an earlier pod of the same
 * name, or a container that the host has added.
 */
function refuse({ pod, container }: KubeletRoute, guest: Pod | undefined, host: Pod | undefined): Refusal | undefined {
  if (guest === undefined) return new Refusal(404, `pod "${pod}" does not exist`)
  if (host === undefined || guestOf(host)?.uid !== guest.metadata.uid) {
    return new Refusal(400, `pod "${pod}" does not run on the host; kubectl describe pod shows why`)
  }
  const { containers = [], initContainers = [], ephemeralContainers = [] } = guest.spec ?? {}
  const names = [...containers, ...initContainers, ...ephemeralContainers].map(({ name }) => name)
  if (container === undefined || names.includes(container)) return undefined
  return new Refusal(404, `container "${container}" is not part of pod "${pod}"`)
}

async function messageOf(answer: IncomingMessage): Promise<string> {
  const body = await text(answer)
  const status = parseJson(body)
  return isRecord(status) && typeof status['message'] === 'string' ? status['message'] : body
}

function asRefusal({ log }: Frame, error: unknown): Refusal {
  if (error instanceof Refusal) return error
  log.warn({ err: error }, "cannot pass a request on to the host's API server")
  return new Refusal(502, `the host's API server cannot be reached: ${errorMessage(error)}`)
}
