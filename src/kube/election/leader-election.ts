/**
 * Elects at most one leader among several processes, using a Kubernetes Lease.
 *
 * - A candidate tries to take the Lease about every `retryPeriodMs`.
 * - The leader renews the Lease every `retryPeriodMs`. It has lost the leadership if no renewal has succeeded for
 *   `renewDeadlineMs`, or if it sees another holder. The signal that was given to `onStarted` then aborts, and the run
 *   ends.
 * - On shutdown, the same signal aborts. The leader keeps renewing the Lease until its work has ended, and then
 *   releases it so that the next leader can start at once. If the work outlasts `drainTimeoutMs`, the Lease is left to
 *   expire instead.
 */
import type { Random } from '../../base/backoff.ts'
import type { KubeClient } from '../client/client.ts'
import type { Clock } from '../clock.ts'
import { isKubeError } from '../errors.ts'
import { type Log, silentLog } from '../log.ts'
import { LeaseLock } from './lease-lock.ts'

type StopReason = 'lost' | 'shutdown'

export interface LeaderElectionOptions {
  readonly client: KubeClient
  readonly namespace: string
  /** Name of the Lease. */
  readonly name: string
  /** This candidate's name in the Lease. It must be unique for each process, so that a restarted process counts as a new candidate. */
  readonly identity: string
  readonly clock: Clock
  readonly random?: Random
  readonly log?: Log
  /**
   * Runs the leader's work when this process becomes the leader. When `leading` aborts, the work must stop and the
   * promise must settle. A rejection ends the election with that error. `hasLost` reads the clock, so it notices a
   * missed renewal deadline before the signal aborts.
   */
  onStarted(leading: AbortSignal, hasLost: () => boolean): void | Promise<void>
  /** This is called once when the leadership ends, right after the signal aborts and before the work has stopped. */
  onStopped?(reason: StopReason): void
  /**
   * Reports whether the holder's process is known to have exited. If so, a candidate takes over without waiting for the
   * Lease to expire.
   */
  readonly hasExited?: (holder: string) => Promise<boolean>
  /** How long other candidates wait after the last renewal that they saw before they take over. The default is 15 seconds. */
  readonly leaseDurationMs?: number
  /**
   * How long the leader keeps leading after its last successful renewal. It must be less than `leaseDurationMs`. The
   * default is 10 seconds.
   */
  readonly renewDeadlineMs?: number
  /** The interval between attempts to take or renew the Lease. The default is 2 seconds. */
  readonly retryPeriodMs?: number
  /**
   * How long to wait for the leader's work to stop. If it takes longer, the Lease is not released but left to expire.
   * The default is 30 seconds.
   */
  readonly drainTimeoutMs?: number
}

const DEFAULTS = { leaseDurationMs: 15_000, renewDeadlineMs: 10_000, retryPeriodMs: 2_000, drainTimeoutMs: 30_000 }

type ResolvedOptions = LeaderElectionOptions & Required<Omit<LeaderElectionOptions, 'onStopped' | 'hasExited'>>

class Election {
  readonly #options: ResolvedOptions
  readonly #lock: LeaseLock
  readonly #log: Log

  constructor(options: LeaderElectionOptions) {
    this.#options = { ...DEFAULTS, random: Math.random, log: silentLog, ...options }
    const { leaseDurationMs, renewDeadlineMs, retryPeriodMs } = this.#options
    if (!(leaseDurationMs > renewDeadlineMs && renewDeadlineMs > retryPeriodMs && retryPeriodMs > 0)) {
      throw new RangeError('leader election needs leaseDurationMs > renewDeadlineMs > retryPeriodMs > 0')
    }
    this.#lock = new LeaseLock(this.#options)
    this.#log = this.#options.log.child({ lease: options.name, identity: options.identity })
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#becomeLeader(signal)
    if (signal.aborted) await this.#release()
    else await this.#lead(signal)
  }

  async #becomeLeader(signal: AbortSignal): Promise<void> {
    let seen = ''
    while (!signal.aborted) {
      if (await this.#attemptWhile(signal)) return
      if (this.#lock.holder() !== seen) this.#log.info({ leader: this.#lock.holder() }, 'another process leads')
      seen = this.#lock.holder()
      await this.#options.clock.after(this.#pause(), signal)
    }
  }

  /**
   * Makes one attempt to take the Lease. If the signal aborts meanwhile, it still waits briefly for the response,
   * because the attempt may have taken a Lease that must then be released.
   */
  async #attemptWhile(signal: AbortSignal): Promise<boolean | undefined> {
    const answered = new AbortController()
    const attempt = this.#attempt().finally(() => answered.abort())
    const held = await untilAborted(attempt, signal)
    if (signal.aborted) await this.#options.clock.after(this.#options.retryPeriodMs, answered.signal)
    return held
  }

