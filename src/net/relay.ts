/** Passes a request on to another server, and streams the answer or the upgraded connection back without decoding either. */
import type { Agent, ClientRequest, IncomingMessage, ServerResponse } from 'node:http'
import { request as httpsRequest, type RequestOptions } from 'node:https'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { joinSockets } from './join-sockets.ts'
import { nodeHttp } from './node-http.ts'
import { type RawHeaders, requestHeaders, responseHeaders } from './relay-headers.ts'

export interface Destination {
  readonly host: string
  readonly port: number
  /** The path of the request, including its query string. */
  readonly path: string
  /** The TLS options. If they are absent, the request uses plain HTTP. */
  readonly tls?: Pick<RequestOptions, 'ca' | 'cert' | 'key' | 'servername' | 'rejectUnauthorized'> | undefined
  /** An agent that reuses connections. It must have been created with the options in `tls`. Default: a new connection for each request. */
  readonly agent?: Agent | undefined
  /** Headers that the relay adds to the request, such as its own credential. */
  readonly headers?: RawHeaders
}

/** The destination took too long to connect, failed before it answered, or did not finish its answer. */
export type RelayFailure = 'timeout' | 'unreachable' | 'response'

export interface Answer {
  readonly rawHeaders: RawHeaders
  readonly body: AsyncIterable<Buffer>
}

export interface Relay {
  readonly incoming: IncomingMessage
  readonly destination: Destination
  /** Matches the names of request headers that are not forwarded, in addition to those that `requestHeaders` always drops. */
  readonly withheld: RegExp
  readonly requestId?: string
  /** The time limit for connecting, or for a tunnel's whole handshake. The response has no limit, as it may be a watch. Default: 30 s. */
  readonly timeoutMs?: number
  /** Ends the exchange. The caller aborts it when the client goes away. */
  readonly signal: AbortSignal
  /** Returns the error that is thrown if the destination fails. */
  readonly errorOf: (cause: Error, failure: RelayFailure) => Error
  /** Turns a response with a status of 400 or more into an error. If it is set, the error is thrown and that response is not forwarded. */
  readonly refusalOf?: ((answer: IncomingMessage) => Promise<Error>) | undefined
  /** Returns the headers and body to forward in place of the destination's response. It is not called for a tunnel. */
  readonly rewrite?: ((answer: IncomingMessage) => Answer) | undefined
  /** Called when the headers of the answer arrive, before they are passed on. */
  readonly onAnswered?: () => void
  /** Called with the destination's 101 response, synchronously before its socket is joined to the client's. */
  readonly onUpgraded?: ((answer: IncomingMessage) => void) | undefined
}

/**
 * Forwards an HTTP request, and resolves with the status when the response is complete. If either side breaks off, the
 * other is closed and the promise rejects.
 */
export async function forward(relay: Relay, outgoing: ServerResponse): Promise<number> {
  const { incoming, destination, signal } = relay
  const headers = requestHeaders(incoming.rawHeaders, relay.withheld)
  // The incoming body is chunked. Say so explicitly, because Node.js would otherwise send a DELETE request without a body.
  if (incoming.headers['transfer-encoding'] !== undefined) headers.push('Transfer-Encoding', 'chunked')
  const upstream = incoming.pipe(open(destination, incoming.method, headers, signal))
  let brokenOff: Error | undefined
  try {
    const answer = await answerTo(upstream, relay, false)
    answer.once('error', (error) => {
      // An error that follows an abort is caused by the abort, so it is not blamed on the destination.
      if (!signal.aborted) brokenOff = error
    })
    const { rawHeaders, body } = relay.rewrite?.(answer) ?? { rawHeaders: answer.rawHeaders, body: answer }
    outgoing.writeHead(statusOf(answer), responseHeaders(rawHeaders, relay.requestId)).flushHeaders()
    await pipeline(body, outgoing)
    return statusOf(answer)
  } catch (error) {
    upstream.destroy()
    throw brokenOff === undefined ? error : relay.errorOf(brokenOff, 'response')
  } finally {
    // The destination may answer without reading the whole request body. Discard the rest of the body in that case.
    if (!upstream.writableEnded) incoming.unpipe(upstream.destroy()).resume()
  }
}

/**
 * Relays a WebSocket or SPDY upgrade, and resolves with the status when the connection ends. `head` holds the bytes
 * that the client sent right after its request.
 */
