/** The input of `planLease`. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool, PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import type { LeasePolicy } from '../access/lease-grant.ts'
import type { Inspection } from '../cleanup/inspection.ts'
import type { CaptureState } from './diagnostics.ts'
import type { LastServed } from './queue.ts'
import type { LastProbe, QueueView } from './queue-view.ts'

/**
 * The instance that `status.binding` names, by UID. A cached one is trusted if `instanceCarries` or `isFree` is true for it. Otherwise the
 * cache may lag behind Kobe's own write, so the instance is read from the API server. `absent` comes only from such a read.
 */
export type BoundInstance =
  | { readonly state: 'none' }
  | { readonly state: 'found'; readonly instance: ClusterInstance }
  | { readonly state: 'absent' }

export interface LeaseObserved {
  /** Set while a CRD drops status fields: what is missing, and the upgrade command. */
  readonly crdProblem?: string | undefined
  readonly lease: ClusterLease
  /** The pool that `spec.poolRef` names now; undefined when there is none. */
  readonly pool: ClusterPool | undefined
  /** Every Pending lease of the pool, this one included. The queue is a view of them; nothing is remembered. */
  readonly pending: readonly ClusterLease[]
  /** Every instance of the pool. */
  readonly instances: readonly ClusterInstance[]
  /** UIDs of the members that leases hold or held (`takenBy`), regardless of the members' own status. Default: none. */
  readonly taken?: ReadonlySet<string>
  /** The view of `pending` and `instances` that the pool's leases share. If absent, the planner builds its own. */
  readonly queue?: QueueView | undefined
  /** This process chose the `bound` instance for the lease and has not finished binding it. */
  readonly isBinding?: boolean
  readonly bound: BoundInstance
  /** Last probes by instance UID. */
  readonly probes: ReadonlyMap<string, LastProbe>
  /**
   * When each requester (`ownerOf`) was last given a member of this pool, in epoch milliseconds. It is only a hint for the queue order, and
   * an unknown requester counts as never served.
   */
  readonly lastServed: LastServed
  /** The backend of the revision that serves, which a pin or a pause may choose. Default: that of the pool's spec. */
  readonly servingBackend?: PoolSpec['backend'] | undefined
  /** Whether the backend of the pool can prove a cleanup. */
  readonly supportsVerifiedDestroy: boolean
  /** For a fork: the lease with the name in `spec.from`, and whether the backend of the pool can copy it. */
  readonly source?: ClusterLease | undefined
  readonly supportsFork?: boolean
  /** The inspection of the free member that a lease with a verified cleanup has chosen. */
  readonly inspection?: Inspection | undefined
  /** Why the AccessPolicy of the requester grants it nothing. */
  readonly refusal?: string | undefined
  /** The limits from the requester's AccessPolicy. Absent if it grants nothing, or if there are no limits. */
  readonly policy?: LeasePolicy | undefined
  /** Active leases of the requester, this one not counted, and how many it may have. Absent if the quota cannot be reached. */
  readonly quota?: { readonly held: number; readonly cap: number } | undefined
  readonly connectTokenExists: boolean
  /**
   * When this process last saw activity on the lease, or began watching it; epoch milliseconds. Absent: the stored time is
   * used.
   */
  readonly heardAt?: number | undefined
  /** Defaults to state `none`. */
  readonly diagnostics?: CaptureState | undefined
  /** A new UUID, used when this pass begins a binding. */
  readonly bindingId: string
}
