/** Waits until a lease is usable. It long-polls, so it returns as soon as the lease is bound. */

import { shortDuration } from '../base/short-duration.ts'
import type { KobeApi, LeaseDetail, PoolView } from './api.ts'
import { ignoreError, KobeError } from './errors.ts'
import { poll } from './poll.ts'
import { ATTEMPT_TIMEOUT_MS } from './retry.ts'

const ISOLATION_ADVICE = "ask the pool's owner to make the host enforce NetworkPolicies, or to set allowUnisolated"

/** A bound lease with its kubeconfig. */
export type UsableLease = LeaseDetail & { readonly kubeconfig: string }

export interface WaitOptions {
  /** How long to wait, in milliseconds. By default, the wait lasts as long as the server keeps the lease queued. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /** Called on each poll that finds the lease still waiting. It may throw to end the polling. */
  readonly onWaiting?: ((lease: LeaseDetail) => void | Promise<void>) | undefined
}

export const ENDED_PHASES: ReadonlySet<string> = new Set(['Released', 'Expired', 'Recycling', 'Quarantined'])
/** How long a queued job waits for a Kobe that does not answer. Giving up would cost the job its place in the queue. */
const QUEUE_OUTAGE_MS = 180_000
const STALL_CHECK_INTERVAL_MS = 10_000

/**
 * Waits until the lease is bound, and returns it with its kubeconfig.
 * @throws KobeError with the code `timeout`, `ended`, `stalled` or `refused` (status 404 if the lease does not exist,
 * and 403 if the caller may not have its kubeconfig), or the last error of a long outage.
 */
export async function waitForLease(api: KobeApi, id: string, options: WaitOptions = {}): Promise<UsableLease> {
  const isUsable = (lease: LeaseDetail): boolean => {
    requireKubeconfigRight(lease)
    return lease.kubeconfig !== undefined
  }
  return (await waitUntil(api, id, options, isUsable)) as UsableLease
}

/** Waits like `waitForLease`, but also accepts somebody else's lease, whose kubeconfig the caller does not get. */
export const waitUntilBound = (api: KobeApi, id: string, options: WaitOptions): Promise<LeaseDetail> =>
  waitUntil(api, id, options, (lease) => (lease.kubeconfig ?? lease.kubeconfig_withheld) !== undefined)

/** Throws if the server shows the caller the state of a lease, but will never give it the kubeconfig. */
export function requireKubeconfigRight({ id, kubeconfig_withheld: why }: LeaseDetail): void {
  if (why === undefined) return
  throw new KobeError('refused', `you may not use the cluster of ${id}`, {
    why,
    status: 403,
    reason: 'leases_forbidden',
  })
}

function waitUntil(
  api: KobeApi,
  id: string,
  options: WaitOptions,
  isEnough: (lease: LeaseDetail) => boolean,
): Promise<LeaseDetail> {
  const { signal, timeoutMs, onWaiting } = options
  const failIfStalled = createStallCheck(api, options)
  let hasSeenFailure = false
  let pool: PoolView | undefined
  return poll<LeaseDetail>(api, {
    signal,
    timeoutMs,
    intervalMs: 1_000,
    expectServer: true,
    outageMs: QUEUE_OUTAGE_MS,
    isLongPoll: true,
    read(retries, leftMs) {
      // The length of the long poll sets how often the queue position is refreshed.
      const seconds = leftMs > 1_000 ? 2 : 1
      const limits = { ...retries, timeoutMs: seconds * 1000 + ATTEMPT_TIMEOUT_MS }
      return api.call('getLease', { params: { id }, query: { wait: `${seconds}s` } }, limits)
    },
    async isDone(lease, leftMs) {
      if (isEnough(lease) && lease.phase === 'Bound') return true
      if (ENDED_PHASES.has(lease.phase)) throw ended(lease)
      hasSeenFailure ||= lease.reason === 'Backoff'
      await onWaiting?.(lease)
      pool = (await failIfStalled(lease, leftMs)) ?? pool
      return false
    },
    timedOut: (last) => ({
      message: `${id} was not ready in time`,
      why: last && describeWait(last),
      reason: last?.reason === 'Warming' ? whyWarming(pool, hasSeenFailure) : last?.reason,
      fix: `it is still queued: \`kobe wait lease ${id}\` resumes waiting, \`kobe release ${id}\` cancels it`,
    }),
  })
}

