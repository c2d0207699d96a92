/** HTTP transport to the API server. */
import type { IncomingMessage } from 'node:http'
import { type Cancellation, sendAgain, underDeadline } from './cancellation.ts'
import type { Connection, Credentials } from './connection.ts'
import { type HttpAnswer, type HttpRequest, requestName } from './http-request.ts'
import { createKeptConnections } from './pooled-transport.ts'
import { unreachable } from './response-error.ts'
import { shareSecureContext } from './secure-context.ts'
import { createOwnConnections, readAnswer } from './stream-transport.ts'

export interface Transport {
  readonly readAttempts: number
  /** Grows whenever a part of a response arrives, except on streams. */
  arrivals(): number
  /** Returns the full response. @throws KubeError `Unreachable`, `Timeout` or `TooLarge`, or the signal's reason. */
  send(request: HttpRequest): Promise<HttpAnswer>
  /** Opens a streaming response on a dedicated connection. Aborting the signal closes it. */
  open(request: HttpRequest): Promise<IncomingMessage>
  /** Ends every connection; the next request opens a new one. */
  disconnect(): void
  close(): void
}

interface TransportOptions extends Pick<Transport, 'readAttempts'> {
  readonly connection: Connection
  readonly userAgent: string
  /** For a whole exchange, milliseconds. */
  readonly requestTimeoutMs: number
  readonly maxResponseBytes: number
}

export function createTransport(options: TransportOptions): Transport {
  const { connection, userAgent, requestTimeoutMs: timeoutMs, maxResponseBytes } = options
  const secureContextOf = shareSecureContext(connection)
  const kept = createKeptConnections({
    connection,
    userAgent,
    secureContextOf,
    connectTimeoutMs: timeoutMs,
    maxResponseBytes,
  })
  const own = createOwnConnections(connection, userAgent, secureContextOf)
  let isClosed = false
  const disconnect = (): void => {
    kept.disconnect()
    own.disconnect()
  }
  const refuseWhenClosed = (request: HttpRequest): void => {
    if (isClosed) throw unreachable(requestName(request), new Error('the client was closed'))
  }
  let arrivals = 0
  const onData = (): void => {
    arrivals += 1
  }
  // A server whose responses are limited in size is not trusted with time either.
  const isTrusted = maxResponseBytes === Number.POSITIVE_INFINITY
  const limitsOf = (request: HttpRequest) => ({
    name: requestName(request),
    timeoutMs,
    signal: request.signal,
    onData,
    isExtended: isTrusted && request.isPage === true,
  })
  // A plugin may wait for a person to log in, which must not use up the request's time.
  const credentialsFor = (request: HttpRequest): Promise<Credentials> =>
    connection.credentials().catch((cause: unknown) => {
      request.signal?.throwIfAborted()
      throw unreachable(requestName(request), cause)
    })
  const sendOnce = async (
    request: HttpRequest,
    credentials: Credentials,
    cancellation: Cancellation,
  ): Promise<HttpAnswer> => {
    // A retry or a slow credential lookup may get here after `close`.
    refuseWhenClosed(request)
    if (credentials.agent ?? connection.proxy)
      return await readAnswer(await own.open(request, credentials, cancellation), maxResponseBytes, cancellation.onData)
    const answer = await kept.send(request, credentials, cancellation)
    if (answer.status === 401) connection.rejected?.(credentials)
    return answer
  }
  return {
    readAttempts: options.readAttempts,
    arrivals: () => arrivals,
    async send(request) {
      refuseWhenClosed(request)
      const credentials = await credentialsFor(request)
      const isRead = request.method === 'GET'
      return underDeadline(limitsOf(request), (cancellation) =>
        sendAgain(() => sendOnce(request, credentials, cancellation), { isRead, cancellation }),
      )
    },
    async open(request) {
      refuseWhenClosed(request)
      const { signal } = request
      const credentials = await credentialsFor(request)
      // The deadline covers only the headers.
      const response = await underDeadline(limitsOf(request), (cancellation) =>
        own.open(request, credentials, cancellation),
      )
      const end = (): void => {
        response.destroy()
      }
      signal?.addEventListener('abort', end, { once: true })
      response.once('close', () => signal?.removeEventListener('abort', end))
      if (signal?.aborted) end()
      return response
    },
    disconnect,
    close() {
      isClosed = true
      disconnect()
    },
  }
}
