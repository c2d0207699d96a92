/**
 * The listeners: HTTPS with `/connect`, and, for clients that speak the plain API only, HTTP on loopback without it. Both
 * serve the routes of one app. kubectl sends no bearer token to an `http://` server, so `/connect` is always HTTPS.
 */

import type { RequestListener, Server } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { createSecureContext } from 'node:tls'
import { toError } from '../base/error-message.ts'
import { readThroughStream } from '../base/read-through-stream.ts'
import { nodeHttp } from '../net/node-http.ts'
import { trackSockets } from '../net/track-sockets.ts'
import type { ConnectProxy } from './connect/proxy.ts'
import { answerClientErrors, refuseLongUrl } from './server/client-error.ts'
import type { ServingTls } from './serving-tls.ts'

export interface ServedApp {
  readonly routing: RequestListener
  readonly connectProxy: Omit<ConnectProxy, 'close'>
  ready(): PromiseLike<unknown>
  close(): PromiseLike<unknown>
}

interface HttpsListener extends ServingTls {
  readonly host: string
  /** Port 0 selects any free port. */
  readonly port: number
}

interface HttpListener {
  readonly host: string
  readonly port: number
}

export interface RunningHttp {
  /** `https://<host>:<port>` as listened on. */
  readonly httpsUrl: string
  /** Absent without a plain listener. */
  readonly httpUrl?: string
  /** Open connections keep their certificate. */
  setTls(tls: ServingTls): void
  /** Stops listening, and ends watches and waits. Other requests to leased clusters may finish within `timeoutMs`. Default 0. */
  close(timeoutMs?: number): Promise<void>
}

/** Headers must be complete in this time. */
const HEADERS_TIMEOUT_MS = 10_000
/** How often connections are checked, which limits the precision of the headers timeout. */
const LIMITS = { connectionsCheckingInterval: 1_000 }
/**
 * TCP keep-alive delay. Without it, a watch from a powered-off machine keeps its lease in use forever. It is no shorter
 * because an API server also tolerates a two-minute outage.
 */
const PROBE_SILENT_MS = 120_000
const PROBED = { keepAlive: true, keepAliveInitialDelay: PROBE_SILENT_MS }
/** `/connect` must accept what an API server does, such as a megabyte of selectors. */
const MAX_CONNECT_HEAD_BYTES = 2 << 20
/** For all other routes. `/client/api` takes as much in its query as in its body. */
const MAX_URL_LENGTH = 64 * 1024
/** Longer than clients keep an idle connection (90 s is common): the client closes first, so no request meets a closing socket. */
const KEEP_ALIVE_MS = 120_000
/** How long requests in progress may take after `close`. */
const GRACE_MS = 5_000

/** Rejects when a port cannot be taken; the error's `code` says why (`EADDRINUSE`, `EACCES`). */
export async function startHttp(
  app: ServedApp,
  listeners: {
    readonly https: HttpsListener
    readonly http?: HttpListener
    /** Default 10 s. */
    readonly headersTimeoutMs?: number
  },
): Promise<RunningHttp> {
  await app.ready()
  const { https, http, headersTimeoutMs = HEADERS_TIMEOUT_MS } = listeners
  const { secure, setTls } = createSecureServer(app, https)
  secure.on('secureConnection', readThroughStream)
  acceptUpgrades(app, secure)
  releaseConnectionsOnStop(secure)
  const servers = new Map<Server, () => void>([[secure, trackSockets(secure)]])
  secure.headersTimeout = headersTimeoutMs
  try {
    await listen(secure, https)
    const running = {
      httpsUrl: urlOf('https', secure),
      setTls,
      close: (timeoutMs?: number) => closeAll(app, servers, timeoutMs),
    }
    if (http === undefined) return running
    const plain = nodeHttp.createServer(LIMITS, app.routing)
    plain.headersTimeout = headersTimeoutMs
    servers.set(plain, trackSockets(plain))
    await listen(plain, http)
    return { ...running, httpUrl: urlOf('http', plain) }
  } catch (error) {
    await closeAll(app, servers)
    throw error
  }
}

