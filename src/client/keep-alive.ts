/**
 * Keeps a lease alive with a single timer. It sends four heartbeats per idle timeout, so that two can be lost, and
 * extends the lease before it expires. Heartbeats may be minutes apart, so it also reads the lease every few seconds to
 * notice if the lease has ended or its cluster is down.
 */
import { parseDuration } from '../api/duration.ts'
import type { KobeApi, LeaseDetail } from './api.ts'
import { KobeError } from './errors.ts'
import { type ClusterAccess, PROBE_TIMEOUT_MS, type Probe, probeCluster } from './probe-cluster.ts'
import { ATTEMPT_TIMEOUT_MS, type Clock, systemClock } from './retry.ts'
import { ENDED_PHASES, type UsableLease } from './wait-for-lease.ts'

export interface KeepAliveOptions {
  /** Milliseconds without use or heartbeat after which the server ends the lease. */
  readonly idleTimeoutMs: number
  /** Whether to extend the lease by its granted TTL before it expires. Default true. */
  readonly extend?: boolean | undefined
  readonly onEnded?: ((error: KobeError) => void) | undefined
  /**
   * Called when a request failed and will be retried, an extension was rejected, the cluster is not ready, or a
   * streaming session such as `kubectl exec` was cut off.
   */
  readonly onTrouble?: ((error: KobeError) => void) | undefined
  readonly onExtended?: ((expiresAt: string) => void) | undefined
}

export const DEFAULT_IDLE_TIMEOUT = '2m'

const BEATS_PER_TIMEOUT = 4
const MIN_PAUSE_MS = 500
const RETRY_MS = 1_000
/** An extension is due at least this long before the lease expires, which leaves time to retry it. */
const MIN_MARGIN_MS = 5_000
/** API reasons that mean the lease has ended. */
const ENDED_REASONS: ReadonlySet<unknown> = new Set(['lease_not_found', 'lease_ended', 'lease_not_bound'])
const READ_INTERVAL_MS = 5_000
/**
 * A cluster that is up is probed on every sixth read of the lease. The operator does not probe leased clusters, so the
 * holder has to find one that hangs. Probes are not more frequent, because each adds a line to the audit log.
 */
const READS_PER_PROBE = 6
/** How long `check` waits for an unresponsive cluster to come back, or for the operator to report why it is down. */
const VERDICT_TIMEOUT_MS = 15_000
const SILENT = 'its API server does not respond'

/** Why the cluster is down; undefined if it is not known to be. */
type Outage = Pick<KobeError, 'why' | 'reason'> | undefined

const cutOf = ({ conditions }: LeaseDetail) => conditions?.find(({ type }) => type === 'SessionCut')
type Cut = ReturnType<typeof cutOf>

export function keepAlive(api: KobeApi, lease: UsableLease, options: KeepAliveOptions): LeaseKeeper {
  const keeper = new LeaseKeeper(api, lease, options)
  keeper.start()
  return keeper
}

class LeaseKeeper {
  /** The lease's last known expiry time (RFC 3339). */
  expiresAt: string | undefined
  readonly #api: KobeApi
  readonly #clock: Clock
  readonly #lease: UsableLease
  readonly #options: KeepAliveOptions
  readonly #ended = new AbortController()
  readonly #stopped = new AbortController()
  #extendBy: string | undefined
  #isFailing = false
  #isDown = false
  /** The lease's last known `SessionCut` condition. A cut that happened before this keeper started is not reported. */
  #cut: Cut
  #lostResult: KobeError | undefined

  constructor(api: KobeApi, lease: UsableLease, options: KeepAliveOptions) {
    this.#api = api
    this.#clock = api.clock ?? systemClock
    this.#lease = lease
    this.#options = options
    this.expiresAt = lease.expires_at
    this.#cut = cutOf(lease)
    this.#extendBy = options.extend === false ? undefined : lease.ttl
  }

  /** Aborts when the lease ends. Its reason is a `KobeError` with the code `ended` that says why. */
  get signal(): AbortSignal {
    return this.#ended.signal
  }

  start(): void {
    this.#run().catch(this.#ignoreIfStopped)
  }

  stop(): void {
    this.#stopped.abort()
  }

