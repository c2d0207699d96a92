/** Runs the calls to one cluster's provider. Each call has a timeout, and its failure is returned instead of thrown. */

import { backoffMs } from '../../../base/backoff.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import { isProviderError, ProviderError } from '../../../providers/provider.ts'
import { NoClusterApi } from '../../../providers/with-cluster-api.ts'

export type CallResult<T> =
  { readonly value: T; readonly error?: undefined } | { readonly value?: undefined; readonly error: ProviderError }

export const CALL_TIMEOUT_MS = 60_000
/**
 * How long a reconcile waits for a provider call whose result it can do without. A slower call continues in the
 * background and triggers another reconcile when it ends.
 */
export const BRIEF_WAIT_MS = 1_000
const DEFAULT_THROTTLE_MS = 5_000

export const noAnswer = (ms: number): ProviderError =>
  new ProviderError('Transient', `no answer from the provider within ${ms / 1000} s`)

export const retryDelayMs = (attempts: number, maxMs: number): number => backoffMs(attempts, { baseMs: 1_000, maxMs })

export class ProviderCalls {
  readonly clock: Clock
  /** Triggers a reconcile of the cluster, to deliver a result that the last reconcile may have missed. */
  readonly notify: () => void
  readonly #log: Log
  readonly #abandon = new Set<() => void>()
  #throttled: { readonly until: number; readonly error: ProviderError } | undefined

  constructor(clock: Clock, log: Log, notify: () => void) {
    this.clock = clock
    this.#log = log
    this.notify = notify
  }

  /** The monotonic time before which no call is sent, because the provider has throttled one. Throttling applies to the whole account. */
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

  /** Returns the result of `work`, or undefined if it takes longer than `ms`. */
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
    if (!(error instanceof NoClusterApi)) this.#log.warn({ call, code: error.code, err: error }, 'provider call failed')
    return { error }
  }
}
