/**
 * Defines the actions that a reconcile of a ClusterPool can take.
 *
 * IMPORTANT: the executor writes the planned status *before* it runs the actions, and runs none if that write fails.
 * The status records member failures and the highest member index, which must never lag behind the actions.
 */

import type { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Origin } from '../instance/instance-status.ts'
import type { StoredRecord } from './revisions/history.ts'

/** The reason why a pool recycles a member. Except for `snapshot`, it is also the `reason` label of `kobe_instance_recycles_total`. */
export type PoolRecycleReason =
  'spec_drift' | 'unhealthy' | 'stuck_creating' | 'scale_down' | 'pool_deleted' | 'snapshot'

export type PoolAction =
  /** Adds Kobe's finalizer to the pool, before any other action. */
  | { readonly kind: 'AddFinalizer' }
  /** Removes Kobe's finalizer once the pool is being deleted and nothing of it is left. */
  | { readonly kind: 'RemoveFinalizer' }
  /**
   * Creates the ClusterInstance that `renderInstance` returns, then writes its first status, which records its spec
   * hash. If this pool already has an instance with that name, it is accepted, and the next reconcile writes the spec
   * hash.
   */
  | {
      readonly kind: 'CreateInstance'
      readonly name: string
      readonly index: number
      /** Whether the member is to be saved as a snapshot or restored from one. This is written to its first status. */
      readonly origin?: Origin
      /** The spec hash of the template to build from: the current one, or the one in `status.fallback`. */
      readonly specHash: string
      readonly specHashVersion: number
      readonly gates?: string
    }
  /**
   * Stores the template from the pool's spec in a Secret, together with its revision history, provided that the
   * template still has this digest.
   */
  | { readonly kind: 'StoreTemplate'; readonly digest: string; readonly record: StoredRecord }
  /** Updates the revision history that is stored with a template, and makes the pool the owner of the template's Secret. */
  | { readonly kind: 'StoreRecord'; readonly digest: string; readonly record: StoredRecord }
  | { readonly kind: 'DeleteTemplate'; readonly digest: string }
  /**
   * Sets the member's phase to Recycling. The write is conditional on the UID and resourceVersion, so a member that has
   * changed since it was observed, for example by being leased, is left alone.
   */
  | {
      readonly kind: 'RecycleInstance'
      readonly name: string
      readonly uid: string
      readonly resourceVersion: string
      /** The `reason` label for `kobe_instance_recycles_total`. */
      readonly reason: PoolRecycleReason
      /**
       * The reason of the member's Ready condition while it is recycled. Later reconciles read it to learn why the
       * member is being recycled.
       */
      readonly cause: Reason
      readonly message: string
    }
  /**
   * Writes the spec hash, and `createdWith` if that is missing, to the status of a member that has no hash yet or has
   * one from an older algorithm. The write is conditional on the UID and resourceVersion.
   */
  | {
      readonly kind: 'StampInstance'
      readonly name: string
      readonly uid: string
      readonly resourceVersion: string
      /**
       * Whether the member is to be saved as a snapshot or restored from one. It is set only for a new member whose
       * first status write was lost.
       */
      readonly origin?: Origin
      readonly specHash: string
      readonly specHashVersion: number
      readonly gates?: string
    }
