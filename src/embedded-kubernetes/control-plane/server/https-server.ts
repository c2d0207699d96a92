/** Serves HTTPS with optional client certificates. It speaks HTTP/1.1 with keep-alive, and not HTTP/2. */

import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { readThroughStream } from '../../../base/read-through-stream.ts'
import { type ListenAddress, listen } from '../../../net/listen.ts'
import { serverCurves } from '../../../net/loopback-curves.ts'
import { nodeHttp } from '../../../net/node-http.ts'
import { trackSockets } from '../../../net/track-sockets.ts'
import { answerClientErrors, MAX_HEAD_BYTES } from './client-error.ts'
import type { Dispatch } from './dispatch.ts'
import { isTunnelRequest, isWebSocketRequest } from './websocket.ts'

interface HttpsOptions extends ListenAddress {
  readonly cert: string
  readonly key: string
  readonly clientCa: string
  readonly onError: (error: unknown, context: string) => void
}

interface RunningServer {
  readonly port: number
  close(): Promise<void>
}

/** How long an idle connection stays open. Go clients keep idle connections for 90 s, and the server must not close them first. */
const KEEP_ALIVE_MS = 120_000
const CLOSE_TIMEOUT_MS = 2000

/** @throws the error of `listen`, such as `EADDRINUSE` or `EACCES`, or the TLS error if the certificate or key is unusable. */
export async function listenHttps(options: HttpsOptions, dispatch: Dispatch): Promise<RunningServer> {
  const open = new Set<ServerResponse>()
  const serve: Serve = (request, response) => {
    open.add(response)
    response.on('close', () => open.delete(response))
    dispatch(request, response).catch((error: unknown) => options.onError(error, 'sending an answer'))
  }
  const server = createServer(
    {
      cert: options.cert,
      key: options.key,
      ca: options.clientCa,
      requestCert: true,
      // A client without a valid certificate may still use a token, so certificates are judged during authentication
      // and not in the handshake.
      rejectUnauthorized: false,
      minVersion: 'TLSv1.2',
      ...serverCurves(options.host),
      ALPNProtocols: ['http/1.1'],
      keepAliveTimeout: KEEP_ALIVE_MS,
      requestTimeout: 120_000,
      noDelay: true,
      maxHeaderSize: MAX_HEAD_BYTES,
      shouldUpgradeCallback: (request) => isWebSocketRequest(request) || isTunnelRequest(request),
    },
    oneAtATime(serve),
  )
  server.on('upgrade', (request: IncomingMessage) => {
    const { socket } = request
    socket.on('error', () => socket.destroy())
    // An upgrade that is pipelined behind an unfinished request cannot take over the connection.
    if ([...open].some((response) => response.socket === socket)) socket.destroy()
    else serve(request, responseToUpgrade(request))
  })
  server.on('secureConnection', readThroughStream)
  // A failed handshake is the client's problem, so only close the socket.
  server.on('tlsClientError', (_error, socket) => socket.destroy())
  answerClientErrors(server, open)
  const destroySockets = trackSockets(server)
  await listen(server, options)
  return { port: (server.address() as AddressInfo).port, close: () => close(server, open, destroySockets) }
}

type Serve = (request: IncomingMessage, response: ServerResponse) => void

const MAX_PIPELINED = 32

/** Serves a pipelined request after the earlier responses are sent, so that a connection buffers at most one response. */
function oneAtATime(serve: Serve): Serve {
  const waiting = new WeakMap<Socket, Set<ServerResponse>>()
  return (request, response) => {
    if (response.socket !== null) return serve(request, response)
    const queue = waiting.getOrInsert(request.socket, new Set()).add(response)
    if (queue.size > MAX_PIPELINED) request.socket.destroy()
    response.once('socket', () => {
      queue.delete(response)
      serve(request, response)
    })
  }
}

/**
 * Creates a response for an upgrade request, for which Node.js provides none. Some handlers accept the upgrade, such as
 * that of a watch. Any other request, or an error, gets this ordinary response, which closes the connection.
 */
function responseToUpgrade(request: IncomingMessage): ServerResponse {
  const { socket } = request
  const response = new nodeHttp.ServerResponse(request)
  response.shouldKeepAlive = false
  response.assignSocket(socket)
  socket.on('drain', () => response.emit('drain'))
  return response.on('finish', () => socket.destroySoon())
}

/** Lets requests in flight finish, and closes the connections that take too long. */
async function close(server: Server, open: ReadonlySet<ServerResponse>, destroySockets: () => void): Promise<void> {
  const closed = new Promise<void>((resolve, reject) => {
    server.close((error) => (error === undefined ? resolve() : reject(error)))
  })
  const answered = Promise.all([...open].map((response) => once(response, 'close')))
  const timer = new AbortController()
  const tooLong = setTimeout(CLOSE_TIMEOUT_MS, undefined, { signal: timer.signal, ref: false })
  await Promise.race([answered, tooLong])
  timer.abort()
  // The timer rejects when it is cancelled.
  await tooLong.catch(() => undefined)
  destroySockets()
  await closed
}
