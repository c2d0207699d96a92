/** Waits until a run has listed its cluster. That takes longer on a large cluster, or over a slow link, than a plan would wait by itself. */

import type { SessionCaches } from '../controllers/cluster/session-caches.ts'
import { MAX_OUTAGE_MS } from '../core/maintain/record/run-life.ts'
import type { Clock } from '../kube/clock.ts'
import type { Caller } from './caller.ts'

const POLL_MS = 50
const FIRST_REPORT_MS = 2_000
const REPORT_MS = 10_000
/** How long a list may go without a page once a request has failed. A busy API server rejects single pages, and serves their retries. */
const MAX_FAILING_MS = 15_000

interface Waiter {
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly say: Caller['say']
}

const patienceMs = (error: string | undefined): number => (error === undefined ? MAX_OUTAGE_MS : MAX_FAILING_MS)

const describeListing = (listed: number): string =>
  `listing the cluster's nodes and pods${listed > 0 ? `: ${listed} objects so far` : ''}`

/**
 * Returns once the caches are in sync, or have stopped making progress. The plan then refuses the run with the cause.
 * `current` is called each time, because a session is replaced if its cluster turns out not to fit in memory.
 */
export async function awaitCaches(
  current: () => Promise<Pick<SessionCaches, 'isCurrent' | 'lastError' | 'listedSoFar'>>,
  { clock, signal, say }: Waiter,
): Promise<void> {
  let progress = { listed: 0, at: clock.monotonic() }
  let reportAt = progress.at + FIRST_REPORT_MS
  for (let caches = await current(); !caches.isCurrent(); caches = await current()) {
    const now = clock.monotonic()
    const listed = caches.listedSoFar()
    // Only a new maximum is progress, because a list that always fails at the same page begins again and again.
    if (listed > progress.listed) progress = { listed, at: now }
    if (now - progress.at >= patienceMs(caches.lastError())) return
    if (now >= reportAt) {
      say('Step', describeListing(listed))
      reportAt = now + REPORT_MS
    }
    await clock.after(POLL_MS)
    signal.throwIfAborted()
  }
}
