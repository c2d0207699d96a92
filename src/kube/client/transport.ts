/** Sends HTTP requests to one API server, adding credentials and a timeout, and choosing a pooled or a dedicated connection. */

import type { IncomingMessage } from 'node:http'
import { isDeepStrictEqual } from 'node:util'
import type { ServerClock } from '../server-clock.ts'
import { type Cancellation, sendAgain, underDeadline } from './cancellation.ts'
import type { Connection, Credentials } from './connection.ts'
import { type HttpAnswer, type HttpRequest, isEviction, requestName } from './http-request.ts'
import { createKeptConnections } from './pooled-transport.ts'
import { unreachable } from './response-error.ts'
import { shareSecureContext } from './secure-context.ts'
import { createOwnConnections, readAnswer } from './stream-transport.ts'

/** How long a client keeps trying one request. */
export interface Patience {
  /** The most attempts while the server answers with `Retry-After`. */
  readonly attempts: number
  /** The longest `Retry-After` that the client waits for. A longer one is thrown to the caller. */
  readonly maxRetryAfterSeconds: number
  /** Whether a read is repeated if even a new connection is cut. A client with other servers to turn to does not wait for that. */
  readonly repeatsCutReads?: boolean
}

export interface Transport {
  readonly patience: Patience
  /** Returns a counter that grows whenever response data arrives. Data on watch streams is not counted. */
  arrivals(): number
  /**
   * Sends a request and returns the full response.
   * @throws KubeError with the code `Unreachable`, `Timeout` or `TooLarge` if the request fails, or the signal's reason
   * if it is aborted.
   */
  send(request: HttpRequest): Promise<HttpAnswer>
  /** Opens a streaming response on a dedicated connection. Aborting the signal closes it. */
  open(request: HttpRequest): Promise<IncomingMessage>
  /** Closes every connection. The next request opens a new one. */
  disconnect(): void
  close(): void
}

interface TransportOptions extends Pick<Transport, 'patience'> {
  readonly connection: Connection
  readonly userAgent: string
  /** The timeout for one request and its response. */
  readonly requestTimeoutMs: number
  readonly maxResponseBytes: number
  readonly serverClock?: ServerClock | undefined
}

const statusOf = (response: HttpAnswer | IncomingMessage): number | undefined =>
  'text' in response ? response.status : response.statusCode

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
  // A response size limit means that the server is not trusted. Its list requests then get no extra time either, so it
  // cannot hold a request open by trickling data.
  const isTrusted = maxResponseBytes === Number.POSITIVE_INFINITY
  const limitsOf = (request: HttpRequest) => ({
    name: requestName(request),
    timeoutMs,
    signal: request.signal,
    onData,
    isExtended: isTrusted && request.isPage === true,
  })
  // Credentials are fetched before the request's timeout starts, because a plugin may wait for a person to log in.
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
    // The check is repeated here, because the client may have been closed during a retry or a slow credential lookup.
    refuseWhenClosed(request)
    const setClock = options.serverClock?.timeRequest()
    const answer = await (connection.proxy === undefined
      ? kept.send(request, credentials, cancellation)
      : readAnswer(await own.open(request, credentials, cancellation), maxResponseBytes, cancellation.onData))
    // A server error may come from a gateway, which has a clock of its own.
    if (answer.status < 500) setClock?.(answer.date)
    return answer
  }
  /** Calls `send` with the current credentials, and once more if the server rejects them and there are newer ones. */
  const renewing = async <R extends HttpAnswer | IncomingMessage>(
    request: HttpRequest,
    send: (credentials: Credentials) => Promise<R>,
  ): Promise<R> => {
    refuseWhenClosed(request)
    const credentials = await credentialsFor(request)
    const response = await send(credentials)
    if (statusOf(response) !== 401) return response
    connection.rejected?.(credentials)
    // A login can take minutes, after which the drain's reasons for an eviction may no longer hold.
    if (isEviction(request)) return response
    const renewed = await credentialsFor(request)
    if (isDeepStrictEqual(renewed, credentials)) return response
    if (!('text' in response)) response.destroy()
    return await send(renewed)
  }
  return {
    patience: options.patience,
    arrivals: () => arrivals,
    send: (request) =>
      renewing(request, (credentials) =>
        underDeadline(limitsOf(request), (cancellation) =>
          sendAgain(() => sendOnce(request, credentials, cancellation), {
            isRead: request.method === 'GET',
            cancellation,
          }),
        ),
      ),
    async open(request) {
      const { signal } = request
      // The timeout covers only the wait for the response headers, because a watch's body stays open.
      const response = await renewing(request, (credentials) =>
        underDeadline(limitsOf(request), (cancellation) =>
          sendAgain(() => own.open(request, credentials, cancellation), { isRead: true, cancellation }),
        ),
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
