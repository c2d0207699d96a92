/** Sends the request for a lease, and leaves no lease behind if the request fails. */

import { randomUUID } from 'node:crypto'
import { omitUndefined } from '../base/omit-undefined.ts'
import { plural } from '../base/plural.ts'
import { shortDuration } from '../base/short-duration.ts'
import { type Answer, CREATE_OPTIONS, type Input, type KobeApi, type LeaseDetail } from './api.ts'
import { LATE_RELEASE_OPTIONS, releaseQuietly } from './end-lease.ts'
import { ignoreError, KobeError } from './errors.ts'
import { ATTEMPT_TIMEOUT_MS, countDown, isTransient, retryPauseMs, systemClock } from './retry.ts'
import { adviceForStall } from './wait-for-lease.ts'

export interface LeaseClusterOptions {
  /** The pool to lease from. Required unless `from` is given. */
  readonly pool?: string | undefined
  /**
   * The ID of one of your bound leases. The new cluster starts as a copy of that lease's cluster. Only the backend
   * `embedded` supports this.
   */
  readonly from?: string | undefined
  /** How long the lease lasts once it is bound, such as `30m`. Defaults to the pool's TTL, and is capped by your policy's `maxTtl`. */
  readonly ttl?: string | undefined
  /** An alias for the lease. It must be a DNS label, and unique among your active leases. */
  readonly name?: string | undefined
  /** Arbitrary data to attach to the lease, such as repository, commit and job. */
  readonly metadata?: Readonly<Record<string, unknown>> | undefined
  /** Accept only clusters built from the pool's current template. Default false. */
  readonly fresh?: boolean | undefined
  /** Require proof that the cluster is destroyed afterwards. Default false. */
  readonly verified?: boolean | undefined
  /** Capture the cluster's events, resources and logs when the lease ends. Defaults to the pool's setting. */
  readonly diagnostics?: boolean | undefined
  /** The server ends the lease after this long without heartbeats or use. Default `2m`. */
  readonly idleTimeout?: string | undefined
  /** Extend the lease before it expires, as far as your policy allows. Default true. */
  readonly extend?: boolean | undefined
  /**
   * How long to wait for a cluster before the request is cancelled. Defaults to the pool's queue timeout. If the pool's
   * members keep failing, the request waits for one more attempt within this time, and otherwise fails at once.
   */
  readonly waitTimeoutMs?: number | undefined
  /**
   * If you already have as many leases as your policy allows, wait up to `waitTimeoutMs` for one of them to end. By
   * default, the request is refused.
   */
  readonly waitForQuota?: boolean | undefined
  /** Cancels the request when it aborts. It has no effect once `leaseCluster` has resolved. */
  readonly signal?: AbortSignal | undefined
  /** The base URL of the Kobe server. By default, it is found in the same way as by the `kobe` command. */
  readonly endpoint?: string | undefined
  /** The bearer token. Defaults to `KOBE_TOKEN`, or else the login or token that is saved for the endpoint. */
  readonly token?: string | undefined
  /** The CA certificate of an https endpoint, as PEM text. By default, the endpoint's saved CA, `KOBE_CA` or the system's CAs are used. */
  readonly ca?: string | undefined
  /** Called when the request for the lease has failed and will be repeated after `pauseMs`. */
  readonly onRetry?: ((error: KobeError, pauseMs: number) => void) | undefined
  /** Called on each poll while the lease waits for a cluster. The lease may give its queue position, a reason and an estimated wait. */
  readonly onWaiting?: ((lease: LeaseDetail) => void) | undefined
  /**
   * Called for problems that do not end the lease. For example, a heartbeat failed and will be retried, an extension
   * was rejected, the cluster is not ready, your token will expire, or an aborted request may have left a lease behind.
   */
  readonly onTrouble?: ((error: KobeError) => void) | undefined
  /** Called if the lease ends before `release`, so that the cluster can no longer be used. The error's `why` has the cause. */
  readonly onEnded?: ((error: KobeError) => void) | undefined
}

export interface RequestOptions extends LeaseClusterOptions {
  /** Promises the server that this client waits for the lease, which it must then do with `awaitRequest`. */
  readonly awaited?: boolean | undefined
}

export async function requestLease(api: KobeApi, options: RequestOptions): Promise<Answer<'createLease'>> {
  const lease = await createWithinQuota(api, options)
  if (options.from === undefined || lease.from !== undefined) return lease
  // The published Kobe ignores the `from` field, and would hand out an empty cluster instead of a copy.
  await releaseQuietly(api, lease.id)
  throw new KobeError('config', 'this server cannot fork a lease', { fix: 'upgrade the server' })
}

const QUOTA_POLL_MS = 2_000

/**
 * Creates the lease, and with `waitForQuota` retries while the caller is at its quota. The client has to poll, because
 * the server refuses such a request instead of queueing it, so that one caller cannot fill the queue.
 */