const contextOptions = ({ cert, key }: ServingTls) => ({ cert, key, minVersion: 'TLSv1.2' }) as const
const internalContext = ({ internal }: ServingTls) => internal && createSecureContext(contextOptions(internal))

function createSecureServer(app: ServedApp, initial: ServingTls) {
  let tls = initial
  let internal = internalContext(tls)
  const secure = createHttpsServer(
    {
      ...contextOptions(tls),
      SNICallback: (name, choose) => choose(null, tls.internal?.hosts.includes(name) ? internal : undefined),
      maxHeaderSize: MAX_CONNECT_HEAD_BYTES,
      ...LIMITS,
      ...PROBED,
    },
    withConnect(app),
  )
  const setTls = (next: ServingTls): void => {
    if (next.cert !== tls.cert) secure.setSecureContext(contextOptions(next))
    if (next.internal?.cert !== tls.internal?.cert) internal = internalContext(next)
    tls = next
  }
  return { secure, setTls }
}

function withConnect(app: ServedApp): RequestListener {
  return (incoming, outgoing) => {
    const route = app.connectProxy.route(incoming)
    if (route === undefined)
      return (incoming.url ?? '').length > MAX_URL_LENGTH ? refuseLongUrl(outgoing) : app.routing(incoming, outgoing)
    // The proxy handles expected errors itself. Anything else is a bug, which must not leak the socket.
    app.connectProxy.handle(route, incoming, outgoing).catch((error: unknown) => outgoing.destroy(toError(error)))
  }
}

function acceptUpgrades(app: ServedApp, server: Server): void {
  server.on('upgrade', (incoming, socket, head) => {
    const route = app.connectProxy.route(incoming)
    if (route !== undefined) {
      app.connectProxy
        .handleUpgrade(route, incoming, socket, head)
        .catch((error: unknown) => socket.destroy(toError(error)))
    } else {
      socket.end('HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\nconnection: close\r\n\r\n')
    }
  })
}

/** A client that kept its connection would send its next requests to a replica that is stopping. */
function releaseConnectionsOnStop(server: Server): void {
  server.prependListener('request', ({ socket }, outgoing) => {
    if (!server.listening) outgoing.shouldKeepAlive = false
    outgoing.once('finish', () => {
      if (!server.listening) socket.end()
    })
  })
}

function listen(server: Server, { host, port }: HttpListener): Promise<void> {
  answerClientErrors(server)
  server.keepAliveTimeout = KEEP_ALIVE_MS
  // Uploads through `/connect` may take as long as they take; bodies under /v1 have a deadline of their own.
  server.requestTimeout = 0
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen({ host, port }, () => {
      server.off('error', reject)
      resolve()
    })
  })
}

/** Stops accepting connections, lets sessions finish, ends the remaining streams, then gives other requests the grace period. */
async function closeAll(app: ServedApp, servers: ReadonlyMap<Server, () => void>, timeoutMs = 0): Promise<void> {
  const closed = [...servers.keys()]
    .filter((server) => server.listening)
    .map((server) => new Promise<void>((resolve) => server.close(() => resolve())))
  await app.connectProxy.finishRequests(timeoutMs)
  await app.close()
  for (const server of servers.keys()) server.closeIdleConnections()
  const force = setTimeout(() => {
    for (const destroySockets of servers.values()) destroySockets()
  }, GRACE_MS)
  await Promise.all(closed)
  clearTimeout(force)
}

function urlOf(scheme: 'http' | 'https', server: Server): string {
  const { address: bound, family, port } = server.address() as AddressInfo
  // No certificate covers a wildcard address.
  const address = { '0.0.0.0': '127.0.0.1', '::': '::1' }[bound] ?? bound
  return `${scheme}://${family === 'IPv6' ? `[${address}]` : address}:${port}`
}
