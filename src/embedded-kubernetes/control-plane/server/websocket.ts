/**
 * Accepts WebSockets, over which Java clients and browsers watch and read logs. The `ws` library is loaded for the
 * first such connection.
 * A watch without an `Origin` header is served, whereas kube-apiserver answers 403.
 */
import type { EventEmitter } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createRequire } from 'node:module'
import { type Duplex, Writable } from 'node:stream'
import { carriesToken, subprotocolToken } from '../../../net/relay-headers.ts'

/** The part of the `ws` library that this file uses. The package ships no types. */
interface Library {
  readonly WebSocketServer: new (
    options: object,
  ) => {
    handleUpgrade(http: IncomingMessage, socket: Duplex, head: Buffer, done: (peer: Peer) => void): void
  }
}

interface Peer extends EventEmitter {
  send(data: Buffer, options: { binary: boolean }, done?: (error?: Error) => void): void
  pong(data: Buffer): void
  close(code: number): void
  terminate(): void
}

const NORMAL_CLOSURE = 1000
/** The maximum size of a message from the client. It can be small, because such messages are ignored. */
const MAX_RECEIVED_BYTES = 64 * 1024

export function isWebSocketRequest({ method, headers: { upgrade, connection = '' } }: IncomingMessage): boolean {
  return upgrade?.toLowerCase() === 'websocket' && method === 'GET' && /(^|,)\s*upgrade\s*(,|$)/i.test(connection)
}

/** Returns true for a SPDY upgrade of an exec, attach or port-forward request, the only requests that may use SPDY. */
export function isTunnelRequest({ url = '', headers: { upgrade = '' } }: IncomingMessage): boolean {
  return (
    /^spdy\//i.test(upgrade) && /^\/api\/v1\/namespaces\/[^/]+\/pods\/[^/]+\/(exec|attach|portforward)(\?|$)/.test(url)
  )
}

export function webSocketToken(http: IncomingMessage): string | undefined {
  return isWebSocketRequest(http) ? subprotocolToken(http.headers['sec-websocket-protocol']) : undefined
}

/**
 * Completes the WebSocket handshake and returns a stream on which each write becomes one message. Returns undefined for
 * an invalid handshake, after sending the client the reason.
 */
export function acceptWebSocket(http: IncomingMessage, binary = false): Promise<Writable | undefined> {
  const { WebSocketServer } = createRequire(import.meta.url)('ws') as Library
  const server = new WebSocketServer({
    noServer: true,
    autoPong: false,
    maxPayload: MAX_RECEIVED_BYTES,
    handleProtocols: (offered: Set<string>) => [...offered].find((protocol) => !carriesToken(protocol)) ?? false,
  })
  return new Promise((resolve) => {
    http.socket.once('close', () => resolve(undefined))
    server.handleUpgrade(http, http.socket, Buffer.alloc(0), (peer) =>
      resolve(messageStream(peer, http.socket, binary)),
    )
  })
}

function messageStream(peer: Peer, socket: Duplex, binary: boolean): Writable {
  const stream = new Writable({
    writev(chunks, done) {
      const sent = (error?: Error) => (error ? stream.destroy() : done())
      for (const part of chunks) peer.send(part.chunk, { binary }, part === chunks.at(-1) ? sent : undefined)
    },
    final(done) {
      peer.once('close', () => done()).close(NORMAL_CLOSURE)
    },
    destroy(_error, done) {
      peer.terminate()
      done()
    },
  })
  // Skip the pong if the client is not reading, because pongs would accumulate.
  peer.on('ping', (data: Buffer) => socket.writableNeedDrain || peer.pong(data))
  peer.on('close', () => stream.destroy()).on('error', () => stream.destroy())
  return stream
}
