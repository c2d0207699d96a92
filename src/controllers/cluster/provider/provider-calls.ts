/** Runs the calls to one cluster's provider: each has a deadline, and a failure becomes a value. */

import { backoffMs } from '../../../base/backoff.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { isProviderError, ProviderError } from '../../../providers/provider.ts'

export type CallResult<T> =
  | { readonly value: T; readonly error?: undefined }
  | { readonly value?: undefined; readonly error: ProviderError }

export const CALL_TIMEOUT_MS = 60_000
/** How long a reconcile waits for a call that it does not depend on. The call continues, and its result triggers another one. */
export const BRIEF_WAIT_MS = 1_000
const DEFAULT_THROTTLE_MS = 5_000

export const noAnswer = (ms: number): ProviderError =>
  new ProviderError('Transient', `no answer from the provider within ${ms / 1000} s`)

export const retryDelayMs = (attempts: number, maxMs: number): number => backoffMs(attempts, { baseMs: 1_000, maxMs })

export class ProviderCalls {
  readonly clock: Clock
  /** Has the cluster reconciled again, for a result that a reconcile may have missed. */
  readonly notify: () => void
  readonly #log: Log
  readonly #abandon = new Set<() => void>()
  #throttled: { readonly until: number; readonly error: ProviderError } | undefined

  constructor(clock: Clock, log: Log, notify: () => void) {
    this.clock = clock
    this.#log = log
    this.notify = notify
  }

  /** Throttling applies to the whole account, so no call is sent before this time (monotonic). */
  get throttledUntil(): number {
    return this.#throttled?.until ?? Number.NEGATIVE_INFINITY
  }

  async run<T>(name: string, call: () => Promise<T>, timeoutMs = CALL_TIMEOUT_MS): Promise<CallResult<T>> {
    const startedAt = this.clock.monotonic()
    if (this.#throttled !== undefined && startedAt < this.#throttled.until) return { error: this.#throttled.error }
    try {
      const result = await this.within(
        timeoutMs,
        call().then((value) => ({ value })),
      )
      return result ?? this.#failed(name, noAnswer(timeoutMs))
    } catch (cause) {
      return this.#failed(
        name,
        isProviderError(cause) ? cause : new ProviderError('Transient', String(cause), { cause }),
      )
    } finally {
      if (this.clock.monotonic() - startedAt >= BRIEF_WAIT_MS) this.notify()
    }
  }

  /** Undefined if `work` takes longer. */
  async within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
    const expired = Promise.withResolvers<undefined>()
    const abandon = (): void => expired.resolve(undefined)
    const cancelTimer = this.clock.setTimer(ms, abandon)
    this.#abandon.add(abandon)
    try {
      return await Promise.race([work, expired.promise])
    } finally {
      cancelTimer()
      this.#abandon.delete(abandon)
    }
  }

  /** Stops waiting for calls in flight, so that a silent provider does not delay shutdown. */
  close(): void {
    for (const abandon of this.#abandon) abandon()
  }

  #failed(call: string, error: ProviderError): CallResult<never> {
    if (error.code === 'Throttled')
      this.#throttled = { until: this.clock.monotonic() + (error.retryAfterMs ?? DEFAULT_THROTTLE_MS), error }
    this.#log.warn({ call, code: error.code, err: error }, 'provider call failed')
    return { error }
  }
}
