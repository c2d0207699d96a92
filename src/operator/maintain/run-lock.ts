/** Holds the Kubernetes Lease that lets only one `kobe node maintain` or `kobe node retire` run on a cluster at a time. */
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
  /** The reason why the lock is lost for good. Once it is set, this process must not change the cluster again. */
  lost: string | undefined
  /** Why the Lease could not be renewed. It is meaningful only while `isHeld` is false. */
  trouble = NO_ANSWER
  /** Runs before an expired Lease is renewed, to check that no other run has come and gone in the meantime. It may set `lost`. */
  confirm: (() => Promise<unknown>) | undefined
  /**
   * Runs before `confirm` when the Lease has expired. Whatever prevented the renewal may have left dead connections
   * that must be replaced.
   */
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

  /**
   * Acquires the lock, and waits for the Lease to expire if its holder has stopped renewing it. If the holder turns out
   * to be alive, returns its identity without acquiring the lock.
   * @throws KubeError if a request fails
   */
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

  /**
   * Waits for up to two renewal attempts if the Lease has expired, as it does when this process is suspended. One is
   * not enough, because the first attempt may have started before the suspension.
   */
  async renewIfLapsed(): Promise<void> {
    for (let left = 2; left > 0 && !this.isHeld; left -= 1) await this.#nextRenewal
  }

  /**
   * Stops renewing the Lease, and deletes it if this process still holds it.
   * @throws KubeError if the deletion fails, in which case the Lease expires by itself
   */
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
