/**
 * Sends short requests over pooled undici connections. They are most of an operator's traffic, and node:https needs
 * more than twice the CPU for each. Watches and proxied requests use `stream-transport.ts` instead.
 */

import { Client, type Dispatcher, Pool } from 'undici'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type Cancellation, ConnectionFailure, ResponseTooLarge } from './cancellation.ts'
import type { Connection, Credentials } from './connection.ts'
import { KEEP_ALIVE_PROBE_MS } from './connection.ts'
import { answerOf, type HttpAnswer, type HttpRequest, headersOf, pathPrefix } from './http-request.ts'
import type { SecureContextOf } from './secure-context.ts'

/**
 * How long an idle connection is kept. It is meant to be shorter than the idle timeouts of servers and load balancers,
 * which may close connections silently.
 */
const IDLE_CONNECTION_MS = 30_000
const MAX_CONNECTIONS = 32

interface KeptConnections {
  /**
   * Sends a request and returns the full response.
   * @throws ConnectionFailure if there was no response.
   */
  send(request: HttpRequest, credentials: Credentials, cancellation: Cancellation): Promise<HttpAnswer>
  /** Closes all connections, which fails the requests in flight. The next request reconnects. */
  disconnect(): void
}

interface KeptConnectionsOptions {
  readonly connection: Connection
  readonly userAgent: string
  readonly secureContextOf: SecureContextOf
  /** The timeout for opening a connection. */
  readonly connectTimeoutMs: number
  readonly maxResponseBytes: number
}

/** A single connection that tracks whether it has been reused. */
class KeptClient extends Client {
  hasAnswered = false

  constructor(origin: URL, options: Client.Options) {
    super(origin, options)
    this.on('connect', () => {
      this.hasAnswered = false
    })
  }

  override dispatch(options: Dispatcher.DispatchOptions, handler: Dispatcher.DispatchHandler): boolean {
    if (handler instanceof Exchange) handler.client = this
    return super.dispatch(options, handler)
  }
}

/** The undici handler for one request in flight, which collects the response. */
class Exchange implements Dispatcher.DispatchHandler {
  client: KeptClient | undefined
  readonly #answered = Promise.withResolvers<HttpAnswer>()
  readonly #chunks: Buffer[] = []
  readonly #cancellation: Cancellation
  readonly #maxBytes: number
  #bytes = 0
  #isReused = false
  #head: { readonly status: number; readonly headers: Dispatcher.ResponseData['headers'] } | undefined

  /**
   * The constructor already links cancellation to the `answer` promise. A request that is cancelled while it waits for
   * a connection therefore fails at once, and is not sent.
   */
  constructor(cancellation: Cancellation, maxBytes: number) {
    this.#maxBytes = maxBytes
    this.#cancellation = cancellation
    cancellation.onCancel(this.#answered.reject)
  }

  get answer(): Promise<HttpAnswer> {
    return this.#answered.promise
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.#isReused = this.client?.hasAnswered === true
    this.#cancellation.onCancel((reason) => {
      this.#answered.reject(reason)
      controller.abort(reason)
    })
  }

  onResponseStart(_: unknown, status: number, headers: Dispatcher.ResponseData['headers']): void {
    // Ignore informational responses.
    if (status >= 200) this.#head = { status, headers }
  }

  onResponseData(_: unknown, chunk: Buffer): void {
    this.#cancellation.onData()
    this.#bytes += chunk.length
    if (this.#bytes > this.#maxBytes) this.#cancellation.cancel(new ResponseTooLarge(this.#maxBytes))
    else this.#chunks.push(chunk)
  }

  onResponseEnd(): void {
    if (this.client !== undefined) this.client.hasAnswered = true
    const { status = 0, headers = {} } = this.#head ?? {}
    const body = this.#chunks.length > 1 ? Buffer.concat(this.#chunks) : this.#chunks[0]
    this.#answered.resolve(answerOf(status, headers, body ?? Buffer.alloc(0), this.#maxBytes))
  }

  onResponseError(_: unknown, error: Error): void {
    this.#answered.reject(this.#head === undefined ? new ConnectionFailure(error, this.#isReused) : error)
  }
}

export function createKeptConnections(options: KeptConnectionsOptions): KeptConnections {
  const { connection, userAgent } = options
  const prefix = pathPrefix(connection.server)
  let current: { readonly cert: string | undefined; readonly pool: Pool } | undefined
  /**
   * Returns the connection pool for these credentials. A rotated client certificate gets a new pool, and the old pool
   * closes once its requests have finished.
   */
  const poolFor = (credentials: Credentials): Pool => {
    const { cert } = credentials
    if (current !== undefined && current.cert === cert) return current.pool
    const pool = createPool(options, credentials)
    if (current !== undefined) ended(current.pool.close())
    current = { cert, pool }
    return pool
  }
  return {
    send(request, credentials, cancellation) {
      const exchange = new Exchange(cancellation, options.maxResponseBytes)
      if (cancellation.isCancelled) return exchange.answer
      const { method, path, body } = request
      const outgoing = {
        method: method as Dispatcher.HttpMethod,
        path: prefix + path,
        headers: headersOf(request, userAgent, credentials),
        // Without `reset: false`, undici would close the connection after each DELETE with a body. `KubeClient.delete`
        // always sends a body, which holds its options and preconditions.
        reset: false,
        ...(body === undefined ? {} : { body }),
      }
      poolFor(credentials).dispatch(outgoing, exchange)
      return exchange.answer
    },
    disconnect() {
      if (current !== undefined) ended(current.pool.destroy(new Error('the client ended its connections')))
      current = undefined
    },
  }
}

/** Ignores a failure to close a pool, because the pool's requests have already received that error. */
function ended(end: Promise<void>): void {
  end.catch(() => undefined)
}

function createPool(
  { connection, connectTimeoutMs, secureContextOf }: KeptConnectionsOptions,
  credentials: Credentials,
): Pool {
  const server = new URL(connection.server)
  return new Pool(server.origin, {
    connections: MAX_CONNECTIONS,
    pipelining: 1,
    allowH2: false,
    keepAliveTimeout: IDLE_CONNECTION_MS,
    keepAliveMaxTimeout: IDLE_CONNECTION_MS,
    // undici's own timeouts are disabled, because `underDeadline` enforces the request's deadline.
    headersTimeout: 0,
    bodyTimeout: 0,
    connectTimeout: connectTimeoutMs,
    connect: omitUndefined({
      ...connection.trust,
      secureContext: server.protocol === 'https:' ? secureContextOf(credentials) : undefined,
      keepAliveInitialDelay: KEEP_ALIVE_PROBE_MS,
    }),
    factory: (origin, clientOptions) => new KeptClient(origin, clientOptions),
  })
}
