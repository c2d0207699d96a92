/** The Lease by which runs of `kobe node maintain` exclude each other. */
import { LEASES } from '../../api/builtin/coordination.ts'
import { errorMessage } from '../../base/error-message.ts'
import { RUN_OBJECT } from '../../core/maintain/record.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { LeaseLock } from '../../kube/election/lease-lock.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'

const TERM = { leaseDurationMs: 15_000, renewDeadlineMs: 10_000 }
const RENEW_MS = 2_000
const NO_ANSWER = 'the API server has not answered'
const POLL_MS = 500

export class RunLock {
  readonly identity: string
  /** Why this process must never act again. */
  lost: string | undefined
  /** Why the term has lapsed, if it has. */
  trouble = NO_ANSWER
  /** Runs before a lapsed term is renewed, because another run may have come and gone meanwhile. It may set `lost`. */
  confirm: (() => Promise<unknown>) | undefined
  /** Runs before that. Whatever made the term lapse may have left connections that deliver nothing. */
  reconnect: (() => Promise<void>) | undefined
  readonly #client: KubeClient
  readonly #clock: Clock
  readonly #lease: LeaseLock
  readonly #released = new AbortController()
  #renewals: Promise<void> | undefined
  #nextRenewal: Promise<void> | undefined

  constructor(client: KubeClient, identity: string, clock: Clock) {
    this.identity = identity
    this.#client = client
    this.#clock = clock
    this.#lease = new LeaseLock({ client, identity, clock, ...RUN_OBJECT, ...TERM })
  }

  get wasAcquired(): boolean {
    return this.#renewals !== undefined
  }

  get isHeld(): boolean {
    return this.lost === undefined && this.#lease.validForMs() > 0
  }

  /** Waits for the term of a silent holder to end. Returns the holder instead if it turns out to be alive. @throws KubeError */
  async acquire(signal: AbortSignal, onWait: (holder: string) => void): Promise<string | undefined> {
    let first: string | null | undefined
    while (!(await this.#tryHold())) {
      const { holderIdentity, renewTime } = (await getIfPresent(this.#client, LEASES, RUN_OBJECT))?.spec ?? {}
      if (holderIdentity && first === undefined) onWait(holderIdentity)
      first ??= renewTime
      if (holderIdentity && renewTime !== first) return holderIdentity
      await this.#clock.after(POLL_MS, signal)
      signal.throwIfAborted()
    }
    this.#renewals = this.#keepRenewing()
    return undefined
  }

  /** If the term has lapsed, as after a pause of this process, waits for attempts to renew it. The first may predate the pause. */
  async renewIfLapsed(): Promise<void> {
    for (let left = 2; left > 0 && !this.isHeld; left -= 1) await this.#nextRenewal
  }

  /** @throws KubeError, after which the Lease expires by itself */
  async release(): Promise<void> {
    this.#released.abort()
    if (!this.isHeld) return
    this.lost = 'the run has ended'
    await this.#renewals
    const lease = await getIfPresent(this.#client, LEASES, RUN_OBJECT)
    if (lease?.spec?.holderIdentity !== this.identity) return
    const { uid, resourceVersion = '' } = lease.metadata
    await this.#client.delete(LEASES, RUN_OBJECT, { uid, resourceVersion })
  }

  async #tryHold(): Promise<boolean> {
    try {
      return await this.#lease.tryHold()
    } catch (error) {
      if (isKubeError(error, 'Conflict', 'AlreadyExists')) return await this.#tryHold()
      throw error
    }
  }

  async #keepRenewing(): Promise<void> {
    const { signal } = this.#released
    while (this.lost === undefined && !signal.aborted) {
      this.#nextRenewal = this.#clock.after(RENEW_MS, signal).then(async () => {
        if (!signal.aborted) this.trouble = await this.#renew().then(() => NO_ANSWER, errorMessage)
      })
      await this.#nextRenewal
    }
  }

  async #renew(): Promise<void> {
    if (!this.isHeld) {
      await this.reconnect?.()
      await this.confirm?.()
    }
    if (this.lost !== undefined || (await this.#tryHold())) return
    if (this.#lease.holder() !== this.identity) this.lost = `${this.#lease.holder()} has taken the lock`
  }
}
