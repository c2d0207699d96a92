/** Waits until a lease has ended. */

import type { KobeApi } from '../../../client/api.ts'
import { ignoreError, isNotFound } from '../../../client/errors.ts'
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
 * Polls a lease until it has ended (or, with `orBound`, is Bound), and returns it. A deleted lease counts as ended.
 * @throws KobeError if the timeout passes or the API fails.
 */
export function waitForEnd(
  { output, signal }: CommandContext,
  api: KobeApi,
  { id, timeoutMs, orBound }: EndWait,
): Promise<ShownLease> {
  let last: ShownLease = { id, phase: 'Released', profile: '' }
  return poll<ShownLease>(api, {
    signal,
    timeoutMs,
    intervalMs: 1_000,
    expectServer: true,
    async read(retries) {
      const lease = await api.call('getLease', { params: { id } }, retries).catch(ignoreError(isNotFound))
      last = lease ?? { ...last, phase: 'Released' }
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
      why: `it is ${last.phase}`,
      fix: `\`kobe release ${id}\` ends it`,
    }),
  })
}
