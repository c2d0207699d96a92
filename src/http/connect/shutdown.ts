/**
 * Ends the proxied requests of a replica that is stopping. Watches end at once, because their clients resume them.
 * Other requests may finish until the timeout. Sessions such as exec and port-forward that are still open then are
 * recorded on their leases, and the caller closes them.
 */
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { formatDuration } from '../../api/duration.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { LeaseCause } from '../../core/lease/lease-status.ts'
import type { HttpDeps } from '../deps.ts'
import { streamOf } from './route.ts'
import type { SpdyExec } from './stream-endings.ts'

export interface OpenRequest {
  readonly leaseName: string
  readonly target: string
  /** The tracker of the SPDY frames. It is set for an `exec` or `attach` over SPDY once the connection is upgraded. */
  spdy?: SpdyExec
}

export interface ProxyShutdown {
  /** The signal that aborts when the replica begins to stop. */
  readonly signal: AbortSignal
  /** Registers an open request, and returns the function to call when the request ends. */
  track(request: OpenRequest): () => void
  finishRequests(timeoutMs: number): Promise<void>
}

interface ShutdownDeps extends Pick<HttpDeps, 'clock' | 'log'> {
  recordCut(leaseName: string, cause: LeaseCause): Promise<unknown>
}

/** The time that a last watch event or SPDY frame is given to reach its client. */
const FLUSH_MS = 500
const RECORD_TIMEOUT_MS = 3_000

export function createProxyShutdown(deps: ShutdownDeps): ProxyShutdown {
  const open = new Set<OpenRequest>()
  const stopping = new AbortController()
  setMaxListeners(0, stopping.signal)
  const allEnded = Promise.withResolvers<void>()
  return {
    signal: stopping.signal,
    track(request) {
      open.add(request)
      return () => {
        open.delete(request)
        if (stopping.signal.aborted && open.size === 0) allEnded.resolve()
      }
    },
    async finishRequests(timeoutMs) {
      stopping.abort()
      if (open.size === 0) return
      deps.log.info({ requests: open.size, timeoutMs }, 'waiting for requests to leased clusters')
      await within(Math.max(timeoutMs, FLUSH_MS), allEnded.promise)
      const sessions = [...open].filter(({ target }) => streamOf(target) !== undefined)
      if (sessions.length > 0) await reportCuts(deps, sessions, timeoutMs)
    },
  }
}

/**
 * Records on each lease that its open sessions are about to be closed, and sends SPDY clients an error.
 * IMPORTANT: call this before closing the sessions, so that a job whose command exits as a result already finds the
 * record.
 */
async function reportCuts({ clock, log, recordCut }: ShutdownDeps, sessions: OpenRequest[], timeoutMs: number) {
  const waited = timeoutMs > 0 ? `, after waiting ${formatDuration(timeoutMs)} for it` : ''
  const describe = ({ target }: OpenRequest) =>
    `a replica of Kobe stopped at ${formatTimestamp(clock.now())} and cut an open ${streamOf(target)} session${waited}`
  for (const session of sessions) session.spdy?.fail(describe(session))
  if (sessions.some(({ spdy }) => spdy !== undefined)) await sleep(FLUSH_MS)
  const records = [...Map.groupBy(sessions, ({ leaseName }) => leaseName)].map(async ([lease, cut]) => {
    const unaware = cut.find(({ spdy }) => spdy?.hasResult === false)
    const messages = [...new Set(cut.map(describe))].join('; ')
    const cause = unaware
      ? { reason: Reason.ExitCodeLost, message: `${describe(unaware)}; its client may have reported success` }
      : { reason: Reason.ReplicaStopped, message: messages }
    log.warn({ lease, sessions: cut.length }, 'cutting sessions that did not end in time')
    await recordCut(lease, cause).catch((err: unknown) => log.warn({ lease, err }, 'the cut cannot be recorded'))
  })
  await within(RECORD_TIMEOUT_MS, Promise.all(records))
}

async function within(ms: number, work: Promise<unknown>): Promise<void> {
  const done = new AbortController()
  await Promise.race([work, sleep(Math.min(ms, 2 ** 31 - 1), undefined, done)]).finally(() => done.abort())
}
