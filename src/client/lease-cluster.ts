/** Requests a lease and waits for its cluster, for callers that keep the lease alive until they release it. */

import { parseDuration } from '../api/duration.ts'
import { type Environment, processEnv, readEnvironment } from '../config.ts'
import { createApi, type KobeApi } from './api.ts'
import { awaitRequest } from './await-request.ts'
import { LATE_RELEASE_OPTIONS, releaseQuietly } from './end-lease.ts'
import { KobeError } from './errors.ts'
import { DEFAULT_IDLE_TIMEOUT } from './keep-alive.ts'
import type { LeasedCluster } from './leased-cluster.ts'
import { hold } from './leased-cluster.ts'
import { type LeaseClusterOptions, requestLease } from './request-lease.ts'
import { countDown } from './retry.ts'
import { resolveTarget } from './target.ts'
import { warnOfUnknownOptions } from './unknown-options.ts'
import { adviceAfterTimeout, type UsableLease } from './wait-for-lease.ts'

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

async function acquire(api: KobeApi, options: LeaseClusterOptions, idleTimeout: string): Promise<UsableLease> {
  const { signal, onWaiting } = options
  const leftMs = countDown(options.waitTimeoutMs, api.clock)
  const ask = async (waitTimeoutMs: number | undefined) =>
    (await requestLease(api, { ...options, idleTimeout, waitTimeoutMs, awaited: true })).id
  let id = await ask(options.waitTimeoutMs)
  const askAgain = async (notice: KobeError) => {
    options.onTrouble?.(notice)
    id = await ask(leftMs())
    return id
  }
  try {
    return await awaitRequest(api, id, { signal, timeoutMs: leftMs(), onWaiting, askAgain })
  } catch (error) {
    if (!(error instanceof KobeError) || error.code !== 'timeout') {
      await releaseQuietly(api, id)
      throw error
    }
    const fix = await api.call('releaseLease', { params: { id } }, LATE_RELEASE_OPTIONS).then(
      () => `the request was cancelled; ${adviceAfterTimeout(error)}`,
      () => `the request could not be cancelled: run \`kobe release ${id}\`, or leave it to its idle timeout`,
    )
    throw new KobeError('timeout', error.message, { why: error.why, fix, cause: error })
  }
}