/**
 * Returns the known cause of a wait for new members, so that the user is not advised to wait longer for a pool that
 * fails. While such a pool tries another member, the lease's reason is `Warming`.
 */
function whyWarming(pool: PoolView | undefined, hasSeenFailure: boolean): string {
  if (pool?.notice?.reason === 'AddonNotStarted') return 'AddonNotStarted'
  return hasSeenFailure ? 'Backoff' : 'Warming'
}

const FIX_THE_POOL = 'fix the pool, since waiting longer will not help; `kobe explain pool` shows the details'
const ADVICE_BY_REASON: Readonly<Record<string, string>> = {
  Backoff: FIX_THE_POOL,
  Paused: FIX_THE_POOL,
  AddonNotStarted:
    'fix the addon that does not start, since waiting longer will not help; `kobe explain pool` shows the details',
  UpgradeFloor: "raise the pool's maxClusters, lower its upgradePolicy.minReadyDuringUpgrade, or leave out --fresh",
  NotIsolated: ISOLATION_ADVICE,
  HostFull: 'make room on the host, or allow a longer wait',
  Quarantined: 'release the quarantined members, which `kobe quarantine list` shows',
  QuotaReached: 'release one of your leases, or allow a longer wait',
  TeamLimit: "wait for your team's other leases, or have the pool's maxLeasedPerTeam raised",
  NotAllowed: 'ask an administrator to check your AccessPolicy',
}

/** Returns the advice after `waitForLease` has timed out, for a caller that then cancels the lease. */
export const adviceAfterTimeout = ({ reason = '' }: KobeError): string =>
  ADVICE_BY_REASON[reason] ?? 'allow a longer wait, or enlarge the pool'

export interface TemplateState {
  readonly id: string
  readonly outdated?: string | undefined
  readonly warning?: string | undefined
}

/** Returns a warning for the job's log if the cluster's template is outdated or has a known problem, and otherwise undefined. */
export const templateWarning = ({ id, outdated, warning }: TemplateState): string | undefined =>
  warning ?? (outdated && `the cluster of ${id} is outdated: ${outdated}`)

/**
 * Returns a function that throws if the lease's pool is stalled or failing and so cannot serve the lease. It reads and
 * returns the pool only when the lease's reason or message changes or every 10 s, so that a long queue does not double the
 * request rate.
 */
function createStallCheck(api: KobeApi, { signal, timeoutMs }: WaitOptions) {
  let lastCause: string | undefined
  let dueAt = 0
  let first: PoolView | undefined
  return async (lease: LeaseDetail, leftMs: number): Promise<PoolView | undefined> => {
    const cause = `${lease.reason} ${lease.message}`
    if (lease.phase !== 'Pending' || (cause === lastCause && performance.now() < dueAt)) return undefined
    lastCause = cause
    dueAt = performance.now() + STALL_CHECK_INTERVAL_MS
    const limits = { signal, leftMs, timeoutMs: ATTEMPT_TIMEOUT_MS, maxRetries: 0 }
    // Errors are ignored, because the next poll of the lease reports a missing pool, revoked access or an unreachable server.
    const pool = await api.call('getPool', { params: { name: lease.profile } }, limits).catch(ignoreError())
    if (pool === undefined) return undefined
    first ??= pool
    const stall = stallOf(lease, first, pool, Math.min(leftMs, timeoutMs ?? 0))
    if (stall !== undefined) throw stalledPoolError(pool, stall)
    return pool
  }
}

