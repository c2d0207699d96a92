/** Requests a lease and waits for its cluster, for callers that keep the lease alive until they release it. */

import { randomUUID } from 'node:crypto'
import { parseDuration } from '../api/duration.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { type Environment, processEnv, readEnvironment } from '../config.ts'
import { type Answer, CREATE_OPTIONS, createApi, type Input, type KobeApi, type LeaseDetail } from './api.ts'
import { RELEASE_OPTIONS, releaseLease } from './end-lease.ts'
import { KobeError } from './errors.ts'
import { DEFAULT_IDLE_TIMEOUT } from './keep-alive.ts'
import type { LeasedCluster } from './leased-cluster.ts'
import { hold } from './leased-cluster.ts'
import { ATTEMPT_TIMEOUT_MS, countDown, isTransient, retryPauseMs, systemClock } from './retry.ts'
import { resolveTarget } from './target.ts'
import { warnOfUnknownOptions } from './unknown-options.ts'
import { adviceAfterTimeout, type UsableLease, waitForLease } from './wait-for-lease.ts'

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
  /** How long to wait for a cluster before the request is cancelled. Defaults to the pool's queue timeout. */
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
   * was rejected, the cluster is not ready, or an aborted request may have left a lease behind.
   */
  readonly onTrouble?: ((error: KobeError) => void) | undefined
  /** Called if the lease ends before `release`, so that the cluster can no longer be used. The error's `why` has the cause. */
  readonly onEnded?: ((error: KobeError) => void) | undefined
}

const OPTION_NAMES = Object.keys({
  pool: true,
  from: true,
  ttl: true,
  name: true,
  metadata: true,
  fresh: true,
  verified: true,
  diagnostics: true,
  idleTimeout: true,
  extend: true,
  waitTimeoutMs: true,
  waitForQuota: true,
  signal: true,
  endpoint: true,
  token: true,
  ca: true,
  onRetry: true,
  onWaiting: true,
  onTrouble: true,
  onEnded: true,
} satisfies Record<keyof LeaseClusterOptions, true>)

/**
 * Leases a cluster and resolves once it is usable. A failure never leaks a lease: the lease is released, or ends at its
 * idle timeout.
 * @throws KobeError if no cluster could be leased.
 */
export async function leaseCluster(options: LeaseClusterOptions): Promise<LeasedCluster> {
  warnOfUnknownOptions(options, OPTION_NAMES)
  const api = await apiOf(options, readEnvironment(processEnv()))
  return await leaseWith(api, options)
}

async function apiOf({ endpoint, token, ca }: LeaseClusterOptions, env: Environment): Promise<KobeApi> {
  const target = await resolveTarget(endpoint === undefined ? {} : { endpoint }, env, process.cwd())
  return createApi({ ...target, ...(token === undefined ? {} : { token }), ...(ca === undefined ? {} : { ca }) })
}

/** Does the same as `leaseCluster`, with an existing API client. */
export async function leaseWith(api: KobeApi, options: LeaseClusterOptions): Promise<LeasedCluster> {
  const idleTimeout = options.idleTimeout ?? DEFAULT_IDLE_TIMEOUT
  const idleTimeoutMs = parseDuration(idleTimeout)
  if (idleTimeoutMs === undefined) {
    throw new KobeError('config', `idle timeout ${idleTimeout} is not a duration`, {
      fix: 'use a value such as 90s or 2m',
    })
  }
  const lease = await acquire(api, options, idleTimeout)
  try {
    return hold(api, lease, { ...options, idleTimeoutMs })
  } catch (error) {
    await releaseQuietly(api, lease.id)
    throw error
  }
}

export async function requestLease(api: KobeApi, options: LeaseClusterOptions): Promise<Answer<'createLease'>> {
  const lease = await createWithinQuota(api, options)
  if (options.from === undefined || lease.from !== undefined) return lease
  // An older server ignores the `from` field, and would hand out an empty cluster instead of a copy.
  await releaseQuietly(api, lease.id)
  throw new KobeError('config', 'this server cannot fork a lease', { fix: 'upgrade the server' })
}

const QUOTA_POLL_MS = 2_000

