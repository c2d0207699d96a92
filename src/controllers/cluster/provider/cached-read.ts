/**
 * Caches the result of one kind of provider read. Providers cannot be watched, so the read is polled: rarely while the
 * value is stable, and at growing intervals while a change is expected or the read fails.
 */
import { ProviderError } from '../../../providers/provider.ts'
import type { CallResult } from './provider-calls.ts'
import { BRIEF_WAIT_MS, noAnswer, type ProviderCalls, retryDelayMs } from './provider-calls.ts'

export interface ReadPolicy {
  readonly name: string
  readonly stableMs: number
  /** The longest polling interval while a change is expected or the read fails. */
  readonly changingMs: number
}

interface ReadRequest<T> {
  readonly load: () => Promise<T>
  readonly isStable: (value: T) => boolean
  /**
   * If set, the cache is bypassed: the caller waits up to this long for a read that starts after its request. While
   * reads are failing, the caller waits only briefly.
   */
  readonly freshWithinMs: number | undefined
}

const MIN_INTERVAL_MS = 250

/** The cached result of one provider read, and its polling schedule. All times are monotonic. */
export class CachedRead<T> {
  readonly #calls: ProviderCalls
  readonly #policy: ReadPolicy
  #last: { readonly result: CallResult<T>; readonly startedAt: number; readonly finishedAt: number } | undefined
  #inFlight: Promise<CallResult<T>> | undefined
  #slowFrom = 0
  #isOutdated = true
  #changingSince: number | undefined
  #failing: { readonly since: number; readonly attempts: number } | undefined

  constructor(calls: ProviderCalls, policy: ReadPolicy) {
    this.#calls = calls
    this.#policy = policy
  }

  /** The time at which the read that produced the cached result started. */
  get readAt(): number {
    return this.#last?.startedAt ?? Number.NEGATIVE_INFINITY
  }

  get failingSince(): number | undefined {
    return this.#failing?.since
  }

  /**
   * The time at which to call `get` again. It is undefined while a slow read is in flight, because a slow read triggers
   * a reconcile itself when it ends.
   */
  get dueAt(): number | undefined {
    if (this.#inFlight === undefined) return this.#nextReadAt()
    return this.#calls.clock.monotonic() < this.#slowFrom ? this.#slowFrom : undefined
  }

  #nextReadAt(): number {
    return Math.max((this.#last?.finishedAt ?? 0) + this.#intervalMs(), this.#calls.throttledUntil)
  }

  /** Marks the cached result or failure as outdated, so that the next `get` reads again. */
  invalidate(): void {
    this.#isOutdated = true
    this.#changingSince = undefined
    this.#failing = undefined
  }

  async get({ load, isStable, freshWithinMs }: ReadRequest<T>): Promise<CallResult<T>> {
    const result = await this.#read(load, freshWithinMs)
    if (result.error === undefined && isStable(result.value)) this.#changingSince = undefined
    else this.#changingSince ??= this.#calls.clock.monotonic()
    return result
  }

  async #read(load: () => Promise<T>, freshWithinMs: number | undefined): Promise<CallResult<T>> {
    const calls = this.#calls
    if (freshWithinMs !== undefined && this.#failing === undefined) {
      const fresh = Promise.resolve(this.#inFlight).then(() => this.#inFlight ?? this.#start(load))
      return (await calls.within(freshWithinMs, fresh)) ?? { error: noAnswer(freshWithinMs) }
    }
    // If the provider is already failing, a request for a fresh read starts another attempt but waits for it only briefly.
    const isDue =
      this.#inFlight === undefined && (freshWithinMs !== undefined || calls.clock.monotonic() >= this.#nextReadAt())
    const awaited = isDue ? this.#start(load) : this.#last === undefined ? this.#inFlight : undefined
    if (awaited !== undefined) await calls.within(BRIEF_WAIT_MS, awaited)
    return this.#last?.result ?? { error: new ProviderError('Transient', 'the provider has not answered yet') }
  }

  #start(load: () => Promise<T>): Promise<CallResult<T>> {
    const { clock } = this.#calls
    const startedAt = clock.monotonic()
    this.#slowFrom = startedAt + BRIEF_WAIT_MS
    this.#isOutdated = false
    this.#inFlight = this.#calls.run(this.#policy.name, load).then((result) => {
      const { since = startedAt, attempts = 0 } = this.#failing ?? {}
      this.#failing = result.error === undefined ? undefined : { since, attempts: attempts + 1 }
      const hasRecovered = this.#last?.result.error !== undefined && result.error === undefined
      this.#last = { result, startedAt, finishedAt: clock.monotonic() }
      this.#inFlight = undefined
      // A recovery triggers a reconcile, because the last one may have reported the old failure while another caller's read was in flight.
      if (hasRecovered) this.#calls.notify()
      return result
    })
    return this.#inFlight
  }

  #intervalMs(): number {
    const { stableMs, changingMs } = this.#policy
    if (this.#isOutdated) return 0
    if (this.#failing !== undefined) return retryDelayMs(this.#failing.attempts, changingMs)
    if (this.#changingSince === undefined) return stableMs
    return Math.min(Math.max((this.readAt - this.#changingSince) / 2, MIN_INTERVAL_MS), changingMs)
  }
}
