/**
 * Runs a reconcile function over keys: level-based, one pass per key at a time, several keys at once.
 *
 *   pass ends well          -> failures forgotten; reconciles again after `requeueAfterMs`, if given
 *   409 Conflict            -> again soon (10 ms growing to 1 s, jittered): the cache is about to show what changed
 *   anything else           -> reported, again with growing waits
 *
 * This loop is the only place that reports a failed pass, with one line.
 */
import { backoffMs, type Random } from '../../base/backoff.ts'
import type { Clock } from '../clock.ts'
import { isKubeError, type KubeError } from '../errors.ts'
import type { Log } from '../log.ts'
import { createWorkQueue, type WorkQueue } from './workqueue.ts'

type PassResult = 'success' | 'requeue' | 'conflict' | 'error'

export interface ControllerMetrics {
  /** Counts a finished reconcile and its duration. */
  reconciled(result: PassResult, seconds: number): void
  /** Sets the number of keys that wait for a worker. */
  queueDepth(keys: number): void
}

export interface ReconcileResult {
  /** Reconcile again after this many milliseconds, even without an event. */
  readonly requeueAfterMs?: number | undefined
}

/** Reconciles the object with this key from scratch. The signal aborts on shutdown. */
// biome-ignore lint/suspicious/noConfusingVoidType: a pass that has nothing to say returns nothing
export type Reconcile = (key: string, signal: AbortSignal) => Promise<ReconcileResult | void>

export interface LoopOptions {
  /** Label of its metrics and log lines. */
  readonly name: string
  readonly reconcile: Reconcile
  /** Concurrent reconciles, each of a different key. Default 4. */
  readonly concurrency?: number
  /** The longest wait after failures. Default: a minute. */
  readonly maxDelayMs?: number
  readonly clock: Clock
  readonly random?: Random
  readonly log: Log
  readonly metrics?: ControllerMetrics
  /** Subscribes while the loop runs, so that leading a second time does not leave the listeners of the first. */
  readonly sources?: (controller: Controller) => readonly (() => void)[]
}

export interface Controller {
  /** Schedules a reconcile. May be called before `run`. */
  enqueue(key: string): void
  /** Like `enqueue`, but at the front of the queue. */
  enqueueFirst(key: string): void
  enqueueAfter(key: string, ms: number): void
  /** Whether it runs and has no work. A key that waits for a delay, or after an error, does not count. */
  isIdle(): boolean
  /** Works until the signal aborts; resolves when the passes under way have ended. Called once. */
  run(signal: AbortSignal): Promise<void>
}

const DEFAULT_CONCURRENCY = 4
/** Keeps a reconciler that always requeues at once from spinning. */
const MIN_REQUEUE_MS = 10
/** Jittered so that conflicting writers do not collide again; separate from the backoff for failures. */
const CONFLICT_WAIT = { baseMs: 20, maxMs: 1_000 }
/** Slower reconciles are logged, because a reconcile must not block. */
const SLOW_AFTER_MS = 60_000

export class ReconcileLoop implements Controller {
  readonly #options: LoopOptions
  readonly #log: Log
  readonly #queue: WorkQueue
  /** Conflicts in a row, by key. */
  readonly #conflicts = new Map<string, number>()
  /** When the reconciles in progress started, oldest first, until they are logged as slow. */
  readonly #startedAt = new Map<string, number>()
  #cancelSlowCheck: (() => void) | undefined
  #hasStarted = false

