/** Waits until a lease is usable. It long-polls, so it returns as soon as the lease is bound. */

import { setTimeout as pause } from 'node:timers/promises'
import { shortDuration } from '../base/short-duration.ts'
import type { KobeApi, LeaseDetail } from './api.ts'
import { KobeError } from './errors.ts'
import { ATTEMPT_TIMEOUT_MS, MAX_OUTAGE_MS } from './outage.ts'
import { stallBlocksLease, stalledPoolError } from './stalled-pool.ts'

/** A bound lease with its kubeconfig. */
export type UsableLease = LeaseDetail & { readonly kubeconfig: string }

export interface WaitOptions {
  /** Milliseconds; absent: as long as the server keeps the lease. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /** Called on each poll while waiting. May throw to end the wait. */
  readonly onWaiting?: ((lease: LeaseDetail) => void | Promise<void>) | undefined
  /** Long-poll duration, which sets how often the queue position is refreshed. Default 2. */
  readonly longPollSeconds?: number
}

export const ENDED_PHASES: ReadonlySet<string> = new Set(['Released', 'Expired', 'Recycling', 'Quarantined'])
const MIN_POLL_INTERVAL_MS = 1_000
const STALL_CHECK_INTERVAL_MS = 10_000

/** Throws `KobeError`: `timeout`, `ended`, `stalled`, `refused` (404: no such lease) or `unreachable` for longer than `MAX_OUTAGE_MS`. */
export async function waitForLease(api: KobeApi, id: string, options: WaitOptions = {}): Promise<UsableLease> {
  const deadline = performance.now() + (options.timeoutMs ?? Number.POSITIVE_INFINITY)
  const poll = createPoll(api, id, options)
  const failIfStalled = createStallCheck(api, options.signal)
  let last: LeaseDetail | undefined
  for (;;) {
    const remainingMs = deadline - performance.now()
    if (remainingMs <= 0) throw timedOut(id, last)
    const polledAt = performance.now()
    const lease = await poll(remainingMs)
    const usable = await checkLease(lease, options)
    if (usable !== undefined) return usable
    await failIfStalled(lease)
    last = lease ?? last
    // Poll at most once a second, even if the server responds immediately.
    const restMs = Math.min(MIN_POLL_INTERVAL_MS - (performance.now() - polledAt), remainingMs)
    if (restMs > 0) await pause(restMs, undefined, { signal: options.signal })
  }
}

/** Returns the lease if it is usable, or undefined to keep waiting. */
async function checkLease(lease: LeaseDetail | undefined, options: WaitOptions): Promise<UsableLease | undefined> {
  if (lease === undefined) return undefined
  if (isUsable(lease)) return lease
  if (ENDED_PHASES.has(lease.phase)) throw ended(lease)
  await options.onWaiting?.(lease)
  return undefined
}

/** One poll; undefined if the server is temporarily unavailable. */
function createPoll(api: KobeApi, id: string, { signal, longPollSeconds = 2 }: WaitOptions) {
  let respondedAt = performance.now()
  return async (remainingMs: number): Promise<LeaseDetail | undefined> => {
    const seconds = Math.max(1, Math.min(longPollSeconds, Math.ceil(remainingMs / 1000)))
    const limits = { signal, timeoutMs: seconds * 1000 + ATTEMPT_TIMEOUT_MS }
    try {
      const lease = await api.call('getLease', { params: { id }, query: { wait: `${seconds}s` } }, limits)
      respondedAt = performance.now()
      return lease
    } catch (error) {
      if (!isRetryable(error) || performance.now() - respondedAt > MAX_OUTAGE_MS) throw error
      return undefined
    }
  }
}

/** Reads the pool when the wait reason changes, and otherwise rarely, so that a long queue does not double the request rate. */
function createStallCheck(api: KobeApi, signal: AbortSignal | undefined) {
  let lastReason: string | undefined
  let dueAt = 0
  return async (lease: LeaseDetail | undefined): Promise<void> => {
    if (lease?.phase !== 'Pending' || (lease.reason === lastReason && performance.now() < dueAt)) return
    lastReason = lease.reason
    dueAt = performance.now() + STALL_CHECK_INTERVAL_MS
    const limits = { signal, timeoutMs: ATTEMPT_TIMEOUT_MS }
    const pool = await api.call('getPool', { params: { name: lease.profile } }, limits).catch((error: unknown) => {
      // The next poll of the lease reports a missing pool, revoked access or an unreachable server.
      if (error instanceof KobeError) return undefined
      throw error
    })
    if (pool?.stalled !== undefined && stallBlocksLease(pool, lease)) throw stalledPoolError(pool.name, pool.stalled)
  }
}

function isUsable(lease: LeaseDetail): lease is UsableLease {
  return lease.phase === 'Bound' && lease.kubeconfig !== undefined
}

/** Errors that say nothing about the lease itself. */
export function isRetryable(error: unknown): boolean {
  if (!(error instanceof KobeError)) return false
  return error.code === 'unreachable' || error.fromGateway || error.status === 503 || error.status === 429
}

/** One line: queue position, reason, estimate and deadline. */
export function describeWait(lease: LeaseDetail): string {
  const place = lease.queue_position ? `place ${lease.queue_position} in the queue` : 'waiting'
  const because = [lease.reason, lease.message].filter(Boolean).join(': ')
  const estimate = lease.estimate_seconds === undefined ? '' : `about ${shortDuration(lease.estimate_seconds * 1000)}`
  return [`${lease.id}: ${place}`, because, estimate, describeDeadline(lease)].filter(Boolean).join(' - ')
}

function describeDeadline({ queue_timeout_seconds: left, estimate_seconds: estimate = 0 }: LeaseDetail): string {
  if (left === undefined) return ''
  const warning = estimate > left ? ', probably before a cluster is free' : ''
  return `the queue times out in ${shortDuration(left * 1000)}${warning}`
}

function timedOut(id: string, last: LeaseDetail | undefined): KobeError {
  return new KobeError('timeout', `${id} was not ready in time`, {
    why: last === undefined ? undefined : describeWait(last),
    fix: `it is still queued: \`kobe wait lease ${id}\` resumes waiting, \`kobe release ${id}\` cancels it`,
  })
}

function ended(lease: LeaseDetail): KobeError {
  return new KobeError('ended', `${lease.id} ended before it was ready: ${lease.phase}`, {
    why: lease.message,
    fix: 'check the pool with `kobe pools`, then try again',
  })
}
