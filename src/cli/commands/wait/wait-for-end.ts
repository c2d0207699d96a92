/** Waits until a lease has ended. */

import type { CallOptions, KobeApi, LeaseDetail } from '../../../client/api.ts'
import { ignoreError, isNotFound, KobeError } from '../../../client/errors.ts'
import { poll } from '../../../client/poll.ts'
import type { CommandContext } from '../../define-command.ts'
import type { ShownLease } from '../../leases/show-lease.ts'
import { describeTimeLeft } from '../../terminal/progress.ts'

interface EndWait {
  readonly id: string
  readonly timeoutMs: number | undefined
  /** Whether `waitForEnd` also returns once the lease is Bound. */
  readonly orBound: boolean
}

/**
 * Polls a lease until it has ended (or, with `orBound`, is Bound), and returns it.
 * @throws KobeError if the timeout passes, the API fails, or the lease cannot be seen.
 */
export function waitForEnd(
  { output, signal }: CommandContext,
  api: KobeApi,
  { id, timeoutMs, orBound }: EndWait,
): Promise<ShownLease> {
  let last: LeaseDetail | undefined
  return poll<ShownLease>(api, {
    signal,
    timeoutMs,
    intervalMs: 1_000,
    expectServer: true,
    async read(retries) {
      const lease = await api.call('getLease', { params: { id } }, retries).catch(ignoreError(isNotFound))
      last = lease ?? { ...(await requireDeleted(api, id, last, retries)), phase: 'Released' }
      return last
    },
    isDone({ phase, expires_at: until = 'a cluster is bound' }, leftMs) {
      const waits = phase === 'Pending' || (phase === 'Bound' && !orBound)
      if (waits && leftMs > 0)
        output.progress(`${id}: ${phase} until ${until}${describeTimeLeft(leftMs)}`, { id, phase })
      return !waits
    },
    timedOut: () => ({
      message: `${id} did not end in time`,
      why: last && `it is ${last.phase}`,
      fix: `\`kobe release ${id}\` ends it`,
    }),
  })
}

/**
 * Returns the last known state of a lease that the server no longer finds, if that means that it was deleted. The server
 * gives the same answer for somebody else's lease, whose cluster may be in use. So the lease must have been seen before,
 * and the caller must not have lost the right to see it since.
 */
async function requireDeleted(
  api: KobeApi,
  id: string,
  last: LeaseDetail | undefined,
  retries: CallOptions,
): Promise<LeaseDetail> {
  if (last === undefined) {
    throw new KobeError('refused', `${id} was not found, so it is not known to have ended`, {
      status: 404,
      reason: 'lease_not_found',
      why: "it was deleted some time after its end, it never existed, or it is someone else's",
      fix: "check the ID with `kobe list`; to wait for someone else's lease, ask for `view` under `leases` in your AccessPolicy",
    })
  }
  if (last.kubeconfig_withheld !== undefined) {
    // These requests are refused if the caller's rule has lost the verb `view` or the pool. A deleted pool is no refusal.
    await api.call('listLeases', { query: { all: 'true' } }, retries)
    await api.call('getPool', { params: { name: last.profile } }, retries).catch(ignoreError(isNotFound))
  }
  return last
}