/**
 * Creates the lease, and with `waitForQuota` retries while the caller is at its quota. The client has to poll, because
 * the server refuses such a request instead of queueing it, so that one caller cannot fill the queue.
 */
async function createWithinQuota(api: KobeApi, options: LeaseClusterOptions): Promise<Answer<'createLease'>> {
  const { clock = systemClock } = api
  const leftMs = countDown(options.waitTimeoutMs, clock)
  for (let { waitTimeoutMs } = options; ; waitTimeoutMs = leftMs()) {
    try {
      return await createLease(api, { ...options, waitTimeoutMs })
    } catch (error) {
      const isAtQuota = error instanceof KobeError && error.reason === 'quota_exhausted'
      if (!isAtQuota || !options.waitForQuota || leftMs() === 0) throw error
      const pauseMs = Math.min(retryPauseMs(1, QUOTA_POLL_MS), leftMs() ?? Number.POSITIVE_INFINITY)
      options.onRetry?.(error, pauseMs)
      await clock.pause(pauseMs, { signal: options.signal })
    }
  }
}

/** Sends the request for a lease with an idempotency key, which keeps a retry from creating a second lease. */
async function createLease(api: KobeApi, options: LeaseClusterOptions): Promise<Answer<'createLease'>> {
  const { pool, ttl, name, metadata, fresh, verified, diagnostics, signal, onRetry } = options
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
    idempotencyKey: `kobe-${randomUUID().replaceAll('-', '')}`,
  })
  const patienceMs = options.waitTimeoutMs ?? CREATE_OPTIONS.patienceMs
  const limits = { ...CREATE_OPTIONS, patienceMs, leftMs: options.waitTimeoutMs, timeoutMs: ATTEMPT_TIMEOUT_MS }
  let mayExist = false
  const onUnknownOutcome = () => {
    mayExist = true
  }
  try {
    return await api.call('createLease', { body }, { ...limits, signal, onRetry, onUnknownOutcome })
  } catch (error) {
    if (!mayExist) throw error
    const advice = adviceOnUnknownLease(options)
    if (isTransient(error)) {
      const fix = [advice, error.fix].filter(Boolean).join('; ')
      throw new KobeError(error.code, error.message, { ...error, fix, cause: error.cause })
    }
    if (signal?.aborted) options.onTrouble?.(new KobeError('unreachable', advice))
    throw error
  }
}

/**
 * Returns advice for a request that may have created a lease whose ID never arrived. The client does not search for
 * that lease and release it, because one with the same pool or alias may belong to another job.
 */
function adviceOnUnknownLease({ name, idleTimeout }: LeaseClusterOptions): string {
  const lease = name === undefined ? 'a lease' : `a lease named ${name}`
  const end = idleTimeout === undefined ? '' : ` (otherwise it ends after ${idleTimeout} without use)`
  return `${lease} may have been created: look for it with \`kobe list\` and end it with \`kobe release <id>\`${end}`
}

async function acquire(api: KobeApi, options: LeaseClusterOptions, idleTimeout: string): Promise<UsableLease> {
  const { signal, onWaiting } = options
  const leftMs = countDown(options.waitTimeoutMs, api.clock)
  const { id } = await requestLease(api, { ...options, idleTimeout })
  try {
    return await waitForLease(api, id, { signal, timeoutMs: leftMs(), onWaiting })
  } catch (error) {
    if (!(error instanceof KobeError) || error.code !== 'timeout') {
      await releaseQuietly(api, id)
      throw error
    }
    // The caller's timeout has already passed, so the release is retried for only 3 s.
    const limits = { ...RELEASE_OPTIONS, patienceMs: 3_000, leftMs: 0 }
    const fix = await api.call('releaseLease', { params: { id } }, limits).then(
      () => `the request was cancelled; ${adviceAfterTimeout(error)}`,
      () => `the request could not be cancelled: run \`kobe release ${id}\`, or leave it to its idle timeout`,
    )
    throw new KobeError('timeout', error.message, { why: error.why, fix, cause: error })
  }
}

/** Releases a lease and ignores a failure, which would mask the caller's original error. The idle timeout ends the lease anyway. */
async function releaseQuietly(api: KobeApi, id: string): Promise<void> {
  await releaseLease(api, id).catch(() => undefined)
}
