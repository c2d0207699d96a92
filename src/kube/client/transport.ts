/** Sends HTTP requests to one API server, adding credentials and a timeout, and choosing a pooled or a dedicated connection. */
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

interface TransportOptions extends Pick<Transport, 'readAttempts'> {
  readonly connection: Connection
  readonly userAgent: string
  /** The timeout for one request and its response. */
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
      // The timeout covers only the wait for the response headers, because a watch's body stays open.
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
