/** Releases or keeps a lease. */
import { omitUndefined } from '../base/omit-undefined.ts'
import type { KobeApi } from './api.ts'
import { ignoreError, isNotFound, KobeError } from './errors.ts'
import type { Input } from './operations.ts'
import { ATTEMPT_TIMEOUT_MS, countDown, systemClock } from './retry.ts'

/** The retry limits for releasing or keeping a lease. They are tight, because a lease that is not released still expires. */
const RELEASE_OPTIONS = { expectServer: true, maxRetries: 5, patienceMs: 60_000, timeoutMs: ATTEMPT_TIMEOUT_MS }

/** The limits for a release after the caller's timeout has passed or it was interrupted. */
export const LATE_RELEASE_OPTIONS = { ...RELEASE_OPTIONS, patienceMs: 3_000, leftMs: 0 }

export interface JobReport {
  /** The result of the work that the cluster was leased for. The pool's history counts the results for each revision. */
  readonly job?: 'passed' | 'failed' | undefined
}

export const keepLease = async (api: KobeApi, id: string, ttl: string, { job }: JobReport = {}): Promise<string> =>
  (await api.call('keepLease', { params: { id }, query: job ? { job } : {}, body: { ttl } }, RELEASE_OPTIONS))
    .expires_at

const FORK_PATIENCE_MS = 30_000

/**
 * Releases a lease, and retries for up to 30 s while a fork (a lease that copies this cluster) is still pending. It is
 * meant for holders that end unattended. The retries are limited, because a queued fork may need the capacity that this
 * lease occupies.
 */
export async function releaseAfterForks(api: KobeApi, id: string, report?: JobReport): Promise<boolean> {
  const { clock = systemClock } = api
  const leftMs = countDown(FORK_PATIENCE_MS, clock)
  for (;;) {
    try {
      return await releaseLease(api, id, undefined, report)
    } catch (error) {
      if (!(error instanceof KobeError) || error.reason !== 'fork_pending' || leftMs() === 0) throw error
      await clock.pause(500, {})
    }
  }
}

type ReleaseQuery = NonNullable<Input<'releaseLease'>['query']>

interface Release extends JobReport {
  readonly reason?: string | undefined
  /** Whether the user was shown a queued lease. The server then refuses if the lease has got a cluster since. */
  readonly isQueued?: boolean | undefined
}

/**
 * Releases a lease and returns whether it existed. If the lease belongs to someone else, its holder is shown `reason`.
 * @throws KobeError if the server is unreachable or refuses the release.
 */
export async function releaseLease(
  api: KobeApi,
  id: string,
  signal?: AbortSignal,
  { reason, job, isQueued }: Release = {},
): Promise<boolean> {
  const query = omitUndefined<ReleaseQuery>({ reason, job, if_phase: isQueued ? 'Pending' : undefined })
  const released = api.call('releaseLease', { params: { id }, query }, { ...RELEASE_OPTIONS, signal }).then(() => true)
  return (await released.catch(ignoreError(isNotFound))) ?? false
}

/** Releases a lease and ignores a failure, which would mask the caller's original error. The idle timeout ends the lease anyway. */
export async function releaseQuietly(api: KobeApi, id: string): Promise<void> {
  await releaseLease(api, id).catch(() => undefined)
}