/** Returns why the lease should wait no longer. `first` is the pool as it was when the wait began. */
function stallOf(lease: LeaseDetail, first: PoolView, pool: PoolView, patienceMs: number): PoolView['stalled'] {
  if (stallBlocksLease(pool, lease)) return pool.stalled
  const message = lease.reason === 'Backoff' ? lastingFailure(first, pool) : undefined
  return message === undefined || mayAwaitAttempt(first, pool, patienceMs)
    ? undefined
    : { reason: 'CreateFailed', message }
}

/**
 * Returns why the pool keeps failing. Members that only time out count if the pool was already Failing when the wait
 * began, because the server would have refused a caller that does not wait.
 */
const lastingFailure = (first: PoolView, pool: PoolView): string | undefined =>
  pool.failing ?? (first.phase === 'Failing' && pool.phase === 'Failing' ? pool.backoff?.lastFailure : undefined)

/** Reports whether no attempt of the pool has failed since the wait began, and the next one starts within `leftMs`. */
function mayAwaitAttempt(first: PoolView, { backoff }: PoolView, leftMs: number): boolean {
  if (leftMs === 0 || backoff === undefined || backoff.failures > (first.backoff?.failures ?? 0)) return false
  return Date.parse(backoff.nextAttemptAt ?? '') < Date.now() + leftMs
}

export function stalledPoolError(
  pool: Pick<PoolView, 'name' | 'undoTo' | 'pinned'>,
  { reason, message }: NonNullable<PoolView['stalled']>,
): KobeError {
  const state = reason === 'TemplateFailed' ? 'has a template that does not work' : `is stalled: ${reason}`
  return new KobeError('stalled', `pool ${pool.name} ${state}`, {
    why: message,
    fix: adviceForStall({ ...pool, reason }),
  })
}

/** The advice for the stalls that are not the fault of the pool's template, and that an undo therefore does not end. */
const ADVICE_BY_STALL: Readonly<Record<string, string>> = {
  FloorNeverSatisfied: "change the pool's upgradePolicy or maxClusters as described; the upgrade then goes on",
  CrdOutdated: "apply deploy/crds of the operator's release",
  NotIsolated: ISOLATION_ADVICE,
  RecyclingStuck: 'fix what keeps those members from being removed, or raise maxClusters',
}

export function adviceForStall({
  name,
  undoTo,
  pinned,
  reason = '',
}: Pick<PoolView, 'name' | 'undoTo' | 'pinned'> & { readonly reason?: string }): string {
  const advice = ADVICE_BY_STALL[reason]
  if (advice !== undefined) return advice
  return undoTo === undefined
    ? `fix the pool and try again; \`kobe explain pool ${name}\` shows the details`
    : `run \`kobe pool undo ${name}${pinned ? ` --to ${undoTo}` : ''}\` to return to revision ${undoTo}, or correct the template`
}

/**
 * Reports whether the pool's stall keeps this lease from being bound. A stalled pool still hands out the Ready members
 * it has. If only its upgrade is stalled, it also creates new members in their place.
 */
function stallBlocksLease({ stalled, ready }: PoolView, { reason }: LeaseDetail): boolean {
  if (stalled === undefined) return false
  const rejectsFreeMembers = reason === 'UpgradeFloor' || reason === 'Paused' || reason === stalled.reason
  return rejectsFreeMembers || (ready === 0 && stalled.reason !== 'FloorNeverSatisfied')
}

/** Describes a waiting lease in one line: its queue position, the reason, the estimated wait and the queue's deadline. */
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

function ended(lease: LeaseDetail): KobeError {
  return new KobeError('ended', `${lease.id} ended before it was ready: ${lease.phase}`, {
    why: lease.message,
    reason: lease.reason,
    fix: 'check the pool with `kobe pools`, then try again',
  })
}
