/** Everything `planLease` may know. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import type { LeasePolicy } from '../access/lease-grant.ts'
import type { Inspection } from '../cleanup/inspection.ts'
import type { CaptureState } from './diagnostics.ts'
import type { LastServed } from './queue.ts'
import type { LastProbe, QueueView } from './queue-view.ts'

/**
 * The instance that `status.binding` names, by UID. A cached one is good when `instanceCarries` or `isFree` is true of it;
 * otherwise the cache may lag behind our own write, so it is read from the API, and `absent` only ever comes from such a read.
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
  /** UIDs of members that leases have, or had (`takenBy`), whatever the members say of themselves. Default: none. */
  readonly taken?: ReadonlySet<string>
  /** View of `pending` and `instances` that the leases of the pool share. Absent: the plan makes its own. */
  readonly queue?: QueueView | undefined
  /** This process chose the `bound` instance for the lease and has not finished binding it. */
  readonly isBinding?: boolean
  readonly bound: BoundInstance
  /** Last probes by instance UID. */
  readonly probes: ReadonlyMap<string, LastProbe>
  /**
   * When a requester (`ownerOf`) was last given a member of this pool, epoch milliseconds. A hint for the order of the
   * queue only: what is not known counts as never.
   */
  readonly lastServed: LastServed
  /** Whether the backend of the pool can prove a cleanup. */
  readonly supportsVerifiedDestroy: boolean
  /** Of the free member that a lease with a verified cleanup has chosen. */
  readonly inspection?: Inspection | undefined
  /** Why the AccessPolicy of the requester grants it nothing. */
  readonly refusal?: string | undefined
  /** What it grants; absent: nothing, or no limits. */
  readonly policy?: LeasePolicy | undefined
  /** Active leases of the requester, this one not counted, and how many it may have. Absent if the quota cannot be reached. */
  readonly quota?: { readonly held: number; readonly cap: number } | undefined
  readonly connectTokenExists: boolean
  /**
   * When this process last saw activity on the lease, or began watching it; epoch milliseconds. Absent: the stored time is
   * used.
   */
  readonly heardAt?: number | undefined
  /** Absent: `none`. */
  readonly diagnostics?: CaptureState | undefined
  /** A new UUID, used when this pass begins a binding. */
  readonly bindingId: string
}
