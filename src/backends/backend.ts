/**
 * Defines the interface of a backend, which creates and destroys the members of a pool. Controllers use backends only
 * through this file.
 * A backend reports the state that it observes, and the controller calls again until the work is done. Calls must
 * therefore be idempotent. Every backend, including the fake one, is tested with the suite in
 * `test/contract/backend-contract.ts`.
 */

import type { DraftObject, ResourceType } from '../api/resource.ts'
import type { ManifestEntry } from '../api/v1alpha1/cluster-instance.ts'
import type { Backend as BackendSpec, ClusterTemplate, Resources } from '../api/v1alpha1/cluster-pool.ts'
import type { ReadinessGate, SnapshotSettings } from '../api/v1alpha1/pool-policy.ts'
import type { IsolationStatus } from '../api/v1alpha1/pool-status.ts'
import type { Reason } from '../api/v1alpha1/reasons.ts'
import { CodedError } from '../base/error-code.ts'
import type { Inspection } from '../core/cleanup/inspection.ts'

/** Identifies a member and holds the spec that it was created with, not the pool's current spec. */
export interface MemberTarget {
  readonly namespace: string
  /** The name of the ClusterInstance. */
  readonly name: string
  /** The UID of the ClusterInstance. The same name with another UID is a different member. */
  readonly uid: string
  readonly backend: BackendSpec
  readonly cluster: ClusterTemplate
  /**
   * Tells `ensure` that the member has run before, and with which admin kubeconfig. If such a member has disappeared,
   * the backend must not create an empty cluster in its place.
   */
  readonly provisioned?: { readonly kubeconfig: string | undefined } | undefined
  readonly resources?: Resources | undefined
  /**
   * The parts of the member that `ensure` reported when the member first ran. Backends use this list to distinguish a
   * lost member from a new one.
   */
  readonly creationManifest?: readonly ManifestEntry[] | undefined
  /** Whether the member is leased. The backend should then protect it from disruptions on the host, such as evictions. */
  readonly leased?: boolean
  /**
   * Tells `ensure` that addons or bootstraps will be installed and no snapshot will be restored. A backend may then
   * delay running workloads until those have been applied.
   */
  readonly awaitsAddons?: boolean
  /**
   * The snapshot that `Snapshots.restore` will be called with. A backend may load it before the member's first start,
   * which saves a restart.
   */
  readonly restoreFrom?: SnapshotRef | undefined
}

/**
 * Identifies a snapshot by the ClusterInstance of its golden member (the member that it is saved from). That
 * ClusterInstance exists for as long as the snapshot does.
 */
export interface SnapshotRef extends Pick<MemberTarget, 'namespace' | 'name' | 'uid'> {
  /** The pool's snapshot settings at the time when the golden member was created. */
  readonly settings: SnapshotSettings
}

/** The progress of a save, restore or fork. `Failed` is final, because a partial copy is never repaired. A call that throws is retried. */
export interface CopyState {
  readonly state: 'Copying' | 'Done' | 'Failed'
  readonly message: string
}

/**
 * Saves members as snapshots and restores them. Like `ensure`, each call starts the work if necessary and reports its
 * state. The work may take minutes; the controller calls again after a `subscribe` event or when it polls. Only running
 * members are passed. `destroy` must also remove whatever an unfinished call has started.
 */
export interface Snapshots {
  /**
   * Saves the member's objects, but not its identity. The only Secrets that are saved are `secrets` (`namespace/name`),
   * which the member's manifests declare.
   */
  save(golden: MemberTarget, snapshot: SnapshotRef, secrets: readonly string[]): Promise<CopyState>
  /** Loads the snapshot into a new member, which keeps its own CA, tokens and UID of `kube-system`. */
  restore(member: MemberTarget, snapshot: SnapshotRef): Promise<CopyState>
  /** Deletes the snapshot. It is also called for a snapshot that is incomplete or was never begun. */
  remove(snapshot: SnapshotRef): Promise<DestroyState>
  /**
   * Returns a warning if restored members would lack all or part of `object`, which one of the pool's manifests
   * declares. The warning says what to do about it.
   */
  readonly lossOf?: (type: ResourceType, object: DraftObject) => string | undefined
  /** Returns why the storage could not take this snapshot now. It writes nothing. */
  whyUnusable?(snapshot: SnapshotRef): Promise<string | undefined>
}

export interface MemberProblem {
  /**
   * The state of a member that is not running:
   * - Provisioning: the member is starting. Call again, or wait for a `subscribe` event.
   * - Unschedulable: the host cannot run the member, and could not run a replacement either, so the member is kept.
   * - Failed: the member cannot start or has lost its data. Destroy it and create another.
   */
  readonly state: 'Provisioning' | 'Unschedulable' | 'Failed'
  /** The cause, if it is known. The state Provisioning without a reason means normal progress. */
  readonly reason?: Reason
  readonly message: string
  /**
   * The delay until the next call, in place of the usual interval. A backend sets it if it expects the state to change
   * soon without a `subscribe` event.
   */
  readonly validForMs?: number
}

