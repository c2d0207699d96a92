/** The input of `planLease`. */
import type { ConfigMap } from '../../api/builtin/core.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool, PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import type { LeasePolicy } from '../access/lease-grant.ts'
import type { Inspection } from '../cleanup/inspection.ts'
import type { CaptureState } from './diagnostics.ts'
import type { LastServed } from './queue.ts'
import type { LastProbe, QueueView } from './queue-view.ts'

/**
 * The instance that the lease's `status.binding` names, matched by UID. The cached instance is trusted if it has this
 * lease's binding or is free. Otherwise the cache may lag behind Kobe's own write, so the instance is read from the API
 * server. `absent` comes from such a read, or from a deletion that the cache has seen.
 */
export type BoundInstance =
  | { readonly state: 'none' }
  | { readonly state: 'found'; readonly instance: ClusterInstance }
  | { readonly state: 'absent' }

/** What the planner knows about the team of a Pending lease that has no place yet. */
export interface TeamStanding {
  /** Whether leases that have not ended hold all of the team's clusters. */
  readonly isFull: boolean
  /** The place for this lease, or undefined if none is left. `orphan` has that place's name but no lease, and must go first. */
  readonly vacancy: { readonly number: number; readonly orphan: ConfigMap | undefined } | undefined
}

export interface LeaseObserved {
  /** A message that names the missing fields and the upgrade command. It is set while an outdated CRD prunes status fields. */
  readonly crdProblem?: string | undefined
  readonly lease: ClusterLease
  /** The pool that `spec.poolRef` names, or undefined if it does not exist. */
  readonly pool: ClusterPool | undefined
  /**
   * Every Pending lease of the pool, including this one. It may be empty if this lease is not Pending. The queue is
   * computed from these leases and is not stored.
   */
  readonly pending: readonly ClusterLease[]
  /** Every instance of the pool. */
  readonly instances: readonly ClusterInstance[]
  /**
   * The UIDs of the members that leases are using or have used (see `takenBy`), whatever the members' own status says.
   * It defaults to an empty set.
   */
  readonly taken?: ReadonlySet<string>
  /** The view of `pending` and `instances` that the pool's leases share. If absent, the planner builds its own. */
  readonly queue?: QueueView | undefined
  /** True if this process has chosen the `bound` instance for the lease and has not finished binding it. */
  readonly isBinding?: boolean
  readonly bound: BoundInstance
  /** The latest health probe of each member, keyed by instance UID. */
  readonly probes: ReadonlyMap<string, LastProbe>
  /**
   * When each requester and team was last given a member, in epoch milliseconds. It is only a hint for the queue order, and
   * an unknown requester counts as never served.
   */
  readonly lastServed: LastServed
  /**
   * The backend of the revision that the pool serves, which can differ from the spec's while the pool is pinned or
   * paused. It defaults to the backend in the pool's spec.
   */
  readonly servingBackend?: PoolSpec['backend'] | undefined
  /** Whether the backend of the pool can prove a cleanup. */
  readonly supportsVerifiedDestroy: boolean
  /** The lease that `spec.from` names, if this lease is a fork. `supportsFork` says whether the pool's backend can copy its cluster. */
  readonly source?: ClusterLease | undefined
  readonly supportsFork?: boolean
  /** The inspection of the free member that a lease with a verified cleanup has chosen. */
  readonly inspection?: Inspection | undefined
  /** The reason why the requester's AccessPolicy does not allow this lease. It is undefined if the lease is allowed. */
  readonly refusal?: string | undefined
  /** The limits from the requester's AccessPolicy. They are absent if the policy refuses the lease, or if the lease is unlimited. */
  readonly policy?: LeasePolicy | undefined
  /**
   * The number of the requester's other leases that have a member (`held`), and the most leases that it may have
   * (`cap`). It is absent if all of the requester's active leases fit within the quota.
   */
  readonly quota?: { readonly held: number; readonly cap: number } | undefined
  /** The standing of the requester's team. It is set only for a Pending lease that needs a place and has none. */
  readonly team?: TeamStanding | undefined
  /** The places that this lease has taken under a pool's `maxLeasedPerTeam`. */
  readonly places?: readonly ConfigMap[]
  readonly connectTokenExists: boolean
  /**
   * The time at which this process last saw activity on the lease or began watching it, in epoch milliseconds. If it is
   * absent, the time in the lease's status is used.
   */
  readonly heardAt?: number | undefined
  /** The state of the lease's diagnostics capture. It defaults to `none`. */
  readonly diagnostics?: CaptureState | undefined
  /** A new UUID, which is used if this reconcile begins a binding. */
  readonly bindingId: string
}