async function createWithinQuota(api: KobeApi, options: RequestOptions): Promise<Answer<'createLease'>> {
  const { clock = systemClock } = api
  const leftMs = countDown(options.waitTimeoutMs, clock)
  for (let { waitTimeoutMs } = options; ; waitTimeoutMs = leftMs()) {
    try {
      return await createLease(api, { ...options, waitTimeoutMs })
    } catch (error) {
      const isAtQuota = error instanceof KobeError && error.reason === 'quota_exhausted'
      if (!isAtQuota || !options.waitForQuota || leftMs() === 0) throw await explained(api, error, options)
      const pauseMs = Math.min(retryPauseMs(1, QUOTA_POLL_MS), leftMs() ?? Number.POSITIVE_INFINITY)
      options.onRetry?.(error, pauseMs)
      await clock.pause(pauseMs, { signal: options.signal })
    }
  }
}

/**
 * Puts the refusal of a pool in back-off into words. The server's own text is a list of `key=value`, which it keeps for
 * the clients that parse it. Any other error is returned as it is.
 */
async function explained(api: KobeApi, error: unknown, { pool: name, signal }: LeaseClusterOptions): Promise<unknown> {
  if (!(error instanceof KobeError) || name === undefined) return error
  if (error.reason !== 'pool_exhausted' && error.reason !== 'capacity_blocked') return error
  const limits = { signal, leftMs: 0, maxRetries: 0 }
  const pool = await api.call('getPool', { params: { name } }, limits).catch(ignoreError())
  if (pool?.backoff === undefined) return error
  const { failures, lastFailure = 'no details', nextAttemptAt = '' } = pool.backoff
  const pauseMs = Date.parse(nextAttemptAt) - Date.now()
  const next = pauseMs >= 1_000 ? `; the next attempt is in ${shortDuration(pauseMs)}` : ''
  return new KobeError(error.code, `pool ${name} has no cluster, because its members fail to start`, {
    ...error,
    why: `${plural(failures, 'member has', 'members in a row have')} failed, the last one ${lastFailure}${next}`,
    fix: `${adviceForStall(pool)}; with a wait timeout that reaches past the next attempt, a job waits for it`,
    cause: error,
  })
}

/** Sends the request for a lease with an idempotency key, which keeps a retry from creating a second lease. */
async function createLease(api: KobeApi, options: RequestOptions): Promise<Answer<'createLease'>> {
  const { pool, ttl, name, metadata, fresh, verified, diagnostics, signal, onRetry, waitTimeoutMs } = options
  const key = `kobe-${randomUUID().replaceAll('-', '')}`
  const body = omitUndefined<Input<'createLease'>['body']>({
    profile: pool,
    from: options.from,
    ttl,
    alias: name,
    metadata,
    allow_stale: fresh === true ? false : undefined,
    cleanup_mode: verified === true ? 'VerifiedDestroy' : undefined,
    diagnostics,
    idle_timeout: options.idleTimeout,
    awaited: options.awaited || undefined,
    wait_seconds: waitTimeoutMs && Math.min(Math.floor(waitTimeoutMs / 1000), Number.MAX_SAFE_INTEGER),
    idempotencyKey: key,
  })
  const patienceMs = waitTimeoutMs ?? CREATE_OPTIONS.patienceMs
  const limits = { ...CREATE_OPTIONS, patienceMs, leftMs: waitTimeoutMs, timeoutMs: ATTEMPT_TIMEOUT_MS }
  let mayExist = false
  const onUnknownOutcome = () => {
    mayExist = true
  }
  try {
    return await api.call('createLease', { body }, { ...limits, signal, onRetry, onUnknownOutcome })
  } catch (error) {
    throw mayExist ? await cancelRequest(api, key, error, options) : error
  }
}

/**
 * Releases the lease that a request without an answer may have created, and returns the request's error with the
 * result added. The lease is found by its idempotency key, because one with the same pool or alias may be another job's.
 */
async function cancelRequest(
  api: KobeApi,
  key: string,
  error: unknown,
  options: LeaseClusterOptions,
): Promise<unknown> {
  const limits = { ...LATE_RELEASE_OPTIONS, maxRetries: 1 }
  const released = api.call('releaseLeaseByKey', { params: { key } }, limits).then(() => true)
  // A lease that is not found may still be created, because the request can be delayed on its way.
  const advice = (await released.catch(ignoreError()))
    ? 'the request had created a lease, which was released again'
    : adviceOnUnknownLease(options)
  if (isTransient(error)) {
    const fix = [advice, error.fix].filter(Boolean).join('; ')
    return new KobeError(error.code, error.message, { ...error, fix, cause: error.cause })
  }
  if (options.signal?.aborted) options.onTrouble?.(new KobeError('unreachable', advice))
  return error
}

function adviceOnUnknownLease({ name, idleTimeout }: LeaseClusterOptions): string {
  const lease = name === undefined ? 'a lease' : `a lease named ${name}`
  const end = idleTimeout === undefined ? '' : ` (otherwise it ends after ${idleTimeout} without use)`
  return `${lease} may have been created: look for it with \`kobe list\` and end it with \`kobe release <id>\`${end}`
}
