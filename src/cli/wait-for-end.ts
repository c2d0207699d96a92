/** Waits until a lease has ended. */

import { setTimeout as pause } from 'node:timers/promises'
import type { KobeApi } from '../client/api.ts'
import { KobeError } from '../client/errors.ts'
import type { CommandContext } from './define-command.ts'
import { describeTimeLeft } from './progress.ts'
import type { ShownLease } from './show-lease.ts'

const POLL_INTERVAL_MS = 1_000

interface EndWait {
  readonly id: string
  readonly timeoutMs: number | undefined
  /** Also stop waiting once it is bound. */
  readonly orBound: boolean
}

/** Throws `KobeError`: `timeout` or an API error. A deleted lease counts as ended. */
export async function waitForEnd(
  { output, signal }: CommandContext,
  api: KobeApi,
  { id, timeoutMs = Number.POSITIVE_INFINITY, orBound }: EndWait,
): Promise<ShownLease> {
  const deadline = performance.now() + timeoutMs
  let last: ShownLease = { id, phase: 'Released', profile: '' }
  for (;;) {
    const lease = await api.call('getLease', { params: { id } }, { signal }).catch(ignoreNotFound)
    if (lease === undefined) return { ...last, phase: 'Released' }
    if (!shouldKeepWaiting(lease, orBound)) return lease
    if (performance.now() > deadline) throw timedOut(lease)
    const { phase, expires_at: until = 'a cluster is bound' } = lease
    output.progress(`${id}: ${phase} until ${until}${describeTimeLeft(deadline)}`, { id, phase })
    last = lease
    await pause(POLL_INTERVAL_MS, undefined, { signal })
  }
}

const shouldKeepWaiting = ({ phase }: ShownLease, orBound: boolean): boolean =>
  phase === 'Pending' || (phase === 'Bound' && !orBound)

function timedOut({ id, phase }: ShownLease): KobeError {
  return new KobeError('timeout', `${id} did not end in time`, {
    why: `it is ${phase}`,
    fix: `\`kobe release ${id}\` ends it`,
  })
}

function ignoreNotFound(error: unknown): undefined {
  if (error instanceof KobeError && error.status === 404) return undefined
  throw error
}
