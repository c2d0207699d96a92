/** Limits how often one operation is reconciled in a large cluster, where each reconcile takes a noticeable time. */

import type { Clock } from '../../kube/clock.ts'

/** The approximate number of pods that a reconcile processes in one millisecond. */
const PODS_PER_MS = 300
/** A cluster with more pods than this is large. */
const MAX_SMALL_PODS = 15_000
const MAX_POLL_MS = 10_000

interface Plan {
  readonly actions: readonly unknown[]
  readonly requeueAfterMs?: number | undefined
}

export class ReconcilePace {
  readonly #clock: Clock
  #actedAt: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#actedAt = clock.monotonic()
  }

  /**
   * Pauses after a reconcile of a large cluster, for about as long as the reconcile took. Some pod is always changing
   * there, so reconciles would otherwise run back to back and starve the lease controller.
   */
  async rest(pods: number, signal: AbortSignal): Promise<void> {
    if (pods > MAX_SMALL_PODS) await this.#clock.after(pods / PODS_PER_MS, signal)
  }

  /**
   * Returns the time until the plan's own requeue. In a large cluster, that is at least a quarter of the time since the
   * last action, up to `MAX_POLL_MS`, so that a long wait costs little. Events still cause a reconcile at once.
   */
  pollInMs(pods: number, { actions, requeueAfterMs }: Plan): number | undefined {
    const now = this.#clock.monotonic()
    if (actions.length > 0) this.#actedAt = now
    if (requeueAfterMs === undefined || pods <= MAX_SMALL_PODS) return requeueAfterMs
    return Math.max(requeueAfterMs, Math.min((now - this.#actedAt) / 4, MAX_POLL_MS))
  }
}
