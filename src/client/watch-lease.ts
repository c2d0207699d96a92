/** Notices that a lease has ended or that its cluster is down, also between heartbeats, which may be minutes apart. */
import { setTimeout as pause } from 'node:timers/promises'
import type { KobeApi, LeaseDetail } from './api.ts'
import { KobeError } from './errors.ts'
import { type ClusterAccess, PROBE_TIMEOUT_MS, type Probe, probeCluster } from './probe-cluster.ts'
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
/** The operator does not probe leased clusters, so only their holder finds one that hangs. Each probe is an audit line. */
const LOOKS_PER_PROBE = 6

/** Why the cluster is down; undefined if it is not known to be. */
type Outage = Pick<KobeError, 'why' | 'reason'> | undefined
type Ending = Pick<KobeError, 'why' | 'reason' | 'status'>

export function watchLease(api: KobeApi, lease: UsableLease, { onEnded, onTrouble }: WatchOptions): LeaseWatch {
  const { id } = lease
  const [ended, stopped] = [new AbortController(), new AbortController()]
  const end = ({ why, reason, status }: Ending): void => {
    if (stopped.signal.aborted) return
    stop()
    const cause = reason === 'lease_not_found' ? 'it was released, or it ended a while ago' : why
    const error = new KobeError('ended', `${id} has ended`, { why: cause, reason, ...(status && { status }) })
    ended.abort(error)
    onEnded?.(error)
  }
  const watched: Watched = { api, lease, signal: stopped.signal, end }
  const notReady = (code: KobeError['code'], outage: Outage) =>
    new KobeError(code, `the cluster of ${id} is not ready`, { ...outage })

  let [looks, wasDown] = [0, false]
  const look = async (withProbe: boolean): Promise<Outage> => {
    const outage = await findOutage(watched, withProbe)
    if (outage !== undefined && !wasDown && !stopped.signal.aborted) onTrouble?.(notReady('unreachable', outage))
    wasDown = outage !== undefined
    return outage
  }
  // The timer does not keep the process alive.
  const timer = setInterval(() => look(wasDown || ++looks % LOOKS_PER_PROBE === 0), WATCH_INTERVAL_MS).unref()
  const stop = (): void => {
    clearInterval(timer)
    stopped.abort()
  }

  /** The operator learns of a loss seconds after it happens, so this asks the cluster itself too. */
  const check = async (): Promise<void> => {
    const deadline = performance.now() + VERDICT_TIMEOUT_MS
    for (;;) {
      ended.signal.throwIfAborted()
      const outage = await look(true)
      ended.signal.throwIfAborted()
      if (outage === undefined) return
      if (performance.now() > deadline) throw notReady('ended', outage)
      await pause(VERDICT_INTERVAL_MS)
    }
  }
  return { signal: ended.signal, end, stop, check }
}

interface Watched {
  readonly api: KobeApi
  readonly lease: UsableLease
  readonly signal: AbortSignal
  end(ending: Ending): void
}

/** Calls `end` if the lease has ended. An outage of Kobe says nothing about the cluster, and the heartbeats report it. */
async function findOutage({ api, lease, signal, end }: Watched, withProbe: boolean): Promise<Outage> {
  const probe = () => probeCluster(accessOf(lease))
  const [now, probed] = await Promise.all([
    api
      .call('getLease', { params: { id: lease.id } }, { signal, timeoutMs: PROBE_TIMEOUT_MS, maxRetries: 0 })
      .catch((error) => {
        if (error instanceof KobeError) return error
        if (signal.aborted) return undefined
        throw error
      }),
    withProbe ? probe() : undefined,
  ])
  if (now === undefined) return undefined
  if (now instanceof KobeError) {
    if (now.reason === 'lease_not_found') end(now)
    return REFUSED.has(now.status) ? byProbeAlone(probed ?? (await probe()), end) : undefined
  }
  if (ENDED_PHASES.has(now.phase)) end({ why: now.message, reason: 'lease_ended', status: undefined })
  return outageOf(now, probed)
}

const REFUSED: ReadonlySet<unknown> = new Set([401, 403])
const SILENT = 'its API server does not respond'

/** The caller's token may expire or be revoked while the lease, which has a token of its own, goes on. */
function byProbeAlone({ state, message }: Probe, end: Watched['end']): Outage {
  if (state === 'ended') end({ why: message, reason: 'lease_ended', status: undefined })
  return state === 'down' ? { why: message ?? SILENT, reason: undefined } : undefined
}

/** A cluster that answers is up, whatever the lease still says. */
function outageOf({ ready, message, reason }: LeaseDetail, probed: Probe | undefined): Outage {
  const isDown = probed === undefined ? ready === false : probed.state === 'down' || probed.state === 'ended'
  return isDown ? { why: ready === false ? message : (probed?.message ?? SILENT), reason } : undefined
}

function accessOf({ kubeconfig }: UsableLease): ClusterAccess {
  // The operator writes one field on a line, and the YAML parser takes longer to load than the probe takes.
  const field = (name: string) => new RegExp(` ${name}: "?([^"\\s]+)`).exec(kubeconfig)?.[1]
  return { server: field('server') ?? '', caData: field('certificate-authority-data'), token: field('token') ?? '' }
}
