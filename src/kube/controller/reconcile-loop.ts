/**
 * Runs a level-based reconcile function for the keys in a work queue. Several keys are reconciled concurrently, but
 * never the same key twice at once.
 *
 * - After a success, the key's failures are forgotten. It is reconciled again after `requeueAfterMs`, if that is set.
 * - After a 409 Conflict, the key is retried soon (10 ms growing to 1 s, with jitter), because the cache is about to
 *   show what changed.
 * - After any other error, the error is logged, and the key is retried with exponential backoff. A reconcile function
 *   therefore need not log the errors that it throws.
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
  /** The delay after which the key is reconciled again, even if no event arrives. */
  readonly requeueAfterMs?: number | undefined
}

/** Reconciles the object with this key from scratch. The signal aborts on shutdown. */
// biome-ignore lint/suspicious/noConfusingVoidType: a pass that has nothing to say returns nothing
export type Reconcile = (key: string, signal: AbortSignal) => Promise<ReconcileResult | void>

export interface LoopOptions {
  /** The controller's name in metrics and log lines. */
  readonly name: string
  readonly reconcile: Reconcile
  /** The maximum number of concurrent reconciles, each for a different key. The default is 4. */
  readonly concurrency?: number
  /** The maximum backoff after failed reconciles. The default is one minute. */
  readonly maxDelayMs?: number
  readonly clock: Clock
  readonly random?: Random
  readonly log: Log
  readonly metrics?: ControllerMetrics
  /**
   * Subscribes to the events that trigger a reconcile, and returns the functions that unsubscribe. The subscriptions
   * last only while the loop runs, so a replica that becomes the leader a second time has no listeners left from the
   * first.
   */
  readonly sources?: (controller: Controller) => readonly (() => void)[]
}

export interface Controller {
  /** Schedules a reconcile. May be called before `run`. */
  enqueue(key: string): void
  /** Schedules a reconcile like `enqueue`, but ahead of the keys that were enqueued normally. */
  enqueueFirst(key: string): void
  enqueueAfter(key: string, ms: number): void
  /**
   * Reports whether the controller has started and has no work. A key that waits for a requeue delay or an error
   * backoff does not count as work, but one that is being retried after a conflict does.
   */
  isIdle(): boolean
  /** Reconciles keys until the signal aborts, and resolves once the reconciles in progress have ended. Call it only once. */
  run(signal: AbortSignal): Promise<void>
}

const DEFAULT_CONCURRENCY = 4
/** The minimum requeue delay. It keeps a reconciler that always asks for an immediate requeue from spinning. */
const MIN_REQUEUE_MS = 10
/**
 * The backoff after a write conflict, which is separate from the backoff after failures. It is jittered so that
 * conflicting writers do not collide again.
 */
const CONFLICT_WAIT = { baseMs: 20, maxMs: 1_000 }
/** A reconcile that takes longer than this is logged as a warning, because a reconcile must never block for long. */
const SLOW_AFTER_MS = 60_000

export class ReconcileLoop implements Controller {
  readonly #options: LoopOptions
  readonly #log: Log
  readonly #queue: WorkQueue
  /** The number of consecutive write conflicts for each key. */
  readonly #conflicts = new Map<string, number>()
  /** The start time of each running reconcile, oldest first. An entry is removed when the reconcile ends or is logged as slow. */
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

  /**
   * Logs the reconciles that have become slow, and sets the timer for the next check. All reconciles share one timer,
   * because a timer for each would be a measurable part of the cost of serving a lease.
   */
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
    // A reconcile that shutdown has interrupted is not logged as an error.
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
