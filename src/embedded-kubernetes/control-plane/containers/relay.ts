import type { IncomingMessage, ServerResponse } from 'node:http'
import { errorMessage } from '../../../base/error-message.ts'
import { type Destination, forward, type Relay, tunnel } from '../../../net/relay.ts'
import { ApiError } from '../errors.ts'
import { isTunnelRequest, isWebSocketRequest } from '../server/websocket.ts'

export interface Exchange {
  readonly http: IncomingMessage
  readonly response: ServerResponse
}

/** Request headers that are withheld from the destination by default. This server has already applied the `Impersonate-*` headers. */
const WITHHELD = /^(impersonate|proxy)-/

export const unavailable = (message: string): ApiError => new ApiError(503, 'ServiceUnavailable', message)

/**
 * Forwards a request or an upgraded connection to `destination`, and resolves when the exchange is over.
 * @throws ApiError 503 if the destination does not answer.
 */
export async function relay(
  { http, response }: Exchange,
  destination: Destination,
  hooks: Pick<Relay, 'refusalOf' | 'rewrite'> & { readonly withheld?: RegExp } = {},
): Promise<void> {
  // The client may have disconnected while its request went through admission.
  if (http.socket.destroyed) return
  const gone = new AbortController()
  response.once('close', () => gone.abort())
  const { socket } = http
  const errorOf = (cause: Error) => unavailable(`error trying to reach service: ${errorMessage(cause)}`)
  const request = { incoming: http, destination, withheld: WITHHELD, signal: gone.signal, errorOf, ...hooks }
  try {
    await (isWebSocketRequest(http) || isTunnelRequest(http) ? tunnel(request, socket) : forward(request, response))
  } catch (error) {
    // Once the response has begun or the client is gone, no error response can be sent. Both connections are already
    // closed then, so the error is dropped.
    if (!response.headersSent && !socket.destroyed) throw error
  }
}

/** Returns at most the first `limit` characters of an answer. */
export async function textOf(answer: IncomingMessage, limit: number): Promise<string> {
  let text = ''
  for await (const part of answer.setEncoding('utf8')) {
    text += part
    if (text.length >= limit) break
  }
  return text.slice(0, limit)
}
