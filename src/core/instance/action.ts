/**
 * What an instance pass may do, in this order, before the status is written (fenced by resourceVersion, only when it differs).
 * Each is idempotent; its result becomes evidence for the next pass.
 */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { TeardownReceipt } from '../../api/v1alpha1/lease-binding.ts'

export type InstanceAction =
  /** Adds Kobe's finalizer to the instance. It is always the only action, and runs before anything is created. */
  | { readonly kind: 'AddFinalizer' }
  /** Removes Kobe's finalizer once the cluster is destroyed. Fenced by UID. */
  | { readonly kind: 'RemoveFinalizer' }
  /** Deletes the object, fenced by UID and resourceVersion. The finalizer keeps it until the next pass. */
  | { readonly kind: 'DeleteInstance'; readonly uid: string; readonly resourceVersion: string }
  /** `Backend.ensure`; the result becomes `evidence.member`. */
  | { readonly kind: 'EnsureMember' }
  /** Writes the Secret with the admin kubeconfig of the running member, owned by the instance. */
  | { readonly kind: 'PublishKubeconfig' }
  /** Installs addons, checks readiness gates and runs bootstraps as far as possible now; the result becomes `evidence.gates`. */
  | { readonly kind: 'CheckGates' }
  /** Looks which workloads of the member have started; the result becomes `evidence.workloads`. */
  | { readonly kind: 'CheckWorkloads' }
  /** `Snapshots.save` and `Snapshots.restore`; the result becomes `evidence.copy`. */
  | { readonly kind: 'SaveSnapshot' }
  | { readonly kind: 'RestoreSnapshot' }
  /** `Backend.fork` from that member; the result becomes `evidence.fork`. */
  | { readonly kind: 'ForkMember'; readonly source: ClusterInstance }
  /** `Backend.destroy` for a golden member whose snapshot stays; the result becomes `evidence.shutdown`. */
  | { readonly kind: 'ShutDownGolden' }
  /** `Backend.probe`; the result goes through `foldProbe` into `evidence.probe`. */
  | { readonly kind: 'ProbeMember' }
  /** `Backend.destroy`, and `Snapshots.remove` for a golden member; the result becomes `evidence.destroy`. */
  | { readonly kind: 'DestroyMember' }
  /** Deletes the Secrets and bootstrap Jobs that the last inspection found, each by UID. */
  | { readonly kind: 'DeleteOperatorObjects' }
  /** Looks up everything that the member consists of; the result becomes `evidence.inspection`. */
  | { readonly kind: 'InspectMember' }
  /** Writes the receipt to the audit log, and to the lease if that still exists. */
  | { readonly kind: 'IssueReceipt'; readonly receipt: TeardownReceipt; readonly lease: ClusterLease | undefined }
