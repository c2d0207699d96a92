/** Waits for the result of a verified cleanup. */
import { setTimeout as pause } from 'node:timers/promises'
import type { Answer, KobeApi } from './api.ts'
import { KobeError } from './errors.ts'
import { ATTEMPT_TIMEOUT_MS, MAX_OUTAGE_MS } from './outage.ts'
import { isRetryable } from './wait-for-lease.ts'

export type CleanupResult = Answer<'getReceipt'>

export interface ReceiptOptions {
  /** Default: no limit. Once the lease has ended, the pool's `cleanupTimeout` bounds the wait. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /** Called on each poll that finds no receipt. */
  readonly onWaiting?: ((result: CleanupResult) => void) | undefined
}

const RETRY_PAUSE_MS = 500

/** Resolves once there is a receipt. Only `state: 'verified'` is proof. Throws `KobeError`. */
export async function waitForReceipt(api: KobeApi, id: string, options: ReceiptOptions = {}): Promise<CleanupResult> {
  const { signal, timeoutMs = Number.POSITIVE_INFINITY } = options
  const deadline = performance.now() + timeoutMs
  let respondedAt = performance.now()
  for (;;) {
    const result = await api
      .call('getReceipt', { params: { id }, query: { wait: '2s' } }, { signal, timeoutMs: 2_000 + ATTEMPT_TIMEOUT_MS })
      .catch((error: unknown) => {
        if (!isRetryable(error) || performance.now() - respondedAt > MAX_OUTAGE_MS) throw error
        return undefined
      })
    if (result?.receipt !== undefined) return result
    if (result !== undefined) {
      respondedAt = performance.now()
      options.onWaiting?.(result)
    }
    if (performance.now() >= deadline) {
      const fix = `\`kobe receipt ${id} --wait\` resumes waiting`
      throw new KobeError('timeout', `${id} has no receipt yet`, { why: result?.message, fix })
    }
    await pause(RETRY_PAUSE_MS, undefined, { signal })
  }
}