export type MemberState =
  | MemberProblem
  /**
   * The member's control plane answers. The controller stores `creationManifest` in the ClusterInstance before the
   * member can be leased.
   */
  | {
      readonly state: 'Running'
      readonly message: string
      readonly creationManifest?: readonly ManifestEntry[]
      /** Whether the kubeconfig differs from the one in `MemberTarget.provisioned` and has to be published again. */
      readonly kubeconfigChanged?: boolean
      /** The delay until the next call. A backend sets it if `subscribe` does not report every problem. */
      readonly validForMs?: number
    }

export interface UnsupportedSetting {
  readonly path: string
  /** The words that complete the message "backend x cannot provide ...". */
  readonly what: string
}

export interface DestroyState {
  /** True only if the backend has observed that nothing of the member is left. */
  readonly gone: boolean
  /** A description of each part that still exists. */
  readonly remaining: readonly string[]
  /** The name of a host node that does not confirm that the member's pods have stopped. */
  readonly lostNode?: string
}

export type ProbeResult = { readonly healthy: true } | { readonly healthy: false; readonly message: string }

export interface BackendCapabilities {
  readonly supportsVerifiedDestroy: boolean
  /** The types of readiness gate that members of this backend are able to pass. */
  readonly gates: ReadonlySet<string>
  readonly runsBootstrapJobs: boolean
  /** A hint for how many members may be in the phase Creating at once. */
  readonly maxConcurrentCreates: number
  /** True if members with this spec cannot be forked or saved as snapshots, although the backend supports that with other settings. */
  readonly cannotBeCopied?: boolean
  /** True if the operator's owner accepts members that the host does not isolate, for all pools of this backend. */
  readonly allowsUnisolated?: boolean
  /** The words that complete the message "backend x has no snapshots ...". They are given if another setting would enable snapshots. */
  readonly whyNoSnapshots?: string
}

export interface Backend {
  readonly type: string
  /**
   * Returns what this backend would create from a template, as plain JSON that does not depend on a member's name or
   * secrets. The result is the `workload` input of the spec hash, so a change in it replaces the pool's members.
   */
  fingerprint(spec: BackendSpec, cluster: ClusterTemplate, poolAnnotations?: Readonly<Record<string, string>>): unknown
  /** Returns the readiness gates for a pool that specifies none. Without gates, a member is ready once its API server responds. */
  defaultGates(cluster: ClusterTemplate, spec?: BackendSpec): readonly ReadinessGate[]
  capabilities(spec: BackendSpec): BackendCapabilities
  /**
   * Returns the settings with which the backend cannot create a member. A pool with such a setting is stalled before
   * anything is created.
   */
  unsupported?(template: Pick<MemberTarget, 'name' | 'backend' | 'cluster'>): readonly UnsupportedSetting[]
  /** Returns warnings about the settings that are accepted but have no effect with this backend. */
  ignoredSettings?(template: Pick<MemberTarget, 'backend' | 'cluster' | 'resources'>): readonly string[]
  ensure(target: MemberTarget): Promise<MemberState>
  /**
   * Runs one health check. A refused connection, a timeout, a TLS failure or a 5xx response gives an unhealthy result
   * and does not throw.
   */
  probe(target: MemberTarget): Promise<ProbeResult>
  /**
   * Returns the admin kubeconfig of a running member, as YAML.
   * @throws BackendError with the code NotReady or NotFound if the backend has no kubeconfig to return.
   */
  kubeconfig(target: MemberTarget): Promise<string>
  destroy(target: MemberTarget): Promise<DestroyState>
  /**
   * Looks up each entry of the member's creation manifest, and searches for parts of the member that the manifest does
   * not list. It changes nothing and uses no cache. A lookup that fails must throw or report `unknown`, never `absent`.
   * A backend with `supportsVerifiedDestroy` must implement this method.
   */
  inspect?(target: MemberTarget): Promise<Inspection>
  /** Tries a connection that the NetworkPolicies of a Ready member forbid, and reports whether the host has blocked it. */
  checkIsolation?(target: MemberTarget): Promise<IsolationStatus>
  /** The backend's support for snapshots. If it is absent, a pool with `spec.snapshot` builds each member from scratch and reports that. */
  readonly snapshots?: Snapshots
  /**
   * Replaces the objects of an unused member with a point-in-time copy of the objects of `source`. It is called
   * repeatedly until it is done, like `Snapshots.restore`.
   */
  fork?(member: MemberTarget, source: MemberTarget): Promise<CopyState>
  /** Calls `listener` with the instance name whenever a member may have changed state. Returns the unsubscribe function. */
  subscribe(listener: (instance: string) => void): () => void
  /** Detaches from members without stopping them; a restarted operator finds them again. */
  close(): Promise<void>
}

export const canCopy = (backend: Backend | undefined, way: 'fork' | 'snapshots', spec: BackendSpec): boolean =>
  backend?.[way] !== undefined && !backend.capabilities(spec).cannotBeCopied

type BackendErrorCode = 'NotFound' | 'NotReady' | 'CreateFailed' | 'InsufficientCapacity' | 'Unsupported'

export class BackendError extends CodedError<BackendErrorCode> {
  override readonly name = 'BackendError'
}

export function isBackendError(error: unknown, ...codes: BackendErrorCode[]): error is BackendError {
  return error instanceof BackendError && (codes.length === 0 || codes.includes(error.code))
}
