/**
 * Starts the listeners that serve the app's routes. The HTTPS listener also serves `/connect`. An optional HTTP
 * listener on loopback is for clients that use only Kobe's own API. It has no `/connect`, because kubectl sends no
 * bearer token to an `http://` server.
 */

import type { RequestListener, Server } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { createSecureContext } from 'node:tls'
import { toError } from '../base/error-message.ts'
import { readThroughStream } from '../base/read-through-stream.ts'
import { type ListenAddress, listen } from '../net/listen.ts'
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

export interface RunningHttp {
  /** The address that the HTTPS listener is bound to, as `https://<host>:<port>`. */
  readonly httpsUrl: string
  /** The address of the plain HTTP listener. It is absent if there is none. */
  readonly httpUrl?: string
  /** Replaces the serving certificates for new connections. Open connections keep the certificate that they started with. */
  setTls(tls: ServingTls): void
  /** Stops listening, and ends watches and long polls. Other requests to leased clusters get `timeoutMs` to finish, by default 0. */
  close(timeoutMs?: number): Promise<void>
}

/** The time within which a client must send all headers of a request. */
const HEADERS_TIMEOUT_MS = 10_000
/** Makes Node check connections for timeouts every second. This interval limits the precision of the headers timeout. */
const LIMITS = { connectionsCheckingInterval: 1_000 }
/**
 * How long a connection may be silent before TCP keep-alive probes begin. Without probes, a watch from a powered-off
 * machine would keep its lease from ever becoming idle. The delay is not shorter because an API server also tolerates a
 * two-minute outage.
 */
const PROBE_SILENT_MS = 120_000
const PROBED = { keepAlive: true, keepAliveInitialDelay: PROBE_SILENT_MS }
/**
 * The maximum size of a request's URL and headers on the HTTPS listener. `/connect` must accept whatever an API server
 * does, such as a megabyte of selectors.
 */
const MAX_CONNECT_HEAD_BYTES = 2 << 20
/**
 * The maximum URL length for Kobe's own routes on the HTTPS listener. It equals the body limit of `/client/api`, whose
 * parameters may be sent in the URL or in the body.
 */
const MAX_URL_LENGTH = 64 * 1024
/**
 * How long an idle connection stays open. Clients commonly close theirs after 90 s, so they close first and never send
 * a request on a socket that the server is closing.
 */
const KEEP_ALIVE_MS = 120_000
/** How long requests in progress get to finish at the end of `close`, before their sockets are destroyed. */
const GRACE_MS = 5_000

/** Starts listening. Rejects if a port cannot be bound, with an error whose `code` says why (`EADDRINUSE`, `EACCES`). */
export async function startHttp(
  app: ServedApp,
  listeners: {
    readonly https: ListenAddress & ServingTls
    readonly http?: ListenAddress
    /** The time within which a client must send all headers of a request. Default 10 s. */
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
    await serve(secure, https)
    const running = {
      httpsUrl: urlOf('https', secure),
      setTls,
      close: (timeoutMs?: number) => closeAll(app, servers, timeoutMs),
    }
    if (http === undefined) return running
    const plain = nodeHttp.createServer(LIMITS, app.routing)
    plain.headersTimeout = headersTimeoutMs
    servers.set(plain, trackSockets(plain))
    await serve(plain, http)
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

/**
 * Closes each connection after its current response once the server has stopped listening. A client that kept its
 * connection would send further requests to a replica that is stopping.
 */
function releaseConnectionsOnStop(server: Server): void {
  server.prependListener('request', ({ socket }, outgoing) => {
    if (!server.listening) outgoing.shouldKeepAlive = false
    outgoing.once('finish', () => {
      if (!server.listening) socket.end()
    })
  })
}

function serve(server: Server, address: ListenAddress): Promise<void> {
  answerClientErrors(server)
  server.keepAliveTimeout = KEEP_ALIVE_MS
  // Node's request timeout is off, because uploads through `/connect` may take any time. Kobe's own routes have `bodyTimeoutMs` instead.
  server.requestTimeout = 0
  return listen(server, address)
}

/**
 * Stops accepting connections, gives proxied requests `timeoutMs` to finish, and closes the app, which ends the
 * remaining streams. Any other request then gets `GRACE_MS` to finish.
 */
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
  // A wildcard address is reported as loopback, because no certificate is valid for a wildcard address.
  const address = { '0.0.0.0': '127.0.0.1', '::': '::1' }[bound] ?? bound
  return `${scheme}://${family === 'IPv6' ? `[${address}]` : address}:${port}`
}
