/** Notices that a lease has ended or that its cluster is down, also between heartbeats, which may be minutes apart. */
import { setTimeout as pause } from 'node:timers/promises'
import type { KobeApi, LeaseDetail } from './api.ts'
import { KobeError } from './errors.ts'
import { PROBE_TIMEOUT_MS, probeCluster } from './probe-cluster.ts'
import { ENDED_PHASES, type UsableLease } from './wait-for-lease.ts'

export interface LeaseWatch {
  /** Aborts with a `KobeError` `ended` that has the cause. */
  readonly signal: AbortSignal
  /** Reports an end that another request has found. */
  end(refusal: KobeError): void
  /** Throws `KobeError` `ended` if the lease has ended or its cluster stays down. */
  check(): Promise<void>
  stop(): void
}

interface WatchOptions {
  readonly onEnded?: ((error: KobeError) => void) | undefined
  readonly onTrouble?: ((error: KobeError) => void) | undefined
}

const WATCH_INTERVAL_MS = 5_000
/** How long a cluster that does not respond gets to come back, and the operator to find out why it does not. */
const VERDICT_TIMEOUT_MS = 15_000
const VERDICT_INTERVAL_MS = 500
const DOWN_STATUSES: ReadonlySet<unknown> = new Set([410, 502, 503, 504])

export function watchLease(api: KobeApi, lease: UsableLease, { onEnded, onTrouble }: WatchOptions): LeaseWatch {
  const { id } = lease
  const [ended, stopped] = [new AbortController(), new AbortController()]
  const end = ({ why, reason, status }: Pick<KobeError, 'why' | 'reason' | 'status'>): void => {
    if (stopped.signal.aborted) return
    stop()
    const cause = reason === 'lease_not_found' ? 'it was released, or it ended a while ago' : why
    const error = new KobeError('ended', `${id} has ended`, { why: cause, reason, ...(status && { status }) })
    ended.abort(error)
    onEnded?.(error)
  }
  let wasReady = true
  /** Returns the lease while it lasts. An outage says nothing about it, and the heartbeats report that. */
  const look = async (): Promise<LeaseDetail | undefined> => {
    const limits = { signal: stopped.signal, timeoutMs: PROBE_TIMEOUT_MS }
    const now = await api.call('getLease', { params: { id } }, limits).catch((error: unknown) => {
      if (!(error instanceof KobeError) && !stopped.signal.aborted) throw error
      if (error instanceof KobeError && error.reason === 'lease_not_found') end(error)
      return undefined
    })
    if (now === undefined) return undefined
    if (ENDED_PHASES.has(now.phase)) end({ why: now.message, reason: 'lease_ended', status: undefined })
    else if (now.ready === false && wasReady) onTrouble?.(notReady('unreachable', now))
    wasReady = now.ready !== false
    return now
  }
  // The timer does not keep the process alive.
  const timer = setInterval(look, WATCH_INTERVAL_MS).unref()
  const stop = (): void => {
    clearInterval(timer)
    stopped.abort()
  }
  return { signal: ended.signal, end, stop, check: () => check(lease, look, ended.signal) }
}

function notReady(code: KobeError['code'], { id, ready, message, reason }: LeaseDetail): KobeError {
  const why = ready === false ? message : `its API server has not responded for ${VERDICT_TIMEOUT_MS / 1000} seconds`
  return new KobeError(code, `the cluster of ${id} is not ready`, { why, reason })
}

/** The operator learns of a loss seconds after it happens, so this asks the cluster itself too. */
async function check(
  { kubeconfig }: UsableLease,
  look: () => Promise<LeaseDetail | undefined>,
  ended: AbortSignal,
): Promise<void> {
  // The operator writes one field on a line, and the YAML parser takes longer to load than the probe takes.
  const field = (name: string) => new RegExp(` ${name}: "?([^"\\s]+)`).exec(kubeconfig)?.[1]
  const access = {
    server: field('server') ?? '',
    caData: field('certificate-authority-data'),
    token: field('token') ?? '',
  }
  const deadline = performance.now() + VERDICT_TIMEOUT_MS
  for (;;) {
    ended.throwIfAborted()
    const [now, status] = await Promise.all([look(), probeCluster(access)])
    ended.throwIfAborted()
    if (now === undefined || !DOWN_STATUSES.has(status)) return
    if (performance.now() > deadline) throw notReady('ended', now)
    await pause(VERDICT_INTERVAL_MS)
  }
}
