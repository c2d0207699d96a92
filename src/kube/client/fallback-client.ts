/**
 * Combines the clients for several API servers of one cluster into one client, which stays with one server until that
 * server fails. A read that gets no answer is retried on the other servers. A write is never repeated, because it may
 * have been applied: it fails, and the next request goes to another server.
 *
 * A server that dies silently leaves watches and requests hanging, so the current server is probed while any are open.
 * A probe has one of three results:
 * - `serves`: the server sent something other than a server error.
 * - `sick`: the server reported a server error, as it does during shutdown. The client switches if another server is
 *   healthy.
 * - `silent`: the server could not be reached, or sent nothing in time. The client switches if another server answers.
 *   If none does, it waits longer and then fails the open requests.
 *
 * When the client switches, open watches and pending writes fail with `Unreachable`.
 */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { type Clock, systemClock } from '../clock.ts'
import { isKubeError, KubeError } from '../errors.ts'
import type { KubeClient, WatchEvent, WatchOptions } from './client.ts'

export interface ClosableKube extends KubeClient {
  close(): void
  /** Closes every connection. The next request opens a new one. */
  disconnect?(): void
  /** Returns a counter that grows whenever response data arrives, which shows that a slow server is still alive. */
  arrivals?(): number
}

export interface FallbackOptions {
  /** The clock for the probe timers. The default is the system clock. */
  readonly clock?: Clock
  /** The interval between probes of the current server. The default is 5 seconds. */
  readonly probeEveryMs?: number
  /** How long a probe waits for an answer. The default is 4 seconds. */
  readonly probeTimeoutMs?: number
}

const PROBE_EVERY_MS = 5_000
const PROBE_TIMEOUT_MS = 4_000
/**
 * How many more probe timeouts to wait for a silent server if there is no other to switch to. The server may only be
 * slow, and reconnecting would add to its load.
 */
const LAST_SERVER_TIMEOUTS = 4

type Health = 'serves' | 'sick' | 'silent'

interface Server {
  readonly client: ClosableKube
  /** One callback for each open request or watch, which fails it when the client gives up on this server. */
  readonly waiting: Set<(error: KubeError) => void>
}

/**
 * Returns a client that fails over between `clients`, starting with the first.
 * @throws RangeError if the list is empty.
 */
export function createFallbackClient(clients: readonly ClosableKube[], options: FallbackOptions = {}): ClosableKube {
  const servers = clients.map((client): Server => ({ client, waiting: new Set() }))
  const [first] = servers
  if (first === undefined) throw new RangeError('a fallback needs at least one client')
  return new Fallback(servers, first, options)
}

class Fallback implements ClosableKube {
  readonly #servers: readonly Server[]
  readonly #options: Required<FallbackOptions>
  #current: Server
  #cancelProbe: (() => void) | undefined
  #isClosed = false

  constructor(servers: readonly Server[], first: Server, options: FallbackOptions) {
    this.#servers = servers
    this.#current = first
    const { clock = systemClock, probeEveryMs = PROBE_EVERY_MS, probeTimeoutMs = PROBE_TIMEOUT_MS } = options
    this.#options = { clock, probeEveryMs, probeTimeoutMs }
  }

  readonly get: KubeClient['get'] = (...args) => this.#read((client) => client.get(...args))
  readonly list: KubeClient['list'] = (...args) => this.#read((client) => client.list(...args))
  readonly create: KubeClient['create'] = (...args) => this.#write((client) => client.create(...args))
  readonly replace: KubeClient['replace'] = (...args) => this.#write((client) => client.replace(...args))
  readonly patch: KubeClient['patch'] = (...args) => this.#write((client) => client.patch(...args))
  readonly delete: KubeClient['delete'] = (...args) => this.#write((client) => client.delete(...args))

  readonly raw: KubeClient['raw'] = (method, ...args) => {
    const call = (client: KubeClient): Promise<unknown> => client.raw(method, ...args)
    return method === 'GET' ? this.#read(call) : this.#write(call)
  }

  readonly watch: KubeClient['watch'] = (type, options) => this.#watch(type, options)

  readonly close = (): void => {
    this.#isClosed = true
    this.#cancelProbe?.()
    for (const { client } of this.#servers) client.close()
  }

  async #read<R>(call: (client: KubeClient) => Promise<R>): Promise<R> {
    for (let left = this.#servers.length; ; left--) {
      try {
        return await this.#write(call)
      } catch (error) {
        if (left <= 1 || !isNoAnswer(error)) throw error
      }
    }
  }