export async function tunnel(relay: Relay, client: Duplex, head?: Buffer): Promise<number> {
  const { incoming, destination, signal } = relay
  const headers = [...requestHeaders(incoming.rawHeaders, relay.withheld), ...upgradeOf(incoming)]
  const upstream = open({ ...destination, agent: undefined }, incoming.method, headers, signal).end()
  const answer = await answerTo(upstream, relay, true)
  const isUpgraded = answer.statusCode === 101
  const own = isUpgraded ? upgradeOf(answer) : ['connection', 'close']
  client.write(responseHead(statusOf(answer), [...responseHeaders(answer.rawHeaders, relay.requestId), ...own]))
  if (isUpgraded) {
    if (head?.length) answer.socket.write(head)
    relay.onUpgraded?.(answer)
    await joinSockets(client, answer.socket, signal)
  } else {
    // The response may be a watch that never ends. Keep reading the client's socket, because a disconnect goes unnoticed otherwise.
    client.once('end', () => client.destroy()).resume()
    await pipeline(answer, client).finally(() => client.destroy())
  }
  return statusOf(answer)
}

/** Sends a request of the relay's own to the destination: a POST of JSON if there is a body, and otherwise a GET. */
export function fetchFrom(destination: Destination, signal: AbortSignal, body?: object): Promise<IncomingMessage> {
  const upstream = open(destination, body ? 'POST' : 'GET', body ? ['Content-Type', 'application/json'] : [], signal)
  return answerTo(upstream.end(JSON.stringify(body)), { destination, errorOf: (cause) => cause }, false)
}

/** Formats a status line and headers, for writing directly to a socket that the HTTP server has handed over for an upgrade. */
export function responseHead(status: number, headers: RawHeaders): string {
  const lines = headers.map((text, index) => (index % 2 === 0 ? `${text}: ` : `${text}\r\n`))
  return `HTTP/1.1 ${status} ${nodeHttp.STATUS_CODES[status] ?? ''}\r\n${lines.join('')}\r\n`
}

const statusOf = (answer: IncomingMessage): number => answer.statusCode ?? 502

const upgradeOf = ({ headers }: IncomingMessage) => ['Connection', 'Upgrade', 'Upgrade', headers.upgrade ?? '']

export const authorityOf = ({ host, port }: Pick<Destination, 'host' | 'port'>): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`

function open(to: Destination, method: string | undefined, passed: RawHeaders, signal: AbortSignal): ClientRequest {
  const { host, port, path, tls, agent = false } = to
  const headers = [...passed, 'Host', authorityOf(to), ...(to.headers ?? [])]
  const send = tls === undefined ? nodeHttp.request : httpsRequest
  return send({ host, port, path, method, headers, agent, signal, setHost: false, ...(!agent && tls) })
}

type Asker = Omit<Relay, 'incoming' | 'withheld' | 'signal'>

async function answerTo(upstream: ClientRequest, asker: Asker, upgrades: boolean): Promise<IncomingMessage> {
  const { destination, timeoutMs = 30_000, errorOf, refusalOf } = asker
  let timer: NodeJS.Timeout | undefined
  const stopTimer = (): void => clearTimeout(timer)
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    timer = setTimeout(() => {
      reject(errorOf(new Error('the connection timed out'), 'timeout'))
      upstream.destroy()
    }, timeoutMs)
    const closed = (): void => reject(errorOf(new Error('it closed the connection'), 'response'))
    const answered = (message: IncomingMessage): void => {
      upstream.off('close', closed)
      resolve(message)
    }
    upstream.once('response', answered).once('close', closed)
    upstream.on('error', (error) => reject(errorOf(error, 'unreachable')))
    // Without a listener, Node closes a connection that switches protocols, and the request fails.
    if (upgrades) {
      upstream.once('upgrade', (message, socket, head) => {
        socket.unshift(head)
        answered(message)
      })
    } else {
      const connected = destination.tls === undefined ? 'connect' : 'secureConnect'
      upstream.once('socket', (socket) => (socket.connecting ? socket.once(connected, stopTimer) : stopTimer()))
    }
  }).finally(stopTimer)
  asker.onAnswered?.()
  if (refusalOf !== undefined && statusOf(answer) >= 400) throw await refusalOf(answer)
  return answer
}
