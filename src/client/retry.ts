/**
 * The client's one retry rule.
 * - A failure that is known to pass is retried until the caller's patience runs out: a busy server, an ingress that
 *   answers in its place, or a lost replica, which gets requests until Kubernetes has noticed.
 * - A failure that may be a wrong port or a bug is retried briefly, which outlasts a killed replica.
 * - A request that is not idempotent is repeated only if the server has certainly not acted on it.
 */

import { setTimeout } from 'node:timers/promises'
import { backoffMs } from '../base/backoff.ts'
import { codeOf } from '../base/error-code.ts'
import { KobeError } from './errors.ts'
import { isMisconfigured, wasSent } from './transport.ts'

export interface Clock {
  /** Monotonic milliseconds. */
  now(): number
  /** Rejects on abort. With `ref: false` it does not keep the process alive. */
  pause(ms: number, options: { readonly signal?: AbortSignal | undefined; readonly ref?: boolean }): Promise<void>
}

export const systemClock: Clock = {
  now: () => performance.now(),
  pause: (ms, options) => setTimeout(ms, undefined, options),
}

export interface RetryOptions {
  readonly signal?: AbortSignal | undefined
  /** No retry starts later than this after the first attempt. Default 30 s; 0 turns retries off. */
  readonly patienceMs?: number | undefined
  /** Default: as many as `patienceMs` allows. */
  readonly maxRetries?: number | undefined
  /** The server is known to exist, so a refused connection or a 500 is an outage and gets the full patience. */
  readonly expectServer?: boolean | undefined
  /** Called before each pause. `isBrief`: the retries of this error end within three seconds. */
  readonly onRetry?: ((error: KobeError, pauseMs: number, isBrief: boolean) => void) | undefined
}

const DEFAULT_PATIENCE_MS = 30_000
/** Long enough for a server restart, or for Kubernetes to notice a lost node. */
export const OUTAGE_PATIENCE_MS = 75_000
/** For a request that is repeated if it fails, on top of its long poll. */
export const ATTEMPT_TIMEOUT_MS = 15_000
const BRIEF_RETRIES = 4
const BACKOFF = { baseMs: 125, maxMs: 2_000 }

/** Kobe gives these reasons before it has changed anything. */
const BUSY_REASONS = ['admission_busy', 'conflict_retryable', 'rate_limited', 'server_busy', 'starting']
/** These come with 429 or 503, but describe a quota, a pool or a cluster and not the server. The caller must hear of them. */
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

/** Whether the same request may succeed later. */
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

/** Adds jitter, because many clients lose their server at once. */
export const retryPauseMs = (failures: number, shortestMs = 0): number =>
  Math.max(backoffMs(failures, BACKOFF), shortestMs) * (1 + Math.random() / 2)

/** Whether a write that failed this way is certain to have had no effect. */
export const hadNoEffect = (error: KobeError): boolean => isBusy(error) || !wasSent(error)

/** Throws the last error if it is not transient, if `mayRepeat` forbids a retry, or when the patience runs out. */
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

/** The returned function counts a failure, and reports and returns the pause before the next attempt, if there is one. */
function createSchedule(clock: Clock, options: RetryOptions): (error: KobeError) => number | undefined {
  const { patienceMs = DEFAULT_PATIENCE_MS, maxRetries = Number.POSITIVE_INFINITY } = options
  const deadline = clock.now() + patienceMs
  let failures = 0
  let isPatient = options.expectServer === true
  return (error) => {
    failures += 1
    // A server that was busy may refuse connections next, while it restarts.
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

/** Returns a function that tells what is left of a timeout that several steps share. No timeout stays undefined. */
export function countDown(timeoutMs: number | undefined, clock = systemClock): () => number | undefined {
  const startedAt = clock.now()
  return () => (timeoutMs === undefined ? undefined : Math.max(0, startedAt + timeoutMs - clock.now()))
}
