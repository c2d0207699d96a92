/**
 * Defines the actions that a reconcile of a ClusterInstance can take. They run in the planned order, before the status
 * is written. The status write is conditional on the resourceVersion and is skipped if nothing changed. Every action is
 * idempotent, and its result is stored as `Evidence` for the next plan.
 */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { TeardownReceipt } from '../../api/v1alpha1/lease-binding.ts'

export type InstanceAction =
  /** Adds Kobe's finalizer to the instance. It is always the only action, and runs before anything is created. */
  | { readonly kind: 'AddFinalizer' }
  /** Removes Kobe's finalizer once the cluster is destroyed, provided that the instance still has the same UID. */
  | { readonly kind: 'RemoveFinalizer' }
  /**
   * Deletes the ClusterInstance, with its UID and resourceVersion as preconditions. The finalizer keeps the object
   * until the next reconcile.
   */
  | { readonly kind: 'DeleteInstance'; readonly uid: string; readonly resourceVersion: string }
  /** Calls `Backend.ensure`, which creates the cluster or reports its state. The result is stored in `evidence.member`. */
  | { readonly kind: 'EnsureMember' }
  /** Writes the Secret with the admin kubeconfig of the running member, owned by the instance. */
  | { readonly kind: 'PublishKubeconfig' }
  /**
   * Installs addons, checks readiness gates and runs bootstraps, as far as that is possible now. The result is stored
   * in `evidence.gates`.
   */
  | { readonly kind: 'CheckGates' }
  /** Checks which workloads in the member have started. The result is stored in `evidence.workloads`. */
  | { readonly kind: 'CheckWorkloads' }
  /** These two actions call `Snapshots.save` and `Snapshots.restore`. The result is stored in `evidence.copy`. */
  | { readonly kind: 'SaveSnapshot' }
  | { readonly kind: 'RestoreSnapshot' }
  /** Calls `Backend.fork` to load a copy of `source` into this member. The result is stored in `evidence.fork`. */
  | { readonly kind: 'ForkMember'; readonly source: ClusterInstance }
  /**
   * Calls `Backend.destroy` for a member that has been saved as the pool's snapshot, and keeps the snapshot. The result
   * is stored in `evidence.shutdown`.
   */
  | { readonly kind: 'ShutDownGolden' }
  /** Calls `Backend.probe` to check the member's health. `foldProbe` adds the result to `evidence.probe`. */
  | { readonly kind: 'ProbeMember' }
  /**
   * Calls `Backend.destroy`, and also `Snapshots.remove` if the member was built for a snapshot. The result is stored
   * in `evidence.destroy`.
   */
  | { readonly kind: 'DestroyMember' }
  /** Deletes the Secrets and bootstrap Jobs that the last inspection found, each by UID. */
  | { readonly kind: 'DeleteOperatorObjects' }
  /** Looks up every resource that belongs to the member. The result is stored in `evidence.inspection`. */
  | { readonly kind: 'InspectMember' }
  /** Writes the receipt to the audit log, and to the lease if that still exists. */
  | { readonly kind: 'IssueReceipt'; readonly receipt: TeardownReceipt; readonly lease: ClusterLease | undefined }
