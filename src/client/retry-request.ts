/** Retries an idempotent request when the server is busy or the connection breaks. */

import { setTimeout as pause } from 'node:timers/promises'
import { KobeError } from './errors.ts'
import { isReplicaLost } from './outage.ts'

export interface RetryOptions {
  readonly signal?: AbortSignal | undefined
  /** Milliseconds for all attempts together; default 120 s. */
  readonly budgetMs?: number | undefined
  /** Called before each retry delay. */
  readonly onRetry?: ((error: KobeError, pauseMs: number) => void) | undefined
}

const BUDGET_MS = 120_000
const LONGEST_PAUSE_MS = 10_000
/** Outlasts a killed replica, without hanging on a server that is not there. */
const QUICK_RETRIES = 4
const RETRYABLE_REASONS = new Set(['admission_busy', 'server_busy', 'starting', 'kubernetes_unavailable'])

/** The request must carry an idempotency key. Throws on a permanent error, or when the budget runs out. */
export async function retryRequest<T>(
  send: (signal: AbortSignal | undefined) => Promise<T>,
  options: RetryOptions = {},
): Promise<T> {
  const deadline = performance.now() + (options.budgetMs ?? BUDGET_MS)
  const signal = options.signal === undefined ? undefined : afterGrace(options.signal)
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await send(signal)
    } catch (error) {
      const pauseMs = retryDelayMs(error, attempt)
      if (pauseMs === undefined || performance.now() + pauseMs > deadline) throw error
      options.onRetry?.(error as KobeError, pauseMs)
      await pause(pauseMs, undefined, { signal: options.signal })
    }
  }
}

/** The retry delay in milliseconds, with jitter; undefined if the error is permanent. */
function retryDelayMs(error: unknown, attempt: number): number | undefined {
  if (!(error instanceof KobeError)) return undefined
  const retryable = error.code === 'unreachable' ? attempt < QUICK_RETRIES : RETRYABLE_REASONS.has(error.reason ?? '')
  if (!retryable && !isReplicaLost(error)) return undefined
  const advised = Math.min((error.retryAfterSeconds ?? 0.5) * 1000, LONGEST_PAUSE_MS)
  return advised * (1 + Math.random() / 2)
}

const GRACE_MS = 3_000

/** Delays the abort: a request in flight may have created the lease, and only its response has the ID. */
function afterGrace(signal: AbortSignal): AbortSignal {
  const late = new AbortController()
  const abort = () => setTimeout(() => late.abort(signal.reason), GRACE_MS).unref()
  if (signal.aborted) late.abort(signal.reason)
  else signal.addEventListener('abort', abort, { once: true })
  return late.signal
}
