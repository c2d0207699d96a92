/**
 * Takes, renews and releases a `coordination.k8s.io/v1` Lease for one candidate in a leader election.
 *
 * Clocks of different machines are never compared. A candidate measures how long it has seen the Lease unchanged, while
 * the holder counts from BEFORE it sent its last successful write. The holder's term therefore ends before a candidate
 * sees the Lease expire. Each update has the Lease's resourceVersion as a precondition.
 */
import { type CoordinationLease, LEASES } from '../../api/builtin/coordination.ts'
import type { Draft } from '../../api/resource.ts'
import type { KubeClient } from '../client/client.ts'
import type { Clock } from '../clock.ts'
import { isKubeError } from '../errors.ts'

interface LeaseLockOptions {
  readonly client: KubeClient
  readonly namespace: string
  readonly name: string
  /** This candidate's name in the Lease, which must be unique for each process. */
  readonly identity: string
  readonly clock: Clock
  /** How long other candidates wait after the last renewal that they saw before they take over. */
  readonly leaseDurationMs: number
  /** How long the holder may keep leading after its last renewal. It must be shorter than `leaseDurationMs`. */
  readonly renewDeadlineMs: number
  readonly hasExited?: (holder: string) => Promise<boolean>
}

/** One moment, as read from both clocks. The larger elapsed time counts, because the monotonic clock stops while a machine is suspended. */
interface ClockReading {
  readonly wall: number
  readonly monotonic: number
}

/** Formats a time as RFC 3339 with microseconds, which the API server requires for `MicroTime` fields. */
export function microTime(epochMs: number): string {
  return `${new Date(epochMs).toISOString().slice(0, -1)}000Z`
}

export class LeaseLock {
  readonly #options: LeaseLockOptions
  /** The Lease as it was last read or written. */
  #record: CoordinationLease | undefined
  /** The monotonic time at which the current version of the Lease was first seen. */
  #seenAt = 0
  /** Whether `#record` matches the server as of the last request. It is false after a failed attempt, so that the Lease is read again. */
  #isCurrent = false
  #renewedAt: ClockReading | undefined

  constructor(options: LeaseLockOptions) {
    this.#options = options
  }

  /** Returns how much longer this candidate may act as the holder without another renewal, or 0 if it may not. */
  validForMs(): number {
    if (this.#renewedAt === undefined) return 0
    const { clock, renewDeadlineMs } = this.#options
    const past = Math.max(clock.now() - this.#renewedAt.wall, clock.monotonic() - this.#renewedAt.monotonic)
    return Math.max(0, renewDeadlineMs - past)
  }

  /** Returns the Lease as it was last read or written. */
  lease(): CoordinationLease | undefined {
    return this.#record
  }

  /** Returns the identity of the holder that was last seen, or an empty string if there is none. */
  holder(): string {
    return this.#record?.spec?.holderIdentity ?? ''
  }

  /**
   * Takes or renews the Lease. Returns false if another candidate holds it, or if the write took longer than the
   * renewal deadline.
   * @throws KubeError if a request fails, so that the outcome is unknown.
   */
  async tryHold(): Promise<boolean> {
    const { clock } = this.#options
    try {
      const isOurs = this.#isCurrent && this.holder() === this.#options.identity
      const seen = this.#record?.metadata.resourceVersion
      if (!isOurs) await this.#read()
      if (this.#isHeldByOther() && !(await this.#isAbandoned(seen))) {
        this.#renewedAt = undefined
        return false
      }
      const before = { wall: clock.now(), monotonic: clock.monotonic() }
      await this.#write(this.#options.identity)
      this.#renewedAt = before
      return this.validForMs() > 0
    } catch (error) {
      this.#isCurrent = false
      throw error
    }
  }

  /**
   * Releases the Lease, so that the next candidate can take over immediately. Call it only after all of the leader's
   * work has stopped.
   * @throws KubeError if the write fails.
   */
  async release(): Promise<void> {
    this.#renewedAt = undefined
    if (this.holder() !== this.#options.identity) return
    await this.#write('')
  }

  async #read(): Promise<void> {
    const { client, namespace, name, clock } = this.#options
    try {
      const lease = await client.get(LEASES, { namespace, name })
      if (lease.metadata.resourceVersion !== this.#record?.metadata.resourceVersion) this.#seenAt = clock.monotonic()
      this.#record = lease
    } catch (error) {
      if (!isKubeError(error, 'NotFound')) throw error
      // The Lease was deleted, but its holder may not know that yet. The old record is kept until it expires, so that
      // this candidate does not take over while that holder still leads.
      if (this.#isHeldByOther()) return
      this.#record = undefined
    }
    this.#isCurrent = true
  }

  /**
   * Reports whether the holder's process has exited. `hasExited` is asked only if the holder has not renewed the Lease
   * since the previous attempt.
   */
  async #isAbandoned(seen: string | undefined): Promise<boolean> {
    return seen === this.#record?.metadata.resourceVersion && (await this.#options.hasExited?.(this.holder())) === true
  }

  #isHeldByOther(): boolean {
    const holder = this.holder()
    if (holder === '' || holder === this.#options.identity) return false
    const promised = (this.#record?.spec?.leaseDurationSeconds ?? 0) * 1000
    const duration = Math.max(promised, this.#options.leaseDurationMs)
    return this.#options.clock.monotonic() - this.#seenAt < duration
  }

  async #write(holder: string): Promise<void> {
    const { client, namespace, name, clock } = this.#options
    const next: Draft<CoordinationLease> = {
      metadata: this.#record?.metadata ?? { namespace, name },
      spec: this.#specFor(holder),
    }
    this.#record = await (this.#record === undefined ? client.create(LEASES, next) : client.replace(LEASES, next))
    this.#seenAt = clock.monotonic()
    this.#isCurrent = true
  }

  #specFor(holder: string): NonNullable<CoordinationLease['spec']> {
    const now = microTime(this.#options.clock.now())
    const before = this.#record?.spec
    const isSame = before?.holderIdentity === holder
    const transitions = before?.leaseTransitions ?? 0
    return {
      holderIdentity: holder,
      // A released Lease gets a duration of one second, so that candidates that ignore the empty holder also see it expire at once.
      leaseDurationSeconds: holder === '' ? 1 : Math.ceil(this.#options.leaseDurationMs / 1000),
      acquireTime: isSame ? (before?.acquireTime ?? now) : now,
      renewTime: now,
      leaseTransitions: this.#record === undefined || isSame || holder === '' ? transitions : transitions + 1,
    }
  }
}
