/**
 * Use of leased clusters as a sign of life, for leases with `idleTimeout`. What goes through the proxy only takes note of it
 * here; it is stored in the background:
 *   pause  the last sign of life is young enough; the first use after it, or a stream that is open, waits for the end of the pause
 *   store  one write; any sign of life that is stored, by whomever, begins the next pause
 *   retry  the write failed or was not answered: again soon, for as long as the lease lives
 * A replica that dies loses what it has noted since its last pause began.
 */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { recordPauseMs, type SignStoredBy, usedStatus } from '../../core/lease/idle.ts'
import { isOver } from '../../core/lease/lease-state.ts'
import { backoffMs, type Random } from '../../kube/backoff.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Log } from '../../kube/log.ts'
import { ApiError } from '../errors.ts'
import type { LeaseStore } from './lease-store.ts'
import type { LeaseWrites } from './lease-writes.ts'

export interface LeaseUse {
  /** Something that may be forwarded begins; the answer ends it. Neither waits nor throws. */
  begin(leaseName: string): () => void
  close(): void
}

export interface LeaseUseDeps {
  readonly clock: Clock
  readonly log: Log
  readonly store: Pick<LeaseStore, 'peek' | 'onAnyChange'>
  readonly writes: Pick<LeaseWrites, 'use'>
  /** Default `Math.random`. */
  readonly random?: Random
}

const RETRY_MS = 1_000
const LONGEST_RETRY_MS = 10_000

export function createLeaseUse(deps: LeaseUseDeps): LeaseUse {
  const used = new Map<string, UsedLease>()
  const forget = (name: string): void => {
    used.get(name)?.close()
    used.delete(name)
  }
  const unsubscribe = deps.store.onAnyChange((name) => used.get(name)?.review())
  return {
    begin(name) {
      const lease = used.get(name) ?? new UsedLease(deps, name, () => forget(name))
      used.set(name, lease)
      return lease.begin()
    },
    close() {
      unsubscribe()
      for (const name of [...used.keys()]) forget(name)
    },
  }
}

/** One lease, from a use on until a pause has gone by without any. */
class UsedLease {
  readonly #deps: LeaseUseDeps
  readonly #name: string
  readonly #forget: () => void
  /** Requests and streams under way. */
  #open = 0
  /** When it was last used, as far as that is not stored; epoch milliseconds. */
  #unstored: number | undefined
  #seen: { readonly idleTimeout: string | undefined; readonly sign: string | undefined }
  #storing: { readonly at: number; readonly sign: string } | undefined
  #failures = 0
  #timer: { cancel(): void } | undefined
  #closed = false

  constructor(deps: LeaseUseDeps, name: string, forget: () => void) {
    this.#deps = deps
    this.#name = name
    this.#forget = forget
    this.#seen = lookAt(deps.store.peek(name))
  }

  begin(): () => void {
    this.#open += 1
    this.#use()
    return () => {
      this.#open -= 1
      this.#use()
    }
  }

  /** The lease has changed. */
  review(): void {
    const lease = this.#deps.store.peek(this.#name)
    if (lease === undefined || isOver(lease)) {
      this.#forget()
      return
    }
    const before = this.#seen
    this.#seen = lookAt(lease)
    if (before.sign !== this.#seen.sign) this.#heard()
    else if (before.idleTimeout !== this.#seen.idleTimeout) this.#pause('us')
  }

  close(): void {
    this.#closed = true
    this.#stopTimer()
  }

  /** A sign of life was stored. */
  #heard(): void {
    const own = this.#storing?.sign === this.#seen.sign ? this.#storing : undefined
    if (own === undefined || own.at >= (this.#unstored ?? 0)) this.#unstored = undefined
    this.#failures = 0
    this.#pause(own === undefined ? 'other' : 'us')
  }

  #use(): void {
    if (this.#closed) return
    this.#unstored = this.#deps.clock.now()
    if (this.#timer === undefined) this.#pause('earlier')
  }

  #pause(storedBy: SignStoredBy): void {
    const lease = this.#deps.store.peek(this.#name)
    const ms = lease === undefined ? undefined : recordPauseMs(lease, storedBy, this.#deps.clock.now())
    if (ms !== undefined) this.#storeAfter(ms)
    else if (this.#open === 0) this.#forget()
    else this.#stopTimer()
  }

  #stopTimer(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #storeAfter(ms: number): object {
    this.#stopTimer()
    const timer = { cancel: this.#deps.clock.setTimer(ms, () => this.#store()) }
    this.#timer = timer
    return timer
  }

  #store(): void {
    const { clock, store, writes } = this.#deps
    const lease = store.peek(this.#name)
    const at = this.#open > 0 ? clock.now() : this.#unstored
    if (lease === undefined || at === undefined) {
      this.#forget()
      return
    }
    const sign = usedStatus(lease, at)?.lastHeartbeat
    if (sign === undefined) {
      this.#unstored = undefined
      this.#pause('us')
      return
    }
    this.#storing = { at, sign }
    // What is stored is heard of by `review`, which ends this wait. An answer that does not come is not waited for.
    const patience = this.#storeAfter(this.#patienceMs())
    writes.use(lease, at).then(
      (stored) => {
        // Both of the same second: only the answer tells whose it is.
        if (!stored && !this.#closed) this.#pause('other')
      },
      (error: unknown) => {
        if (this.#timer === patience) this.#retry(error)
      },
    )
  }

  /** A quarter of the idle timeout. */
  #patienceMs(): number {
    const { store, clock } = this.#deps
    const lease = store.peek(this.#name)
    return (lease && recordPauseMs(lease, 'us', clock.now())) ?? RETRY_MS
  }

  #retry(error: unknown): void {
    if (error instanceof ApiError && error.reason === 'lease_not_found') {
      this.#forget()
      return
    }
    const { log, random = Math.random } = this.#deps
    if (this.#failures === 0)
      log.warn({ lease: this.#name, err: error }, 'use of a lease cannot be stored, trying again')
    const maxMs = Math.min(LONGEST_RETRY_MS, this.#patienceMs())
    this.#storeAfter(backoffMs(this.#failures, { baseMs: RETRY_MS, maxMs, random }))
    this.#failures += 1
  }
}

const lookAt = (lease: ClusterLease | undefined) => ({
  idleTimeout: lease?.spec.idleTimeout,
  sign: lease?.status?.lastHeartbeat,
})
