/**
 * Decides whether and when a failed request to Kobe's API is retried.
 * - A failure that is known to be temporary is retried for the whole of `patienceMs`. Examples are a busy server, an
 *   ingress that answers in its place, and a lost replica, which receives requests until Kubernetes notices the loss.
 * - A failure that may be a wrong port or a bug is retried only briefly, which is enough to get past a killed replica.
 * - A request that is not idempotent is repeated only if the server has certainly not acted on it.
 */

import { setTimeout } from 'node:timers/promises'
import { backoffMs } from '../base/backoff.ts'
import { codeOf } from '../base/error-code.ts'
import { KobeError } from './errors.ts'
import { isMisconfigured, wasSent } from './transport.ts'

export interface Clock {
  /** Returns a monotonic time in milliseconds. */
  now(): number
  /** Waits for `ms`, and rejects if `signal` aborts. With `ref: false`, the timer does not keep the process alive. */
  pause(ms: number, options: { readonly signal?: AbortSignal | undefined; readonly ref?: boolean }): Promise<void>
}

export const systemClock: Clock = {
  now: () => performance.now(),
  pause: (ms, options) => setTimeout(ms, undefined, options),
}

export interface RetryOptions {
  readonly signal?: AbortSignal | undefined
  /** How long after the start of the first attempt a retry may still start. Default 30 s; 0 turns retries off. */
  readonly patienceMs?: number | undefined
  /** The maximum number of retries. By default, this option sets no limit. */
  readonly maxRetries?: number | undefined
  /**
   * Whether the server is known to exist. If so, a refused connection or a 500 counts as an outage and is retried for
   * the whole of `patienceMs`.
   */
  readonly expectServer?: boolean | undefined
  /** Called before the pause that precedes each retry. `isBrief` is true if the failure gets only a few quick retries. */
  readonly onRetry?: ((error: KobeError, pauseMs: number, isBrief: boolean) => void) | undefined
}

const DEFAULT_PATIENCE_MS = 30_000
/** How long to retry during an outage. It is enough for a server to restart, or for Kubernetes to notice a lost node. */
export const OUTAGE_PATIENCE_MS = 75_000
/** A timeout for one attempt that is shorter than the default, for callers that can try again. A long poll adds its waiting time. */
export const ATTEMPT_TIMEOUT_MS = 15_000
const BRIEF_RETRIES = 4
const BACKOFF = { baseMs: 125, maxMs: 2_000 }

/** The API's reasons for a server that is busy. The server has not acted on such a request, so it is safe to repeat. */
const BUSY_REASONS = ['admission_busy', 'conflict_retryable', 'rate_limited', 'server_busy', 'starting']
/**
 * The API's reasons that are reported to the caller at once. They come with status 429 or 503, but describe a quota, a
 * pool or a cluster instead of an overloaded server.
 */
const FINAL_REASONS = [
  'capacity_blocked',
  'cluster_unreachable',
  'operation_not_started',
  'pool_deleting',
  'pool_exhausted',
  'quota_exhausted',
  'receipts_unacknowledged',
  'too_many_clusters',
]

const isBusy = ({ reason = '' }: KobeError): boolean => BUSY_REASONS.includes(reason)

/** Reports whether the same request may succeed later. */
export function isTransient(error: unknown): error is KobeError {
  if (!(error instanceof KobeError)) return false
  const { code, status = 0, reason = '' } = error
  return (
    code === 'unreachable' || isBusy(error) || ((status === 429 || status >= 500) && !FINAL_REASONS.includes(reason))
  )
}

function isKnownToPass(error: KobeError): boolean {
  const isReplicaLost = ['ETIMEDOUT', 'EHOSTUNREACH'].includes(codeOf(error.cause))
  return isReplicaLost || error.fromGateway || isBusy(error) || error.retryAfterSeconds !== undefined
}

/** Returns the pause before the next retry: exponential backoff with jitter, because many clients lose their server at once. */
export const retryPauseMs = (failures: number, shortestMs = 0): number =>
  Math.max(backoffMs(failures, BACKOFF), shortestMs) * (1 + Math.random() / 2)

/** Reports whether a write that failed with this error is certain to have had no effect. */
export const hadNoEffect = (error: KobeError): boolean => isBusy(error) || !wasSent(error)

/**
 * Calls `send` until it succeeds. Throws the last error if it is not transient, if `mayRepeat` forbids a retry, or if
 * the retries are used up.
 */
export async function withRetry<T>(
  send: () => Promise<T>,
  options: RetryOptions & { readonly clock: Clock; mayRepeat(error: KobeError): boolean },
): Promise<T> {
  const nextPauseMs = createSchedule(options.clock, options)
  for (;;) {
    try {
      return await send()
    } catch (error) {
      const pauseMs = isTransient(error) && options.mayRepeat(error) ? nextPauseMs(error) : undefined
      if (pauseMs === undefined) throw error
      await options.clock.pause(pauseMs, { signal: options.signal })
    }
  }
}

/**
 * Returns a function to call after each failure. That function calls `onRetry` and returns the pause before the next
 * attempt, or returns undefined if there should be no further attempt.
 */
function createSchedule(clock: Clock, options: RetryOptions): (error: KobeError) => number | undefined {
  const { patienceMs = DEFAULT_PATIENCE_MS, maxRetries = Number.POSITIVE_INFINITY } = options
  const deadline = clock.now() + patienceMs
  let failures = 0
  let isPatient = options.expectServer === true
  return (error) => {
    failures += 1
    // After one failure that is known to be temporary, all later ones get the full retry time. A server that was busy
    // may refuse connections next, while it restarts.
    isPatient ||= isKnownToPass(error)
    const leftMs = deadline - clock.now()
    const advisedMs = (error.retryAfterSeconds ?? 0) * 1000
    if (failures > maxRetries || leftMs <= advisedMs) return undefined
    if (!isPatient && (failures > BRIEF_RETRIES || isMisconfigured(error))) return undefined
    const pauseMs = Math.min(retryPauseMs(failures, advisedMs), leftMs)
    options.onRetry?.(error, pauseMs, !isPatient)
    return pauseMs
  }
}

/** Returns a function that gives the remaining time of a timeout that several steps share, or undefined if there is no timeout. */
export function countDown(timeoutMs: number | undefined, clock = systemClock): () => number | undefined {
  const startedAt = clock.now()
  return () => (timeoutMs === undefined ? undefined : Math.max(0, startedAt + timeoutMs - clock.now()))
}