  async #write<R>(call: (client: KubeClient) => Promise<R>): Promise<R> {
    const server = this.#current
    const left = Promise.withResolvers<never>()
    server.waiting.add(left.reject)
    this.#probeLater()
    try {
      return await Promise.race([call(server.client), left.promise])
    } catch (error) {
      if (isNoAnswer(error)) this.#leave(server, this.#after(server))
      throw error
    } finally {
      server.waiting.delete(left.reject)
    }
  }

  async *#watch<T extends KubeObject>(
    type: ResourceType<T>,
    options: WatchOptions,
  ): AsyncGenerator<WatchEvent<T>, void, undefined> {
    const server = this.#current
    const cut = new AbortController()
    const leave = (error: KubeError): void => cut.abort(error)
    server.waiting.add(leave)
    this.#probeLater()
    try {
      const signal = options.signal === undefined ? cut.signal : AbortSignal.any([options.signal, cut.signal])
      yield* server.client.watch(type, { ...options, signal })
      if (cut.signal.aborted && options.signal?.aborted !== true) throw cut.signal.reason
    } catch (error) {
      if (isNoAnswer(error)) this.#leave(server, this.#after(server))
      throw error
    } finally {
      server.waiting.delete(leave)
    }
  }

  #after(server: Server): Server {
    return this.#servers[(this.#servers.indexOf(server) + 1) % this.#servers.length] ?? server
  }

  /**
   * Switches from `server` to `next`, and fails the requests that are open on `server`. It does nothing if the client
   * has already switched, or if `next` is the same server.
   */
  #leave(server: Server, next: Server): void {
    if (this.#current !== server || next === server) return
    this.#current = next
    this.#end(server)
  }

  /** Fails all open requests to a server. It also closes the server's idle pooled connections, which must be assumed dead as well. */
  #end({ client, waiting }: Server): void {
    const error = new KubeError('Unreachable', 'the API server does not answer any more')
    for (const fail of [...waiting]) fail(error)
    client.disconnect?.()
  }

  /** Schedules the next probe, unless one is already scheduled or running. Probing stops once no request or watch is open. */
  #probeLater(): void {
    if (this.#cancelProbe !== undefined || this.#isClosed) return
    const { clock, probeEveryMs } = this.#options
    const again = (): void => {
      this.#cancelProbe = undefined
      if (this.#current.waiting.size > 0) this.#probeLater()
    }
    this.#cancelProbe = clock.setTimer(probeEveryMs, () => {
      this.#probeRound().then(again, again)
    })
  }

  async #probeRound(): Promise<void> {
    const server = this.#current
    if (server.waiting.size === 0) return
    const healthWithin = this.#probe(server)
    const health = await healthWithin(1)
    if (health === 'serves') return
    const others = this.#servers.filter((other) => other !== server)
    const found = await Promise.all(others.map((other) => this.#probe(other)(1)))
    const next = others[found.indexOf('serves')] ?? (health === 'silent' ? others[found.indexOf('sick')] : server)
    if (next !== undefined) this.#leave(server, next)
    else if ((await healthWithin(LAST_SERVER_TIMEOUTS)) === 'silent') this.#end(server)
  }

  /** Sends one `/readyz` probe. The returned function waits for the result for at most `timeouts` times the probe timeout. */
  #probe({ client }: Server): (timeouts: number) => Promise<Health> {
    const { clock, probeTimeoutMs } = this.#options
    const arrivals = client.arrivals?.()
    const answered = client.raw('GET', '/readyz').then((): Health => 'serves', healthOf)
    return (timeouts) => {
      const late = Promise.withResolvers<Health>()
      const cancel = clock.setTimer(timeouts * probeTimeoutMs, () =>
        late.resolve(client.arrivals?.() === arrivals ? 'silent' : 'serves'),
      )
      return Promise.race([answered, late.promise]).finally(cancel)
    }
  }
}

function healthOf(error: unknown): Health {
  if (isNoAnswer(error)) return 'silent'
  // Any other response, even Forbidden, proves that the server is alive.
  return isKubeError(error, 'ServerError') ? 'sick' : 'serves'
}

/**
 * Reports whether the server did not answer at all. A timeout that the server itself reports has an HTTP status, and so
 * counts as an answer.
 */
const isNoAnswer = (error: unknown): boolean =>
  isKubeError(error, 'Unreachable', 'Timeout') && error.details.status === undefined
