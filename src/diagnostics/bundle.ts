/** Tracks a diagnostics bundle while it is collected: sends the requests, counts the bytes and records what is omitted. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { KubeObject } from '../api/resource.ts'

/**
 * A function that reads a path of the cluster's API. The failure `Unreachable` means that no response came, and
 * `TooLarge` that the response exceeded the size limit.
 */
export type Guest = (path: string) => Promise<{ readonly body?: unknown; readonly failure?: string }>

export interface BundleLimits {
  /** The size limit for the whole bundle, in bytes of JSON. */
  readonly maxBytes: number
  /** Aborts when the time for collecting is over. The `Guest` function may then reject the request in progress. */
  readonly deadline: AbortSignal
}

const MAX_ITEMS = 500
/**
 * The page sizes for listing objects. The first page is short, because a server builds a whole page before it sends it.
 * After a page of less than `smallBytes`, the next page asks for more items.
 */
const PAGE = { firstItems: 10, mostItems: 100, smallBytes: 256 * 1024 }
const MAX_OMISSIONS = 300
/** The number of requested items is divided by this factor after a response that was too large. */
const SHRINK_FACTOR = 10

export class Bundle {
  /** The number of bytes that have been added to the bundle so far. */
  bytes = 0
  readonly #guest: Guest
  readonly #limits: BundleLimits
  readonly #omitted = new Set<string>()
  #isUnreachable = false

  constructor(guest: Guest, limits: BundleLimits) {
    this.#guest = guest
    this.#limits = limits
  }

  get omitted(): string[] {
    return [...this.#omitted]
  }

  omit(what: string, why: string): void {
    this.#omitted.add(this.#omitted.size < MAX_OMISSIONS ? `${what}: ${why}` : 'more than is listed here')
  }

  /** Reserves space in the bundle and returns true. If the bytes do not fit, records `what` as omitted and returns false. */
  reserve(what: string, bytes: number, maxBytes = this.#limits.maxBytes): boolean {
    const fits = this.bytes + bytes <= maxBytes
    if (fits) this.bytes += bytes
    else this.omit(what, `the bundle has reached ${maxBytes} bytes`)
    return fits
  }

  /**
   * Requests `count` items or lines, and fewer while the response is too large. Returns the count that worked. The body is
   * undefined if the request failed, and the reason is then recorded.
   */
  async read(what: string, pathFor: (count: number) => string, count = 1): Promise<{ body: unknown; count: number }> {
    const { body, failure } = await this.#request(pathFor(count))
    if (failure === 'TooLarge' && count > 1) return await this.read(what, pathFor, Math.ceil(count / SHRINK_FACTOR))
    if (failure !== undefined) this.omit(what, failure === 'TooLarge' ? 'the response is too large' : failure)
    // The timeout may come from a single conversion webhook or kubelet that hangs, so give up only if `/version` fails too.
    if (failure === 'Unreachable') this.#isUnreachable = (await this.#request('/version')).failure !== undefined
    return { body, count }
  }

  /** Lists and redacts objects page by page, and stops at the first object that does not fit. `path` must end with `?` or `&`. */
  async list<T>(what: string, path: string, redact: (object: KubeObject) => T, maxBytes?: number): Promise<T[]> {
    const kept: T[] = []
    for await (const object of this.#objects(what, path)) {
      try {
        // Check the size before redacting, which is far more expensive, and again afterwards, because redacting can enlarge an object.
        const bytes = sizeOf({ ...object, metadata: { ...object.metadata, managedFields: undefined } })
        if (!this.reserve(what, bytes, maxBytes)) break
        const redacted = redact(object)
        if (!this.reserve(what, Math.max(0, sizeOf(redacted) - bytes), maxBytes)) break
        kept.push(redacted)
      } catch (error) {
        if (!(error instanceof RangeError)) throw error
        this.omit(what, 'an object is nested too deeply')
      }
      // Yield to the event loop, so that the operator can renew its leader Lease and serve requests during a long collection.
      await nextTurn()
    }
    return kept
  }

  async *#objects(what: string, path: string): AsyncGenerator<KubeObject> {
    let left = MAX_ITEMS
    let pageItems = PAGE.firstItems
    let next = ''
    while (left > 0) {
      const { body, count } = await this.read(what, (limit) => `${path}limit=${limit}${next}`, pageItems)
      const page = (body ?? {}) as { items?: KubeObject[] | null; metadata?: { continue?: string } }
      const { items, token } = { items: page.items ?? [], token: page.metadata?.continue }
      const before = this.bytes
      yield* items.slice(0, left)
      if (!token && items.length <= left) return
      left -= items.length
      pageItems = this.bytes - before < PAGE.smallBytes ? Math.min(count * SHRINK_FACTOR, PAGE.mostItems) : count
      next = `&continue=${encodeURIComponent(String(token))}`
    }
    this.omit(what, `only the first ${MAX_ITEMS}`)
  }

  async #request(path: string): ReturnType<Guest> {
    const { deadline } = this.#limits
    const late = { failure: 'the time was over' }
    if (this.#isUnreachable) return { failure: 'the cluster does not answer' }
    if (deadline.aborted) return late
    return await this.#guest(path).catch((error: unknown) => (deadline.aborted ? late : Promise.reject(error)))
  }
}

export const sizeOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value))
