/** Waits for a lease's teardown receipt, which says whether its cluster was verifiably destroyed. */
import type { Answer, KobeApi } from './api.ts'
import { poll } from './poll.ts'
import { ATTEMPT_TIMEOUT_MS, type RetryOptions } from './retry.ts'

export type CleanupResult = Answer<'getReceipt'>

export interface ReceiptOptions extends Pick<RetryOptions, 'signal' | 'onRetry'> {
  /**
   * How long to wait, in milliseconds. By default there is no limit, but once the lease has ended, the pool's
   * `cleanupTimeout` bounds the wait.
   */
  readonly timeoutMs?: number | undefined
  /** Called on each poll that finds no receipt. */
  readonly onWaiting?: ((result: CleanupResult) => void) | undefined
}

/**
 * Resolves once the lease has a teardown receipt. Only `state: 'verified'` proves that the cluster was destroyed.
 * @throws KobeError if the wait times out or a request fails.
 */
export function waitForReceipt(api: KobeApi, id: string, options: ReceiptOptions = {}): Promise<CleanupResult> {
  const { signal, timeoutMs, onRetry, onWaiting } = options
  const input = { params: { id }, query: { wait: '2s' } }
  return poll<CleanupResult>(api, {
    signal,
    timeoutMs,
    intervalMs: 500,
    expectServer: true,
    read: (retries) => api.call('getReceipt', input, { ...retries, onRetry, timeoutMs: 2_000 + ATTEMPT_TIMEOUT_MS }),
    isDone(result) {
      if (result.receipt === undefined) onWaiting?.(result)
      return result.receipt !== undefined
    },
    timedOut: (last) => ({
      message: `${id} has no receipt yet`,
      why: last?.message,
      fix: `\`kobe receipt ${id} --wait\` resumes waiting`,
    }),
  })
}
