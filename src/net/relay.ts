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
  /** With the query. */
  readonly path: string
  /** Absent for plain HTTP. */
  readonly tls?: Pick<RequestOptions, 'ca' | 'cert' | 'key' | 'servername' | 'rejectUnauthorized'> | undefined
  /** It must have been created with `tls`. Default: a connection for each request. */
  readonly agent?: Agent | undefined
  /** What the relay adds, such as its own credential. */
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
  /** The names of request headers that stay behind, besides the caller's identity. */
  readonly withheld: RegExp
  readonly requestId?: string
  /** For connecting, or for the whole handshake of a tunnel. The answer to a watch may take any time. Default: 30 s. */
  readonly timeoutMs?: number
  /** Ends the exchange. The caller aborts it when the client goes away. */
  readonly signal: AbortSignal
  /** Returns the error that is thrown if the destination fails. */
  readonly errorOf: (cause: Error, failure: RelayFailure) => Error
  /** If given, an answer of 400 or more is not passed on: the returned error is thrown instead. */
  readonly refusalOf?: ((answer: IncomingMessage) => Promise<Error>) | undefined
  /** Returns what is passed on in place of an answer. A tunnel does not call it. */
  readonly rewrite?: ((answer: IncomingMessage) => Answer) | undefined
  /** Called when the headers of the answer arrive, before they are passed on. */
  readonly onAnswered?: () => void
  /** Called with the destination's side of a tunnel, in the tick in which it is joined to the client. */
  readonly onUpgraded?: ((answer: IncomingMessage) => void) | undefined
}

/** Resolves with the status when the response is complete. If either side breaks off, the other is cut and this rejects. */
export async function forward(relay: Relay, outgoing: ServerResponse): Promise<number> {
  const { incoming, destination, signal } = relay
  const headers = requestHeaders(incoming.rawHeaders, relay.withheld)
  // Without a length the body came in chunks; a DELETE would otherwise be sent without one.
  if (incoming.headers['transfer-encoding'] !== undefined) headers.push('Transfer-Encoding', 'chunked')
  const upstream = incoming.pipe(open(destination, incoming.method, headers, signal))
  let brokenOff: Error | undefined
  try {
    const answer = await answerTo(upstream, relay, false)
    answer.once('error', (error) => {
      // After an abort, the error is only a consequence of it.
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
    // The destination may answer without reading the whole body.
    if (!upstream.writableEnded) incoming.unpipe(upstream.destroy()).resume()
  }
}

/** For WebSocket and SPDY. `head` holds the client's bytes that came with its request. Resolves with the status at the end. */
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
    // The answer may be a watch that never ends, and only a socket that is read notices that its client has gone.
    client.once('end', () => client.destroy()).resume()
    await pipeline(answer, client).finally(() => client.destroy())
  }
  return statusOf(answer)
}

/** A request on the relay's own behalf: a POST of JSON if there is a body, and otherwise a GET. */
export function fetchFrom(destination: Destination, signal: AbortSignal, body?: object): Promise<IncomingMessage> {
  const upstream = open(destination, body ? 'POST' : 'GET', body ? ['Content-Type', 'application/json'] : [], signal)
  return answerTo(upstream.end(JSON.stringify(body)), { destination, errorOf: (cause) => cause }, false)
}

/** The status line and the headers, for a socket that its HTTP server has let go. */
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
