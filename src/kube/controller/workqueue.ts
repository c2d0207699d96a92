/**
 * A deduplicating queue of keys for level-based controllers. Only one worker has a key at a time; a key added meanwhile is
 * requeued after `done`.
 *
 * - add: ready now
 * - addFirst: ready now, ahead of ordinary keys
 * - addAfter: ready after a delay; the earliest delay wins
 * - cancelDelay: drops what `addAfter` has scheduled
 * - addRateLimited: per-key backoff plus a global rate limit
 * - get, done: a worker takes and finishes a key
 * - forget: resets a key's backoff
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
  /** How often in a row `addRateLimited` was called for the key. */
  failures(key: string): number
  /** The next key, as soon as there is one; `undefined` once the signal has aborted. */
  get(signal: AbortSignal): Promise<string | undefined>
  /** Must follow every `get`. */
  done(key: string): void
  /** Keys that are ready and not yet taken. */
  depth(): number
  /** Whether no key is ready or taken. */
  isEmpty(): boolean
  /** Drops all waits and keys; later additions are ignored. */
  close(): void
}

export interface WorkQueueOptions {
  readonly clock?: Clock
  readonly random?: Random
  /** First wait of a failing key, milliseconds, default 5. */
  readonly baseDelayMs?: number
  /** Longest wait of a failing key, milliseconds, default 60 000. */
  readonly maxDelayMs?: number
  /** Retries per second of all keys together after the burst, default 20. */
  readonly retriesPerSecond?: number
  /** Retries that may come at once, default 200. */
  readonly retryBurst?: number
  /** Called when the number of ready keys changes. */
  readonly onDepth?: (ready: number) => void
}

/** A delayed key. */
interface DelayedKey {
  readonly due: number
  readonly cancel: () => void
}

class KeyedQueue implements WorkQueue {
  readonly #clock: Clock
  readonly #onDepth: WorkQueueOptions['onDepth']
  readonly #delayOf: (failures: number) => number
  readonly #globalDelay: () => number
  /** Ready keys in order. */
  readonly #ready = new Set<string>()
  /** The same for priority keys. */
  readonly #first = new Set<string>()
  readonly #processing = new Set<string>()
  /** Added again while a worker has them, and whether they go first. */
  readonly #again = new Map<string, boolean>()
  readonly #delayed = new Map<string, DelayedKey>()
  readonly #failures = new Map<string, number>()
  /** How to wake each waiting worker, with the signal that ends its wait. */
  readonly #waiting = new Map<() => void, AbortSignal>()
  /** Signals that have an abort listener. Workers wait often, so it is added only once. */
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
    // This waiter may have been woken just as it was aborted, so wake another.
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

  /** Resolves when a key became ready for this waiter, or at abort. */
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
