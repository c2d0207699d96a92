/** Proxies one ordinary request, streaming both directions without buffering or decoding. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { request as httpsRequest } from 'node:https'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { toError } from '../../base/error-message.ts'
import { type Guest, requestOptions } from './guest.ts'
import { requestHeaders, responseHeaders, valuesOf } from './headers.ts'
import { ConnectError, type ConnectErrorReason } from './status-body.ts'

interface ForwardRequest {
  readonly incoming: IncomingMessage
  readonly outgoing: ServerResponse
  readonly guest: Guest
  /** Path and query as the client wrote them, after `/connect/<lease>`. */
  readonly target: string
  readonly requestId: string
  /** Connect timeout only: the response to a watch may take any time. */
  readonly dialTimeoutMs: number
  /** Aborted when the client goes away or the lease ends. */
  readonly signal: AbortSignal
  /** Called when the response headers arrive, before they are forwarded. */
  readonly onAnswered: () => void
  /** If given, an answer of 400 or more is not passed on: the returned error is thrown instead. */
  readonly refusalOf?: (answer: IncomingMessage) => Promise<Error>
}

/** Resolves when the response is complete. Rejects with `ConnectError` if nothing has been sent yet. */
export async function forward(request: ForwardRequest): Promise<void> {
  const { incoming } = request
  const upstream = openUpstream(request)
  const answered = answerOf(upstream, request.dialTimeoutMs)
  // The cluster may respond without reading the whole body, so only the response decides the outcome.
  const sent = pipeline(incoming, upstream).catch((error: unknown) => upstream.destroy(toError(error)))
  const answer = await answered
  request.onAnswered()
  try {
    if (request.refusalOf && (answer.statusCode ?? 502) >= 400) throw await request.refusalOf(answer)
    await passOn(answer, request)
  } finally {
    if (!incoming.complete) incoming.resume()
    await sent
  }
}

/** Rejects with `ConnectError` if the cluster disconnects, and with another error if the client leaves or the lease ends. */
async function passOn(answer: IncomingMessage, { outgoing, requestId, signal }: ForwardRequest): Promise<void> {
  let brokenOff: Error | undefined
  answer.once('error', (error) => {
    // After an abort, the error is only a consequence of it.
    if (!signal.aborted) brokenOff = error
  })
  outgoing.writeHead(answer.statusCode ?? 502, [...responseHeaders(answer.rawHeaders), 'x-request-id', requestId])
  outgoing.flushHeaders()
  try {
    await pipeline(answer, outgoing)
  } catch (error) {
    throw brokenOff === undefined ? error : unreachable(brokenOff, 'upstream_response')
  }
}

function openUpstream({ incoming, guest, target, signal }: ForwardRequest) {
  const headers = requestHeaders(incoming.rawHeaders)
  // Without a length the body came in chunks; a DELETE would otherwise be sent without one.
  if (valuesOf(incoming.rawHeaders, 'transfer-encoding').length > 0) headers.push('Transfer-Encoding', 'chunked')
  return httpsRequest({ ...requestOptions(guest, target, headers), method: incoming.method, signal })
}

function answerOf(upstream: ReturnType<typeof httpsRequest>, dialTimeoutMs: number): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => upstream.destroy(dialTimeout('upstream_timeout')), dialTimeoutMs)
    const dialled = (): void => clearTimeout(timer)
    upstream.once('socket', (socket: Duplex & { connecting?: boolean }) => {
      if (socket.connecting) socket.once('secureConnect', dialled)
      else dialled()
    })
    upstream.once('response', (answer) => {
      dialled()
      resolve(answer)
    })
    upstream.once('error', (error: Error) => {
      dialled()
      reject(error instanceof ConnectError ? error : unreachable(error, 'upstream_unreachable'))
    })
    upstream.once('close', () => {
      dialled()
      reject(unreachable(undefined, 'upstream_response'))
    })
  })
}

export function dialTimeout(reason: ConnectErrorReason): ConnectError {
  return new ConnectError({
    status: 504,
    message: 'Timed out reaching the leased cluster.',
    outcome: 'backend_error',
    reason,
  })
}

export function unreachable(cause: unknown, reason: ConnectErrorReason): ConnectError {
  const code = cause instanceof Error && 'code' in cause ? ` (${String(cause.code)})` : ''
  return new ConnectError(
    { status: 502, message: `Failed to reach the leased cluster${code}.`, outcome: 'backend_error', reason },
    cause,
  )
}
