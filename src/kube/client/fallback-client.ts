/**
 * One client for several API servers of a cluster, preferring the one that last responded. An unreachable read fails over to
 * the others. A write is never repeated, because it may have been applied; it fails, and the next request fails over.
 *
 * A server that dies silently leaves watches and requests hanging, so the current one is probed while any are open:
 * - serves: any response but 5xx
 * - sick: 5xx, as during shutdown; switch if another server is healthy
 * - silent: a timeout while no other response arrives; switch, or without another server wait longer and then close open requests
 *
 * On a switch, watches and pending requests fail as `Unreachable`.
 */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { type Clock, systemClock } from '../clock.ts'
import { isKubeError, KubeError } from '../errors.ts'
import type { KubeClient, WatchEvent, WatchOptions } from './client.ts'

export interface ClosableKube extends KubeClient {
  close(): void
  /** Ends every connection; the next request opens a new one. */
  disconnect?(): void
  /** Grows whenever a part of a response arrives. */
  arrivals?(): number
}

export interface FallbackOptions {
  /** Default: the system clock. */
  readonly clock?: Clock
  /** Probe interval; default 5000. */
  readonly probeEveryMs?: number
  /** Probe timeout; default 4000. */
  readonly probeTimeoutMs?: number
}

const PROBE_EVERY_MS = 5_000
const PROBE_TIMEOUT_MS = 4_000
/** How many more timeouts a silent server gets if there is none to switch to. Reconnecting only adds to the load of a slow one. */
const LAST_SERVER_TIMEOUTS = 4

type Health = 'serves' | 'sick' | 'silent'

interface Server {
  readonly client: ClosableKube
  /** Callbacks to run when switching away from this server. */
  readonly waiting: Set<(error: KubeError) => void>
}

/** @throws RangeError if the list is empty */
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

  /** A no-op if already switched, or if there is no other server. */
  #leave(server: Server, next: Server): void {
    if (this.#current !== server || next === server) return
    this.#current = next
    this.#end(server)
  }

  /** Idle pooled connections are dead too. */
  #end({ client, waiting }: Server): void {
    const error = new KubeError('Unreachable', 'the API server does not answer any more')
    for (const fail of [...waiting]) fail(error)
    client.disconnect?.()
  }

  /** One probe at a time; stops when nothing is open. */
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

  /** Sends one probe, and returns a function that waits a number of timeouts for its result. */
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

/** Excludes a timeout that the server itself reports. */
const isNoAnswer = (error: unknown): boolean =>
  isKubeError(error, 'Unreachable', 'Timeout') && error.details.status === undefined
