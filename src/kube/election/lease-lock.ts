/**
 * One candidate's view of a `coordination.k8s.io/v1` Lease.
 *
 * Clocks of different machines are never compared. A candidate measures how long it has seen the record unchanged; the
 * holder counts from BEFORE it sent its last successful write. So the holder's term always ends before another can start.
 * Each write is fenced by resourceVersion.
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
  /** Unique per process. */
  readonly identity: string
  readonly clock: Clock
  /** How long others wait after the last renewal they saw. */
  readonly leaseDurationMs: number
  /** How long the holder relies on its last renewal. Shorter than `leaseDurationMs`. */
  readonly renewDeadlineMs: number
  readonly hasExited?: (holder: string) => Promise<boolean>
}

/** Both clocks are kept and the larger elapsed time counts, because suspending a machine stops the monotonic one. */
interface ClockReading {
  readonly wall: number
  readonly monotonic: number
}

/** RFC 3339 with microseconds, as the API wants it. */
export function microTime(epochMs: number): string {
  return `${new Date(epochMs).toISOString().slice(0, -1)}000Z`
}

export class LeaseLock {
  readonly #options: LeaseLockOptions
  /** The last record that was read or written. */
  #record: CoordinationLease | undefined
  /** When the current record was first seen (monotonic). */
  #seenAt = 0
  /** False after any failure, when the server's state is unknown. */
  #isCurrent = false
  #renewedAt: ClockReading | undefined

  constructor(options: LeaseLockOptions) {
    this.#options = options
  }

  /** For how long this candidate may act as the holder without another renewal; 0 when it may not. */
  validForMs(): number {
    if (this.#renewedAt === undefined) return 0
    const { clock, renewDeadlineMs } = this.#options
    const past = Math.max(clock.now() - this.#renewedAt.wall, clock.monotonic() - this.#renewedAt.monotonic)
    return Math.max(0, renewDeadlineMs - past)
  }

  /** The last seen holder; empty if there is none. */
  holder(): string {
    return this.#record?.spec?.holderIdentity ?? ''
  }

  /** Acquires or renews the Lease; false if someone else holds it. @throws KubeError if the outcome is unknown */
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

  /** Lets the next candidate take over immediately. Call only after all work has stopped. @throws KubeError */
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
      // The Lease was deleted, but its holder does not know yet, so its term continues.
      if (this.#isHeldByOther()) return
      this.#record = undefined
    }
    this.#isCurrent = true
  }

  /** Asks only about a holder that has not renewed since the previous attempt. */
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
      // A released lease ends at once for candidates that look at its duration only.
      leaseDurationSeconds: holder === '' ? 1 : Math.ceil(this.#options.leaseDurationMs / 1000),
      acquireTime: isSame ? (before?.acquireTime ?? now) : now,
      renewTime: now,
      leaseTransitions: this.#record === undefined || isSame || holder === '' ? transitions : transitions + 1,
    }
  }
}
