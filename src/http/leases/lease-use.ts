/**
 * Records proxied traffic as activity of leases, and open waits as activity of awaited requests. Each use is only noted
 * in memory. It is written to the lease's `lastHeartbeat` in the background, in a cycle of these steps:
 * - Pause: while the stored activity is recent, new requests and open streams cause no write.
 * - Store: one write records the latest use. Activity that any replica stores starts the next pause.
 * - Retry: a write that fails or times out is repeated for as long as the lease is active.
 * A replica that crashes loses the activity that it noted during its current pause.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { backoffMs, type Random } from '../../base/backoff.ts'
import { type ActivityWriter, idleTimeoutMs, isUncollected, recordPauseMs, usedStatus } from '../../core/lease/idle.ts'
import { isOver } from '../../core/lease/lease-state.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Log } from '../../kube/log.ts'
import { ApiError } from '../errors.ts'
import type { LeaseStore } from './lease-store.ts'
import type { LeaseWrites } from './lease-writes.ts'

export interface LeaseUse {
  /** Marks the start of a request, and returns a function that marks its end. Never blocks or throws. */
  begin(leaseName: string): () => void
  /** Writes the activity that is not stored yet, so that no lease is released as idle too early because a replica was replaced. */
  close(): Promise<void>
}

interface LeaseUseDeps {
  readonly clock: Clock
  readonly log: Log
  readonly store: Pick<LeaseStore, 'peek' | 'onAnyChange'>
  readonly writes: Pick<LeaseWrites, 'use' | 'collect'>
  /** The source of jitter for retries. Default `Math.random`. */
  readonly random?: Random
}

const FLUSH_MS = 2_000
const RETRY_MS = 1_000
const MAX_RETRY_MS = 10_000

export function createLeaseUse(deps: LeaseUseDeps): LeaseUse {
  const used = new Map<string, UsedLease>()
  const forget = (name: string): void => {
    used.get(name)?.close()
    used.delete(name)
  }
  const unsubscribe = deps.store.onAnyChange((name) => used.get(name)?.review())
  return {
    begin(name) {
      collectByUse(deps, name)
      const lease = used.getOrInsertComputed(name, () => new UsedLease(deps, name, () => forget(name)))
      return lease.begin()
    },
    async close() {
      unsubscribe()
      const flushed = Promise.all([...used.values()].map((lease) => lease.flush()))
      for (const name of [...used.keys()]) forget(name)
      const done = new AbortController()
      await Promise.race([flushed, deps.clock.after(FLUSH_MS, done.signal)])
      done.abort()
    },
  }
}

/** Counts a cluster that is in use as collected, because its token may have come from the Secret. */
function collectByUse({ store, writes, log }: LeaseUseDeps, name: string): void {
  const lease = store.peek(name)
  if (lease === undefined || !isUncollected(lease)) return
  writes.collect(lease).catch((err: unknown) => log.warn({ lease: name, err }, 'use of a lease cannot be stored'))
}

/** Tracks the activity of one lease, from its first use until a whole pause between writes passes without any use. */
class UsedLease {
  readonly #deps: LeaseUseDeps
  readonly #name: string
  readonly #forget: () => void
  /** The number of requests and streams in flight. */
  #open = 0
  /** Time of the last use that is not stored yet, in epoch milliseconds. */
  #unstored: number | undefined
  #seen: { readonly idleTimeout: number | undefined; readonly sign: string | undefined }
  /** The `lastHeartbeat` of this replica's latest write. */
  #storing: string | undefined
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

  /**
   * Handles a change of the lease: stops tracking it if it has ended, and reschedules the next write if its
   * `lastHeartbeat` or `idleTimeout` has changed.
   */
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

  async flush(): Promise<void> {
    const { store, writes, log } = this.#deps
    const lease = store.peek(this.#name)
    const at = this.#lastUnstoredUse()
    if (lease === undefined || recordPauseMs(lease, 'us', 0) === undefined || at === undefined) return
    await writes
      .use(lease, at)
      .catch((err: unknown) => log.warn({ lease: this.#name, err }, 'the last use of a lease cannot be stored'))
  }

  close(): void {
    this.#closed = true
    this.#stopTimer()
  }

  /** Starts the pause before the next write, after this or another replica has stored a new `lastHeartbeat`. */
  #heard(): void {
    const { sign } = this.#seen
    // The use noted here is dropped only if the stored time covers it, because another replica may have stored an older
    // use. The extra second allows for timestamps having whole seconds.
    if ((this.#unstored ?? 0) < (parseTimestamp(sign) ?? 0) + 1_000) this.#unstored = undefined
    this.#failures = 0
    this.#pause(this.#storing === sign ? 'us' : 'other')
  }

  #use(): void {
    if (this.#closed) return
    this.#unstored = this.#deps.clock.now()
    if (this.#timer === undefined) this.#pause('earlier')
  }

  #pause(storedBy: ActivityWriter): void {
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

  #lastUnstoredUse(): number | undefined {
    return this.#open > 0 ? this.#deps.clock.now() : this.#unstored
  }

  #store(): void {
    const { store, writes } = this.#deps
    const lease = store.peek(this.#name)
    const at = this.#lastUnstoredUse()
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
    this.#storing = sign
    // This timer repeats the write if it hangs. `review` replaces the timer as soon as the cache shows the write, even
    // if its response is lost.
    const patience = this.#storeAfter(this.#patienceMs())
    writes.use(lease, at).then(
      (stored) => {
        // Another replica stored activity first. If it did so within the same second, its timestamp equals this one, so
        // only this result shows who wrote it.
        if (!stored && !this.#closed) this.#pause('other')
      },
      (error: unknown) => {
        if (this.#timer === patience) this.#retry(error)
      },
    )
  }

  /** Returns how long to wait for a write before repeating it, which is normally a quarter of the idle timeout. */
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
    const maxMs = Math.min(MAX_RETRY_MS, this.#patienceMs())
    this.#storeAfter(backoffMs(this.#failures + 1, { baseMs: RETRY_MS, maxMs, random }))
    this.#failures += 1
  }
}

const lookAt = (lease: ClusterLease | undefined) => ({
  idleTimeout: lease && idleTimeoutMs(lease),
  sign: lease?.status?.lastHeartbeat,
})
