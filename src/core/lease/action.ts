/**
 * Defines the actions that a reconcile of a ClusterLease can take. The executor runs them in order. It then writes the
 * planned status if that has changed, with the resourceVersion as a precondition.
 *
 * IMPORTANT: if an action conflicts with another writer, the executor stops, writes no status and plans again at once.
 * The new plan resumes or abandons a half-written binding.
 */

import type { ConfigMap } from '../../api/builtin/core.ts'
import type { Draft } from '../../api/resource.ts'
import type { ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'

export type LeaseAction =
  /** Adds Kobe's finalizer to a lease that needs work after its end. The next plan does the rest. */
  | { readonly kind: 'AddFinalizer' }
  | { readonly kind: 'RemoveFinalizer' }
  /** Checks a member's health before it is handed out. The result is stored in `probes`, and the planner runs again at once. */
  | { readonly kind: 'ProbeCandidate'; readonly name: string; readonly uid: string }
  /** Takes one of the team's places under `maxLeasedPerTeam`. It loses a race if another lease has taken that place. */
  | { readonly kind: 'TakePlace'; readonly place: Draft<ConfigMap> }
  /** Deletes a place, provided that it is unchanged, so that another lease of the team can take it. */
  | { readonly kind: 'LeavePlace'; readonly place: ConfigMap }
  /**
   * Writes `status.binding` on the lease, provided that the lease is unchanged. From then on every reconcile, even
   * after a crash, finishes or undoes this binding.
   */
  | { readonly kind: 'RecordIntent'; readonly binding: LeaseBinding }
  /** Reserves the member for the lease. It writes `leasedStatus` to the instance only if its UID and resourceVersion still match. */
  | {
      readonly kind: 'ReserveInstance'
      readonly name: string
      readonly uid: string
      readonly resourceVersion: string
      readonly binding: LeaseBinding
      /** The resources that the member consists of. It is set for a lease with a verified cleanup, and stored in the same write. */
      readonly creationManifest?: ManifestEntry[]
    }
  /** Creates the Secret with the lease's connect token, owned by the lease. An existing Secret is kept. */
  | { readonly kind: 'CreateConnectToken' }
  /** Starts capturing diagnostics in the background. Later reconciles see the progress in `LeaseObserved.diagnostics`. */
  | { readonly kind: 'CaptureDiagnostics' }
  /** Deletes the token Secret, which revokes access through `/connect`. */
  | { readonly kind: 'DeleteConnectToken' }
  | { readonly kind: 'DeleteLease'; readonly uid: string; readonly resourceVersion: string }
