/**
 * Provides a deduplicating queue of keys for level-based controllers. Only one worker has a key at a time. A key that
 * is added while a worker has it is queued again after `done`.
 *
 * - `add` queues a key now, and `addFirst` queues it ahead of ordinary keys.
 * - `addAfter` queues a key after a delay, and the earliest of several delays wins. `cancelDelay` cancels that.
 * - `addRateLimited` queues a failed key after its own backoff and a rate limit for all keys. `forget` resets the
 *   backoff.
 * - A worker takes a key with `get`, and finishes it with `done`.
 */
import { backoffMs, type Random } from '../../base/backoff.ts'
import { createTokenBucket } from '../../base/token-bucket.ts'
import { type Clock, systemClock } from '../clock.ts'

export interface WorkQueue {
  add(key: string): void
  addFirst(key: string): void
  addAfter(key: string, ms: number): void
  cancelDelay(key: string): void
  addRateLimited(key: string): void
  forget(key: string): void
  /** Returns how often `addRateLimited` has been called for the key since its last `forget`. */
  failures(key: string): number
  /** Resolves with the next key as soon as there is one, or with undefined once the signal has aborted. */
  get(signal: AbortSignal): Promise<string | undefined>
  /** Marks a key as processed. A worker must call it for every key that `get` has returned. */
  done(key: string): void
  /** Returns the number of keys that are ready and that no worker has taken yet. */
  depth(): number
  /** Reports whether no key is ready or being processed. Delayed keys do not count. */
  isEmpty(): boolean
  /** Drops all queued and delayed keys. Keys that are added later are ignored. */
  close(): void
}

export interface WorkQueueOptions {
  readonly clock?: Clock
  readonly random?: Random
  /** The backoff after a key's first failure. The default is 5 ms. */
  readonly baseDelayMs?: number
  /** The maximum backoff of a failing key. The default is 60 seconds. */
  readonly maxDelayMs?: number
  /** The limit on retries per second for all keys together, once `retryBurst` is used up. The default is 20. */
  readonly retriesPerSecond?: number
  /** The number of retries that may happen at once before `retriesPerSecond` applies. The default is 200. */
  readonly retryBurst?: number
  /** Called when the number of ready keys changes. */
  readonly onDepth?: (ready: number) => void
}

interface DelayedKey {
  readonly due: number
  readonly cancel: () => void
}

class KeyedQueue implements WorkQueue {
  readonly #clock: Clock
  readonly #onDepth: WorkQueueOptions['onDepth']
  readonly #delayOf: (failures: number) => number
  readonly #globalDelay: () => number
  /** The ordinary keys that are ready for a worker, in the order in which they were added. */
  readonly #ready = new Set<string>()
  /** The ready keys that were added with `addFirst`. Workers take them before the ordinary keys. */
  readonly #first = new Set<string>()
  readonly #processing = new Set<string>()
  /** The keys that were added again while a worker was processing them. The value is true if the key was added with `addFirst`. */
  readonly #again = new Map<string, boolean>()
  readonly #delayed = new Map<string, DelayedKey>()
  readonly #failures = new Map<string, number>()
  /** Maps the function that wakes each idle worker to the abort signal that the worker waits with. */
  readonly #waiting = new Map<() => void, AbortSignal>()
  /** The signals that already have an abort listener. Workers wait very often, so the listener is added only once for each signal. */
  readonly #signals = new WeakSet<AbortSignal>()
  #closed = false

  constructor(options: WorkQueueOptions) {
    this.#clock = options.clock ?? systemClock
    this.#onDepth = options.onDepth
    const backoff = {
      baseMs: options.baseDelayMs ?? 5,
      maxMs: options.maxDelayMs ?? 60_000,
      random: options.random ?? Math.random,
    }
    this.#delayOf = (failures) => backoffMs(failures + 1, backoff)
    const now = (): number => this.#clock.monotonic()
    this.#globalDelay = createTokenBucket(options.retriesPerSecond ?? 20, options.retryBurst ?? 200, now)
  }

  add(key: string): void {
    this.#add(key, this.#ready)
  }

  addFirst(key: string): void {
    if (this.#ready.delete(key)) this.#first.add(key)
    else this.#add(key, this.#first)
  }

  #add(key: string, where: Set<string>): void {
    if (this.#closed) return
    if (this.#processing.has(key)) {
      this.#again.set(key, where === this.#first || this.#again.get(key) === true)
      return
    }
    if (this.#ready.has(key) || this.#first.has(key)) return
    where.add(key)
    this.#onDepth?.(this.depth())
    this.#wakeOne()
  }

  addAfter(key: string, ms: number): void {
    if (this.#closed) return
    if (!(ms > 0)) {
      this.add(key)
      return
    }
    const due = this.#clock.monotonic() + ms
    const held = this.#delayed.get(key)
    if (held !== undefined && held.due <= due) return
    held?.cancel()
    const cancel = this.#clock.setTimer(ms, () => {
      this.#delayed.delete(key)
      this.add(key)
    })
    this.#delayed.set(key, { due, cancel })
  }

  cancelDelay(key: string): void {
    this.#delayed.get(key)?.cancel()
    this.#delayed.delete(key)
  }

  addRateLimited(key: string): void {
    const failures = this.failures(key)
    this.#failures.set(key, failures + 1)
    this.addAfter(key, Math.max(this.#delayOf(failures), this.#globalDelay()))
  }

  forget(key: string): void {
    this.#failures.delete(key)
  }

  failures(key: string): number {
    return this.#failures.get(key) ?? 0
  }

  async get(signal: AbortSignal): Promise<string | undefined> {
    while (!signal.aborted) {
      const key = this.#take()
      if (key !== undefined) return key
      await this.#wake(signal)
    }
    // This worker may have been woken for a key just as it was aborted. Another worker is woken so that the key is not left waiting.
    if (this.depth() > 0) this.#wakeOne()
    return undefined
  }

  done(key: string): void {
    this.#processing.delete(key)
    const goesFirst = this.#again.get(key)
    if (goesFirst === undefined) return
    this.#again.delete(key)
    this.#add(key, goesFirst ? this.#first : this.#ready)
  }

  depth(): number {
    return this.#ready.size + this.#first.size
  }

  isEmpty(): boolean {
    return this.depth() + this.#processing.size === 0
  }

  close(): void {
    this.#closed = true
    for (const { cancel } of this.#delayed.values()) cancel()
    for (const keys of [this.#delayed, this.#ready, this.#first, this.#again, this.#failures]) keys.clear()
    this.#onDepth?.(0)
  }

  #take(): string | undefined {
    const from = this.#first.size > 0 ? this.#first : this.#ready
    for (const key of from) {
      from.delete(key)
      this.#processing.add(key)
      this.#onDepth?.(this.depth())
      return key
    }
    return undefined
  }

  /** Resolves when this worker is woken for a ready key, or when its signal aborts. */
  #wake(signal: AbortSignal): Promise<void> {
    if (!this.#signals.has(signal)) {
      this.#signals.add(signal)
      signal.addEventListener(
        'abort',
        () => {
          for (const [wake, of] of this.#waiting) if (of === signal && this.#waiting.delete(wake)) wake()
        },
        { once: true },
      )
    }
    return new Promise((resolve) => this.#waiting.set(resolve, signal))
  }

  #wakeOne(): void {
    const [wake] = this.#waiting.keys()
    if (wake !== undefined && this.#waiting.delete(wake)) wake()
  }
}

export function createWorkQueue(options: WorkQueueOptions = {}): WorkQueue {
  return new KeyedQueue(options)
}
