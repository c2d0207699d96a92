/**
 * The actions of a lease pass. The executor runs them in order, then writes the planned status if it differs, fenced by resourceVersion.
 * IMPORTANT: at the first action that loses to another writer, it stops, writes no status and plans again at once. A half-done binding is
 * then resumed or abandoned based on the new observation.
 */

import type { ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'

export type LeaseAction =
  /** Adds Kobe's finalizer to a lease that needs work after its end. It is always the only action. */
  | { readonly kind: 'AddFinalizer' }
  | { readonly kind: 'RemoveFinalizer' }
  /** Probes a member before it is handed out; the result goes into `probes` and the plan runs again at once. */
  | { readonly kind: 'ProbeCandidate'; readonly name: string; readonly uid: string }
  /** Writes `status.binding` on the lease, fenced. From then on every pass, even after a crash, finishes or undoes this binding. */
  | { readonly kind: 'RecordIntent'; readonly binding: LeaseBinding }
  /** Compare-and-swap on the instance: writes `leasedStatus` when UID and resourceVersion are still these. */
  | {
      readonly kind: 'ReserveInstance'
      readonly name: string
      readonly uid: string
      readonly resourceVersion: string
      readonly binding: LeaseBinding
      /** For a verified cleanup: stored in the same write. */
      readonly creationManifest?: ManifestEntry[]
    }
  /** Creates the token Secret, owned by the lease. An existing one is kept. */
  | { readonly kind: 'CreateConnectToken' }
  /** Starts capturing diagnostics in the background; progress is observed in `diagnostics`. */
  | { readonly kind: 'CaptureDiagnostics' }
  /** Deletes the token Secret, which revokes access through `/connect`. */
  | { readonly kind: 'DeleteConnectToken' }
  | { readonly kind: 'DeleteLease'; readonly uid: string; readonly resourceVersion: string }
