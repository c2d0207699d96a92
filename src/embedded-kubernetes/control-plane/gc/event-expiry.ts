/** Deletes Events an hour after their last write. A single timer waits for the oldest. */
import type { Core } from '../registry/core.ts'
import type { Entry } from '../store/entry.ts'

const LIFETIME_MS = 3_600_000
/**
 * The maximum number of Events to delete at once. After the server was stopped for a long time, all Events are due
 * together, and requests must be served between the batches.
 */
const BATCH = 200
const EVENTS = 'events'

export class EventExpiry {
  readonly #core: Core
  /** The time at which each stored Event expires, by key. Insertion order is also expiry order, because all Events have the same TTL. */
  readonly #pending = new Map<string, number>()
  #timer: NodeJS.Timeout | undefined
  #stopped = false

  constructor(core: Core) {
    this.#core = core
  }

  /** The number of Events that are waiting to expire. */
  get size(): number {
    return this.#pending.size
  }

  start(): void {
    const { store, now } = this.#core
    const stored = [...store.collection(EVENTS).entries()].map((entry) => ({ entry, at: lastWritten(entry, now()) }))
    for (const { entry, at } of stored.sort((a, b) => a.at - b.at)) this.#add(entry, at)
    store.onEvent(({ type, resource, entry }) => {
      if (resource !== EVENTS) return
      this.#pending.delete(entry.key)
      if (type !== 'DELETED') this.#add(entry, now())
    })
  }

  stop(): void {
    this.#stopped = true
    clearTimeout(this.#timer)
  }

  #add(entry: Entry, writtenAt: number): void {
    this.#pending.set(entry.key, writtenAt + LIFETIME_MS)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#timer !== undefined || this.#stopped) return
    const [next] = this.#pending.values()
    if (next !== undefined) this.#timer = setTimeout(() => this.#expire(), Math.max(0, next - this.#core.now())).unref()
  }

  #expire(): void {
    this.#timer = undefined
    const now = this.#core.now()
    let left = BATCH
    for (const [key, at] of this.#pending) {
      if (at > now || left-- === 0) break
      this.#remove(key)
    }
    this.#schedule()
  }

  #remove(key: string): void {
    this.#pending.delete(key)
    const entry = this.#core.store.get(EVENTS, key)
    if (entry === undefined) return
    try {
      this.#core.store.remove(EVENTS, entry)
    } catch (error) {
      this.#core.onError(error, `expiry of event ${key}`)
    }
  }
}

/** Estimates when an Event was last written from its own timestamps, which are all that is available after a restart. */
function lastWritten(entry: Entry, now: number): number {
  const { metadata, lastTimestamp } = entry.object
  const text = typeof lastTimestamp === 'string' ? lastTimestamp : metadata.creationTimestamp
  const time = Date.parse(text)
  return Number.isNaN(time) ? now : Math.min(time, now)
}
