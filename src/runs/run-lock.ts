/** Holds the Kubernetes Lease that lets only one `kobe node maintain` or `kobe node retire` run on a cluster at a time. */

import { type CoordinationLease, LEASES } from '../api/builtin/coordination.ts'
import { CONFIG_MAPS } from '../api/builtin/core.ts'
import { Annotation } from '../api/v1alpha1/labels.ts'
import { errorMessage } from '../base/error-message.ts'
import { type Interventions, interventionsOf } from '../core/maintain/record/interventions.ts'
import { RUN_OBJECT } from '../core/maintain/record/record.ts'
import type { LeaseSighting } from '../core/maintain/record/run-life.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { whileWaitingAfter } from '../kube/client/connection.ts'
import type { Clock } from '../kube/clock.ts'
import { LeaseLock } from '../kube/election/lease-lock.ts'
import { isKubeError } from '../kube/errors.ts'
import { getIfPresent } from '../kube/get-if-present.ts'

const TERM = { leaseDurationMs: 15_000, renewDeadlineMs: 10_000 }
const RENEW_MS = 2_000
const NO_ANSWER = 'the API server has not answered'
const POLL_MS = 500

const describeTrouble = (error: unknown): string => errorMessage(error) + whileWaitingAfter(error)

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
  /** The silent process from which this one has taken the Lease. */
  #former: Pick<LeaseContent, 'holder' | 'renewTime'> | undefined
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

  /** Returns the requests to this process, as of the last renewal. A write to the Lease makes that renewal read it again. */
  get requests(): Interventions {
    const { freezes, cancel } = interventionsOf(this.#lease.lease())
    return cancel?.holder === this.identity ? { freezes, cancel } : { freezes }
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
      this.#former = holderIdentity ? { holder: holderIdentity, renewTime } : undefined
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
   * Stops renewing the Lease, and deletes it if this process still holds it. A Lease with freezes stays, without a holder.
   * A process that has left the run's record as it was, such as a refused resume, hands the Lease back to its silent
   * holder. Otherwise that process would count as ended while its commands may go on.
   * @throws KubeError if the deletion fails, in which case the Lease expires by itself
   */
  async release(): Promise<void> {
    this.#released.abort()
    if (!this.isHeld) return
    this.lost = 'the run has ended'
    await this.#renewals
    const record = this.#former && (await getIfPresent(this.#client, CONFIG_MAPS, RUN_OBJECT))
    const former = record && record.data?.['writer'] !== this.identity ? this.#former : undefined
    await updateLease(this.#client, (holder, requests) => {
      if (holder !== this.identity) return undefined
      const { cancel: _spent, ...lasting } = requests
      return former ? { ...former, requests } : { holder: '', requests: lasting }
    })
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
        if (!signal.aborted) this.trouble = await this.#renew().then(() => NO_ANSWER, describeTrouble)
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

interface LeaseContent {
  readonly holder: string
  readonly renewTime?: string | null | undefined
  readonly requests: Interventions
}

/**
 * Writes what `change` returns to the Lease, and asks it again after a conflict. The Lease exists only while it has a
 * holder, a freeze or a blocked change. Nothing is written if `change` returns undefined.
 * @throws KubeError if a request fails
 */
export async function updateLease(
  client: KubeClient,
  change: (holder: string, requests: Interventions) => LeaseContent | undefined,
): Promise<void> {
  for (;;) {
    const lease = await getIfPresent(client, LEASES, RUN_OBJECT)
    const content = change(lease?.spec?.holderIdentity ?? '', interventionsOf(lease))
    try {
      return content && (await writeLease(client, lease, content))
    } catch (error) {
      const isOutdated = isKubeError(error, 'Conflict', 'AlreadyExists') || (lease && isKubeError(error, 'NotFound'))
      if (!isOutdated) throw error
    }
  }
}

async function writeLease(
  client: KubeClient,
  lease: CoordinationLease | undefined,
  { holder, renewTime, requests }: LeaseContent,
): Promise<void> {
  const isNeeded = holder !== '' || requests.freezes.length > 0 || !!requests.blocked?.length
  const annotations = { ...lease?.metadata.annotations, [Annotation.runRequests]: JSON.stringify(requests) }
  const spec = { ...lease?.spec, holderIdentity: holder, ...(renewTime && { renewTime }) }
  if (lease === undefined) {
    if (isNeeded) await client.create(LEASES, { metadata: { ...RUN_OBJECT, annotations }, spec })
    return
  }
  const { uid, resourceVersion = '' } = lease.metadata
  if (isNeeded) await client.replace(LEASES, { metadata: { ...lease.metadata, annotations }, spec })
  else await client.delete(LEASES, RUN_OBJECT, { uid, resourceVersion })
}

export interface Presence extends LeaseSighting {
  readonly requests: Interventions
}

/**
 * Finds out whether a run answers, by waiting for a renewal of its Lease, because an earlier release stores the time of
 * its own machine there. That takes two renewal periods for a run that is silent.
 * @throws KubeError if a request fails
 */
export async function observePresence(
  client: KubeClient,
  { clock, signal }: { clock: Clock; signal: AbortSignal },
): Promise<Presence> {
  const first = await getIfPresent(client, LEASES, RUN_OBJECT)
  const deadline = clock.monotonic() + 2 * RENEW_MS + POLL_MS
  let lease = first
  const isInDoubt = (): boolean => !!lease?.spec?.holderIdentity && lease.spec.renewTime === first?.spec?.renewTime
  while (isInDoubt() && clock.monotonic() < deadline) {
    await clock.after(POLL_MS, signal)
    signal.throwIfAborted()
    lease = await getIfPresent(client, LEASES, RUN_OBJECT)
  }
  const holder = lease?.spec?.holderIdentity || undefined
  const requests = interventionsOf(lease)
  if (holder === undefined || !isInDoubt()) return { live: holder, requests }
  return { live: undefined, silent: { holder, lastRenewal: lease?.spec?.renewTime ?? undefined }, requests }
}