  /**
   * Checks that the lease is still usable. It also probes the cluster, because the operator takes seconds to notice
   * that a cluster is lost.
   * @throws KobeError with the code `ended` if the lease has ended, its cluster stays down, or the exit code of a
   * command in the cluster was lost.
   */
  async check(): Promise<void> {
    const deadline = this.#clock.now() + VERDICT_TIMEOUT_MS
    for (;;) {
      this.signal.throwIfAborted()
      const outage = await this.#observe(true)
      this.signal.throwIfAborted()
      if (this.#lostResult !== undefined) throw this.#lostResult
      if (outage === undefined) return
      if (this.#clock.now() > deadline) throw this.#notReady('ended', outage)
      await this.#clock.pause(MIN_PAUSE_MS, {})
    }
  }

  async #run(): Promise<void> {
    const clock = this.#clock
    let readAt = clock.now() + READ_INTERVAL_MS
    let renewAt = clock.now() + this.#renewalPauseMs()
    let reads = 0
    for (;;) {
      const dueAt = Math.min(readAt, renewAt)
      // The timer does not keep the process alive. If the process exits, the idle timeout ends the lease.
      await clock.pause(Math.max(0, dueAt - clock.now()), { signal: this.#stopped.signal, ref: false })
      if (dueAt === readAt) {
        readAt = clock.now() + READ_INTERVAL_MS
        // This is not awaited, because the probe of a cluster that hangs must not delay a heartbeat.
        this.#observe(this.#isDown || ++reads % READS_PER_PROBE === 0).catch(this.#ignoreIfStopped)
      } else {
        await this.#renew().catch((error: unknown) => this.#fail(error))
        renewAt = clock.now() + this.#renewalPauseMs()
      }
    }
  }

  readonly #ignoreIfStopped = (error: unknown): undefined => {
    if (!this.#stopped.signal.aborted) throw error
  }

  #renewalPauseMs(): number {
    const beatMs = this.#options.idleTimeoutMs / BEATS_PER_TIMEOUT
    if (this.#isFailing) return Math.min(RETRY_MS, beatMs)
    return Math.max(MIN_PAUSE_MS, Math.min(beatMs, this.#untilExtensionMs()))
  }

  #untilExtensionMs(): number {
    if (this.#extendBy === undefined || this.expiresAt === undefined) return Number.POSITIVE_INFINITY
    const marginMs = Math.max(MIN_MARGIN_MS, (parseDuration(this.#extendBy) ?? 0) / 5)
    return Date.parse(this.expiresAt) - marginMs - Date.now()
  }

  /**
   * Sends a heartbeat, and extends the lease if it is about to expire.
   * The heartbeat comes first, because it returns the current expiry, which somebody else may have moved.
   */
  async #renew(): Promise<void> {
    const params = { id: this.#lease.id }
    const timeoutMs = Math.min(this.#options.idleTimeoutMs / BEATS_PER_TIMEOUT + 5_000, ATTEMPT_TIMEOUT_MS)
    const limits = { signal: this.#stopped.signal, timeoutMs, maxRetries: 0 }
    this.expiresAt = (await this.#api.call('heartbeatLease', { params }, limits)).expires_at ?? this.expiresAt
    if (this.#extendBy !== undefined && this.#untilExtensionMs() <= 0) await this.#extend(this.#extendBy)
    this.#isFailing = false
  }

  async #extend(ttl: string): Promise<void> {
    try {
      // The key is the same for each attempt to move this expiry. A heartbeat can report the old expiry if it reaches a
      // replica that lags, or overtakes the extension.
      const body = { extend_ttl: ttl, idempotencyKey: `keep-alive ${this.expiresAt}` }
      const input = { params: { id: this.#lease.id }, body }
      const limits = { signal: this.#stopped.signal, timeoutMs: ATTEMPT_TIMEOUT_MS, maxRetries: 0 }
      this.expiresAt = (await this.#api.call('extendLease', input, limits)).expires_at
      this.#options.onExtended?.(this.expiresAt)
    } catch (error) {
      // Unless the lease has ended, status 400 or 403 is taken to mean that the policy allows no more extensions. The
      // keeper then stops extending, and the lease runs until it expires.
      const isRefused = error instanceof KobeError && (error.status === 400 || error.status === 403)
      if (!isRefused || ENDED_REASONS.has(error.reason)) throw error
      this.#extendBy = undefined
      this.#options.onTrouble?.(error)
    }
  }

  #fail(error: unknown): void {
    if (this.#stopped.signal.aborted) return
    const known = error instanceof KobeError ? error : new KobeError('unreachable', String(error), { cause: error })
    if (ENDED_REASONS.has(known.reason)) this.#end(known)
    // Consecutive failures are reported once.
    else if (!this.#isFailing) this.#options.onTrouble?.(known)
    this.#isFailing = true
  }

  #end({ why, reason = 'lease_ended', status }: Partial<Pick<KobeError, 'why' | 'reason' | 'status'>>): void {
    if (this.#stopped.signal.aborted) return
    this.stop()
    const cause = reason === 'lease_not_found' ? 'it was released, or it ended a while ago' : why
    const error = new KobeError('ended', `${this.#lease.id} has ended`, { why: cause, reason, status })
    this.#ended.abort(error)
    this.#options.onEnded?.(error)
  }

  #notReady(code: KobeError['code'], outage: Outage): KobeError {
    return new KobeError(code, `the cluster of ${this.#lease.id} is not ready`, { ...outage })
  }

  async #observe(withProbe: boolean): Promise<Outage> {
    const outage = await this.#findOutage(withProbe)
    const isNew = outage !== undefined && !this.#isDown && !this.#stopped.signal.aborted
    if (isNew) this.#options.onTrouble?.(this.#notReady('unreachable', outage))
    this.#isDown = outage !== undefined
    return outage
  }

  /**
   * Reads the lease, probes the cluster if asked to, and returns why the cluster is down, if it is. It also stops the
   * keeper if the lease has ended. An unreachable Kobe does not count as an outage of the cluster; the heartbeats
   * report that.
   */
  async #findOutage(withProbe: boolean): Promise<Outage> {
    const probe = () => probeCluster(accessOf(this.#lease))
    const limits = { signal: this.#stopped.signal, timeoutMs: PROBE_TIMEOUT_MS, maxRetries: 0 }
    const [now, probed] = await Promise.all([
      this.#api
        .call('getLease', { params: { id: this.#lease.id } }, limits)
        .catch((error: unknown) => (error instanceof KobeError ? error : this.#ignoreIfStopped(error))),
      withProbe ? probe() : undefined,
    ])
    if (now === undefined) return undefined
    if (now instanceof KobeError) {
      if (now.reason === 'lease_not_found') this.#end(now)
      return now.status === 401 || now.status === 403 ? this.#byProbeAlone(probed ?? (await probe())) : undefined
    }
    if (ENDED_PHASES.has(now.phase)) this.#end({ why: now.message })
    this.#noticeCut(cutOf(now))
    return outageOf(now, probed)
  }

  #noticeCut(cut: Cut): void {
    if (cut === undefined || cut.message === this.#cut?.message) return
    this.#cut = cut
    const error = new KobeError('ended', `a session of ${this.#lease.id} was cut`, {
      why: cut.message,
      reason: cut.reason,
      fix: "run the job again; the chart's shutdownTimeoutSeconds gives sessions more time",
    })
    if (cut.reason === 'ExitCodeLost') this.#lostResult = error
    this.#options.onTrouble?.(new KobeError('unreachable', error.message, { ...error }))
  }

  /**
   * Judges the cluster by the probe alone, for when the caller may not read the lease. The caller's token can expire or
   * be revoked while the lease, which has a token of its own, still works.
   */
  #byProbeAlone({ state, message }: Probe): Outage {
    if (state === 'ended') this.#end({ why: message })
    return state === 'down' ? { why: message ?? SILENT, reason: undefined } : undefined
  }
}

/**
 * Returns why the cluster is down, or undefined if it is not. A probe's result takes precedence over the lease's
 * `ready` field, which can lag behind.
 */
function outageOf({ ready, message, reason }: LeaseDetail, probed: Probe | undefined): Outage {
  const isDown = probed === undefined ? ready === false : probed.state === 'down' || probed.state === 'ended'
  return isDown ? { why: ready === false ? message : (probed?.message ?? SILENT), reason } : undefined
}

export function accessOf({ kubeconfig }: Pick<UsableLease, 'kubeconfig'>): ClusterAccess {
  // A regular expression is enough, because the operator writes one field per line. Loading the YAML parser would take
  // longer than probing the cluster.
  const field = (name: string) => new RegExp(` ${name}: "?([^"\\s]+)`).exec(kubeconfig)?.[1]
  return { server: field('server') ?? '', caData: field('certificate-authority-data'), token: field('token') ?? '' }
}
