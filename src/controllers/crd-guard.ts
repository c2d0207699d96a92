/**
 * Pauses a group of controllers while a CRD is older than the operator. An API server silently drops the fields that its CRD
 * lacks, and decisions made from what is left would destroy clusters that are in use. `writeStatus` detects the loss; the guard
 * reports it and repeats the write as a dry run until the fields are kept. It needs no permission on CRDs.
 */
import type { KubeObject } from '../api/resource.ts'
import { Reason } from '../api/v1alpha1/reasons.ts'
import { withCrdOutdated } from '../core/crd-outdated.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { refOf } from '../kube/client/request-path.ts'
import type { Clock } from '../kube/clock.ts'
import type { Reconcile } from '../kube/controller/controller.ts'
import { ignoreLostRace, isKubeError } from '../kube/errors.ts'
import type { EventRecorder } from '../kube/events/event-recorder.ts'
import { fencedStatusPatch } from '../kube/fenced-patch.ts'
import { getIfPresent } from '../kube/get-if-present.ts'
import type { Log } from '../kube/log.ts'
import { objectKey } from '../kube/object-key.ts'
import { prunedFields, StatusPrunedError } from '../kube/pruned-status.ts'

export interface CrdGuard {
  /** Returns a message with the missing fields and the command that upgrades the CRD, or undefined if no field has been dropped. */
  problem(): string | undefined
  /** Checks whether the CRD has been upgraded, and then returns the same as `problem`. */
  recheck(): Promise<string | undefined>
  report(error: StatusPrunedError): void
  /** Wraps a reconciler that keeps running while a CRD is outdated. Its planner reads `problem` and decides which work may continue. */
  monitor(reconcile: Reconcile): Reconcile
  /** Wraps a reconciler that must not run while a CRD is outdated. An object whose status lost fields gets a Stalled condition. */
  suspend(reconcile: Reconcile): Reconcile
  /** Calls the listener when a CRD is first found to be outdated. Returns a function that unsubscribes. */
  onProblem(listener: () => void): () => void
}

interface CrdGuardDeps {
  readonly client: KubeClient
  readonly clock: Clock
  readonly log: Log
  readonly recorder: EventRecorder
}

interface PrunedWrite {
  readonly error: StatusPrunedError
  /** The object as stored by our last write. Its resourceVersion is the precondition of the write that restores the dropped fields. */
  stored: KubeObject
}

const RECHECK_MS = 2_000

class PrunedWrites implements CrdGuard {
  readonly #deps: CrdGuardDeps
  /** The first pruned write of each object, by UID. */
  readonly #writes = new Map<string, PrunedWrite>()
  readonly #listeners = new Set<() => void>()
  #recheckAt = 0

  constructor(deps: CrdGuardDeps) {
    this.#deps = deps
  }

  problem(): string | undefined {
    return this.#writes.size === 0 ? undefined : this.#writes.values().next().value?.error.message
  }

  report(error: StatusPrunedError): void {
    const { type, stored, message } = error
    if (this.#writes.has(stored.metadata.uid)) return
    this.#writes.set(stored.metadata.uid, { error, stored })
    this.#deps.log.error({ [type.kind]: objectKey(stored), reason: Reason.CrdOutdated }, message)
    this.#deps.recorder.record(stored, { type: 'Warning', reason: Reason.CrdOutdated, message })
    if (this.#writes.size === 1) for (const listener of this.#listeners) listener()
  }

  async recheck(): Promise<string | undefined> {
    const { clock, log } = this.#deps
    if (this.#writes.size === 0 || clock.monotonic() < this.#recheckAt) return this.problem()
    this.#recheckAt = clock.monotonic() + RECHECK_MS
    for (const [uid, write] of this.#writes) {
      if (!(await this.#restore(write))) return this.problem()
      this.#writes.delete(uid)
    }
    log.info({}, 'no status field is being dropped any more; resuming')
    return undefined
  }

  monitor(reconcile: Reconcile): Reconcile {
    return async (key, signal) => {
      const wasPaused = this.#writes.size > 0 && (await this.recheck()) !== undefined
      try {
        const result = await reconcile(key, signal)
        if (!wasPaused && this.#writes.size === 0) return result
      } catch (error) {
        if (!(error instanceof StatusPrunedError)) throw error
        this.report(error)
      }
      return { requeueAfterMs: RECHECK_MS }
    }
  }

  suspend(reconcile: Reconcile): Reconcile {
    return this.monitor((key, signal) => (this.#writes.size === 0 ? reconcile(key, signal) : this.#markStalled(key)))
  }

  onProblem(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * Sets the Stalled condition on an object whose status has already lost fields. Other objects are not written,
   * because any write would prune the fields that are still stored in them.
   */
  async #markStalled(key: string): Promise<void> {
    for (const write of this.#writes.values()) {
      if (objectKey(write.stored) !== key) continue
      const { client, clock } = this.#deps
      const { type, message } = write.error
      const current: StatusPrunedError['stored'] | undefined = await getIfPresent(client, type, refOf(write.stored))
      if (current === undefined || current.metadata.uid !== write.stored.metadata.uid) continue
      // A reconcile that was already running may have written the object since. The condition is still added, but
      // `write.stored` then keeps the older resourceVersion, so that restoring the fields cannot overwrite that newer
      // status.
      const isLatest = current.metadata.resourceVersion === write.stored.metadata.resourceVersion
      const target = isLatest ? write : { ...write, stored: current }
      await this.#patch(target, withCrdOutdated(current, current.status ?? {}, message, clock.now()))
    }
  }

  /**
   * Repeats a pruned status write if a dry run shows that the CRD now keeps its fields. Returns false if they are still
   * dropped, or the dry run fails.
   */
  async #restore(write: PrunedWrite): Promise<boolean> {
    const { type, stored, status } = write.error
    try {
      const patch = { type: 'merge', body: { status } } as const
      const result = await this.#deps.client.patch(type, refOf(stored), patch, { subresource: 'status', dryRun: true })
      if (prunedFields(status, result).length > 0) return false
      await this.#patch(write, status)
      return true
    } catch (error) {
      // This object is gone or its status is rejected, so it cannot test the CRD. If the CRD is still outdated, the
      // next status write detects that.
      if (isKubeError(error, 'NotFound', 'Invalid')) return true
      if (!isKubeError(error)) throw error
      this.#deps.log.warn({ err: error }, 'cannot check whether the CRDs have been upgraded')
      return false
    }
  }

  async #patch(write: PrunedWrite, status: object): Promise<void> {
    const patch = fencedStatusPatch(write.stored, status)
    if (patch === undefined) return
    // If the object was written in the meantime, that write stands. The next reconcile fills in whatever is missing.
    await ignoreLostRace(async () => {
      write.stored = await this.#deps.client.patch(write.error.type, refOf(write.stored), patch, {
        subresource: 'status',
      })
    })
  }
}

export const createCrdGuard = (deps: CrdGuardDeps): CrdGuard => new PrunedWrites(deps)