  /**
   * Tries to take or renew the Lease. Returns whether this process holds it, or undefined if the request failed and the
   * holder is unknown.
   */
  async #attempt(): Promise<boolean | undefined> {
    try {
      return await this.#lock.tryHold()
    } catch (error) {
      // These errors are expected when two candidates try to take the Lease at the same time.
      const isRace = isKubeError(error, 'Conflict', 'AlreadyExists')
      const fields = { err: error, code: isKubeError(error) ? error.code : undefined }
      if (isRace) this.#log.debug(fields, 'lost a race for the Lease')
      else this.#log.warn(fields, 'cannot take or renew the Lease')
      return undefined
    }
  }

  /** Returns the delay before the next attempt, with jitter so that candidates do not retry in lockstep. */
  #pause(): number {
    return this.#options.retryPeriodMs * (1 + this.#options.random() / 5)
  }

  async #lead(signal: AbortSignal): Promise<void> {
    this.#log.info({}, 'leading')
    const term = new Term(this.#options, signal, this.#lock)
    const renewals = this.#renewUntil(term)
    await term.ended
    await Promise.race([term.work, this.#options.clock.after(this.#options.drainTimeoutMs, term.workEnded)])
    term.close()
    await renewals
    if (term.reason === 'shutdown' && term.workEnded.aborted) await this.#release()
    if (term.failure !== undefined) throw term.failure.error
  }

  /**
   * Renews the Lease until the term is closed or the leadership is lost. Renewal continues while the work shuts down,
   * so that no other replica starts early. Once the term is closed, a pending response is not waited for.
   */
  async #renewUntil(term: Term): Promise<void> {
    const { clock, retryPeriodMs } = this.#options
    while (!term.closed.aborted) {
      const cancelDeadline = clock.setTimer(this.#lock.validForMs(), () => term.end('lost'))
      await clock.after(retryPeriodMs, term.closed)
      const held = term.closed.aborted ? undefined : await untilAborted(this.#attempt(), term.closed)
      cancelDeadline()
      if (held === false || this.#lock.validForMs() === 0) term.end('lost')
      if (term.reason === 'lost') return
    }
  }

  async #release(): Promise<void> {
    try {
      await this.#lock.release()
    } catch (error) {
      this.#log.warn({ err: error }, 'cannot release the Lease: the next leader has to wait until it expires')
    }
  }
}

/** One period of leadership, from `onStarted` until its work has stopped. */
class Term {
  readonly #leading = new AbortController()
  readonly #closed = new AbortController()
  readonly #workEnded = new AbortController()
  readonly #ended = Promise.withResolvers<void>()
  readonly #options: ResolvedOptions
  readonly work: Promise<void>
  reason: StopReason | undefined
  failure: { readonly error: unknown } | undefined

  constructor(options: ResolvedOptions, signal: AbortSignal, lock: LeaseLock) {
    this.#options = options
    const shutDown = (): void => this.end('shutdown')
    signal.addEventListener('abort', shutDown, { once: true })
    this.#closed.signal.addEventListener('abort', () => signal.removeEventListener('abort', shutDown), { once: true })
    this.work = this.#run(() => {
      if (!this.closed.aborted && lock.validForMs() === 0) this.end('lost')
      return this.reason === 'lost'
    })
  }

  /** A promise that resolves when the leadership ends. */
  get ended(): Promise<void> {
    return this.#ended.promise
  }

  /** A signal that aborts when the leader's work has ended. */
  get workEnded(): AbortSignal {
    return this.#workEnded.signal
  }

  /** A signal that aborts when the Lease should no longer be renewed. */
  get closed(): AbortSignal {
    return this.#closed.signal
  }

  close(): void {
    this.#closed.abort()
  }

  end(reason: StopReason): void {
    // `lost` overrides an earlier `shutdown`. A Lease that was lost during shutdown must not be released, because
    // another replica may hold it.
    if (reason === 'lost') this.reason = 'lost'
    if (this.#leading.signal.aborted) return
    this.reason = reason
    this.#options.log.info({ identity: this.#options.identity, reason }, 'no longer leading')
    this.#leading.abort()
    this.#options.onStopped?.(reason)
    this.#ended.resolve()
  }

  async #run(hasLost: () => boolean): Promise<void> {
    try {
      await this.#options.onStarted(this.#leading.signal, hasLost)
    } catch (error) {
      this.failure = { error }
      this.end('shutdown')
    } finally {
      this.#workEnded.abort()
    }
  }
}

function untilAborted<R>(promise: Promise<R>, signal: AbortSignal): Promise<R | undefined> {
  return new Promise((resolve, reject) => {
    const give = (): void => resolve(undefined)
    signal.addEventListener('abort', give, { once: true })
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', give))
  })
}

/**
 * Runs as a candidate, and then as the leader. Resolves when the signal has aborted or the leadership was lost. After a
 * loss, call it again to become a candidate again, or end the process.
 * @throws the error with which `onStarted` rejects, if it does.
 */
export function runLeaderElection(options: LeaderElectionOptions, signal: AbortSignal): Promise<void> {
  return new Election(options).run(signal)
}