  constructor(options: LoopOptions) {
    this.#options = options
    this.#log = options.log.child({ controller: options.name })
    this.#queue = createWorkQueue({
      clock: options.clock,
      random: options.random ?? Math.random,
      ...(options.maxDelayMs && { maxDelayMs: options.maxDelayMs }),
      onDepth: (ready) => options.metrics?.queueDepth(ready),
    })
  }

  enqueue(key: string): void {
    this.#queue.add(key)
  }

  enqueueFirst(key: string): void {
    this.#queue.addFirst(key)
  }

  enqueueAfter(key: string, ms: number): void {
    this.#queue.addAfter(key, ms)
  }

  isIdle(): boolean {
    return this.#hasStarted && this.#queue.isEmpty() && this.#conflicts.size === 0
  }

  /** Drops the delayed reconcile of a key, if it has one. */
  cancelDelay(key: string): void {
    this.#queue.cancelDelay(key)
  }

  async run(signal: AbortSignal): Promise<void> {
    const { concurrency = DEFAULT_CONCURRENCY, sources } = this.#options
    const subscriptions = sources?.(this) ?? []
    this.#hasStarted = true
    try {
      await Promise.all(Array.from({ length: concurrency }, () => this.#work(signal)))
    } finally {
      this.#queue.close()
      this.#cancelSlowCheck?.()
      for (const unsubscribe of subscriptions) unsubscribe()
    }
  }

  async #work(signal: AbortSignal): Promise<void> {
    for (let key = await this.#queue.get(signal); key !== undefined; key = await this.#queue.get(signal)) {
      try {
        await this.#pass(key, signal)
      } finally {
        this.#queue.done(key)
      }
    }
  }

  async #pass(key: string, signal: AbortSignal): Promise<void> {
    const { clock, reconcile } = this.#options
    const startedAt = clock.monotonic()
    this.#startedAt.set(key, startedAt)
    this.#cancelSlowCheck ??= clock.setTimer(SLOW_AFTER_MS, () => this.#logSlow())
    let result: PassResult
    try {
      result = this.#succeeded(key, await reconcile(key, signal))
    } catch (error) {
      result = this.#failed(key, error, signal)
    } finally {
      this.#startedAt.delete(key)
    }
    this.#options.metrics?.reconciled(result, (clock.monotonic() - startedAt) / 1000)
  }

  /** One timer serves all reconciles: a timer for each is a measurable part of the cost of a lease. */
  #logSlow(): void {
    const { clock } = this.#options
    this.#cancelSlowCheck = undefined
    for (const [key, startedAt] of this.#startedAt) {
      const leftMs = startedAt + SLOW_AFTER_MS - clock.monotonic()
      if (leftMs > 0) {
        this.#cancelSlowCheck = clock.setTimer(leftMs, () => this.#logSlow())
        return
      }
      this.#startedAt.delete(key)
      this.#log.warn({ key, seconds: SLOW_AFTER_MS / 1000 }, 'reconcile is slow; it may be blocked on I/O')
    }
  }

  #succeeded(key: string, outcome: Awaited<ReturnType<Reconcile>>): PassResult {
    this.#queue.forget(key)
    this.#conflicts.delete(key)
    if (outcome?.requeueAfterMs === undefined) return 'success'
    this.#queue.addAfter(key, Math.max(MIN_REQUEUE_MS, outcome.requeueAfterMs))
    return 'requeue'
  }

  #failed(key: string, error: unknown, signal: AbortSignal): PassResult {
    if (isKubeError(error, 'Conflict')) return this.#conflicted(key, error)
    this.#conflicts.delete(key)
    this.#queue.addRateLimited(key)
    const code = isKubeError(error) ? error.code : undefined
    const fields = { key, code, failures: this.#queue.failures(key), err: error }
    // A pass that is interrupted by the stop is no failure.
    if (signal.aborted) this.#log.debug(fields, 'reconcile interrupted by shutdown')
    else this.#log.error(fields, 'reconcile failed; retrying')
    return 'error'
  }

  #conflicted(key: string, error: KubeError): PassResult {
    const before = this.#conflicts.get(key) ?? 0
    this.#conflicts.set(key, before + 1)
    const random = this.#options.random ?? Math.random
    this.#queue.addAfter(key, backoffMs(before + 1, { ...CONFLICT_WAIT, random }))
    this.#log.debug({ key, code: error.code, conflicts: before + 1 }, 'write conflict; retrying')
    return 'conflict'
  }
}
