/**
 * Collects each pool's lease outcomes (reported job results and queue timeouts) until the pool's status has counted
 * them. They are taken from watch events, because an ended lease may be deleted before the pool's next reconcile. A
 * crash loses the outcomes of about the last second.
 */

import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { whyEnded } from '../../core/lease/trouble.ts'
import type { LeaseReports } from '../../core/pool/observed.ts'
import type { Change } from '../../kube/cache/informer-store.ts'
import { keyOf } from '../../kube/object-key.ts'

export class LeaseTally {
  readonly #reports = new Map<string, LeaseReports>()

  see({ object, old }: Change<ClusterLease>): void {
    // A lease without an old version is skipped. It is new, or it comes from the initial list and the previous process has counted it.
    if (old === undefined) return
    const specHash = (object.status?.binding ?? old.status?.binding)?.instanceSpecDigest
    const result = old.status?.job === undefined ? object.status?.job : undefined
    const added = specHash !== undefined && result !== undefined ? [{ specHash, result }] : []
    const hasTimedOut = whyEnded(old) === undefined && whyEnded(object)?.reason === Reason.QueueTimeout
    if (added.length === 0 && !hasTimedOut) return
    const key = keyOf(object.metadata.namespace, object.spec.poolRef)
    const { jobs = [], queueTimeouts = 0 } = this.of(key) ?? {}
    this.#reports.set(key, { jobs: [...jobs, ...added], queueTimeouts: queueTimeouts + Number(hasTimedOut) })
  }

  of(key: string): LeaseReports | undefined {
    return this.#reports.get(key)
  }

  /** Removes the outcomes that the pool's status has now counted. `counted` is the result of an earlier call of `of`. */
  settle(key: string, counted: LeaseReports | undefined): void {
    const all = this.of(key)
    if (all === counted) this.forget(key)
    else if (all !== undefined && counted !== undefined)
      this.#reports.set(key, {
        jobs: all.jobs.slice(counted.jobs.length),
        queueTimeouts: all.queueTimeouts - counted.queueTimeouts,
      })
  }

  forget(key: string): void {
    this.#reports.delete(key)
  }
}
