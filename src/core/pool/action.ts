/**
 * The actions of a pool pass. IMPORTANT: the executor writes the planned status *before* it runs the actions, and runs none if that write
 * fails. The status holds the failure records and the highest index, which must never lag behind the actions.
 */

import type { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Origin } from '../instance/instance-status.ts'
import type { StoredRecord } from './revisions/history.ts'

/** Why a member is recycled: also the `reason` label of `kobe_instance_recycles_total`. */
export type PoolRecycleReason =
  | 'spec_drift'
  | 'unhealthy'
  | 'stuck_creating'
  | 'scale_down'
  | 'pool_deleted'
  | 'snapshot'

export type PoolAction =
  /** Adds Kobe's finalizer to the pool, before any other action. */
  | { readonly kind: 'AddFinalizer' }
  /** Removes Kobe's finalizer once the pool is being deleted and nothing of it is left. */
  | { readonly kind: 'RemoveFinalizer' }
  /**
   * Creates the member rendered by `renderInstance`, then writes the status of `createdStatus`. An existing object of that name is accepted
   * if it belongs to this pool, and the next pass stamps it.
   */
  | {
      readonly kind: 'CreateInstance'
      readonly name: string
      readonly index: number
      /** Part of its stamp. */
      readonly origin?: Origin
      /** That of the current template, or of `status.fallback`. */
      readonly specHash: string
      readonly specHashVersion: number
      readonly gates?: string
    }
  /** Stores the template in the spec with its part of the history, if the template still has this digest. */
  | { readonly kind: 'StoreTemplate'; readonly digest: string; readonly record: StoredRecord }
  /** Updates the part of the history that a stored template carries, and makes the pool the owner of its Secret. */
  | { readonly kind: 'StoreRecord'; readonly digest: string; readonly record: StoredRecord }
  | { readonly kind: 'DeleteTemplate'; readonly digest: string }
  /** Writes phase Recycling, fenced: a member that changed since it was observed (was just leased) is left alone. */
  | {
      readonly kind: 'RecycleInstance'
      readonly name: string
      readonly uid: string
      readonly resourceVersion: string
      /** Label of the metric. */
      readonly reason: PoolRecycleReason
      /** The reason of the Ready condition during the recycle. Later passes read it to learn why the member is being recycled. */
      readonly cause: Reason
      readonly message: string
    }
  /**
   * Writes the present hash (and `createdWith` when it is missing) onto a member that was not stamped yet, or was stamped by
   * an older algorithm; fenced in the same way.
   */
  | {
      readonly kind: 'StampInstance'
      readonly name: string
      readonly uid: string
      readonly resourceVersion: string
      /** Only for a new member, whose first stamp was lost. */
      readonly origin?: Origin
      readonly specHash: string
      readonly specHashVersion: number
      readonly gates?: string
    }
