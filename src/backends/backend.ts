/**
 * A backend makes and destroys leasable clusters. Controllers know only this file.
 *
 * Every call returns the observed state quickly: provisioning continues in the background and the controller calls
 * again. All calls are idempotent. `test/contract/backend-contract.ts` is the suite that every backend passes, the fake too.
 */
import type { DraftObject, ResourceType } from '../api/resource.ts'
import type { ManifestEntry } from '../api/v1alpha1/cluster-instance.ts'
import type { Backend as BackendSpec, ClusterTemplate, Resources } from '../api/v1alpha1/cluster-pool.ts'
import type { ReadinessGate, SnapshotSettings } from '../api/v1alpha1/pool-policy.ts'
import type { Reason } from '../api/v1alpha1/reasons.ts'
import { CodedError } from '../base/error-code.ts'
import type { Inspection } from '../core/cleanup/inspection.ts'

/** Identifies a member and holds the spec that it was created with, not the pool's current spec. */
export interface MemberTarget {
  readonly namespace: string
  /** Name of the ClusterInstance. */
  readonly name: string
  /** UID of the ClusterInstance: the same name with another UID is a different member. */
  readonly uid: string
  readonly backend: BackendSpec
  readonly cluster: ClusterTemplate
  /** For `ensure`: the member has run before, with this admin kubeconfig. If it is gone it must not be recreated empty. */
  readonly provisioned?: { readonly kubeconfig: string | undefined } | undefined
  readonly resources?: Resources | undefined
  /** What `ensure` reported when the member first ran. Backends use it to tell a lost member from a new one. */
  readonly creationManifest?: readonly ManifestEntry[] | undefined
  /** A lease holds it, so the backend should protect it from the host. */
  readonly leased?: boolean
  /** For `ensure`: addons or bootstraps will follow, and no snapshot. A backend may let them go ahead of their workloads. */
  readonly awaitsAddons?: boolean
  /** `Snapshots.restore` will follow. A backend may load the snapshot before the first start, which saves a restart. */
  readonly restoreFrom?: SnapshotRef | undefined
}

/** A snapshot is known by the ClusterInstance of its golden member, which exists for as long as the snapshot does. */
export interface SnapshotRef extends Pick<MemberTarget, 'namespace' | 'name' | 'uid'> {
  /** The pool's settings when the golden member was created. */
  readonly settings: SnapshotSettings
}

/** `Failed` is final: a partial copy is never repaired. An error that is thrown is retried. */
export interface CopyState {
  readonly state: 'Copying' | 'Done' | 'Failed'
  readonly message: string
}

/**
 * Like `ensure`, each call starts the work if necessary and reports its state; it may take minutes, and `subscribe` or polling
 * leads to the next call. Only running members are passed. `destroy` must also remove what an unfinished call has started.
 */
export interface Snapshots {
  /** Saves the member's objects without its identity, and with only the `secrets` (`namespace/name`) that its manifests declare. */
  save(golden: MemberTarget, snapshot: SnapshotRef, secrets: readonly string[]): Promise<CopyState>
  /** Loads the snapshot into a new member, which keeps its own CA, tokens and UID of `kube-system`. */
  restore(member: MemberTarget, snapshot: SnapshotRef): Promise<CopyState>
  /** Also called for a snapshot that is incomplete or was never begun. */
  remove(snapshot: SnapshotRef): Promise<DestroyState>
  /** Describes what restored members lack of an object that a manifest declares, and what to do about it. */
  readonly lossOf?: (type: ResourceType, object: DraftObject) => string | undefined
  /** Returns why the storage could not take this snapshot now. It writes nothing. */
  whyUnusable?(snapshot: SnapshotRef): Promise<string | undefined>
}

export interface MemberProblem {
  /**
   * Provisioning: it is starting; call again, or wait for `subscribe`.
   * Unschedulable: the host cannot take it, nor a replacement; it is held, not failed.
   * Failed: it cannot come up, or has lost its data; destroy it and make another.
   */
  readonly state: 'Provisioning' | 'Unschedulable' | 'Failed'
  /** The cause, when one is known. Provisioning without it is normal progress. */
  readonly reason?: Reason
  readonly message: string
  /** Call again after this long instead of the usual interval, because the wait is about to end unannounced. */
  readonly validForMs?: number
}

export type MemberState =
  | MemberProblem
  /** The control plane answers. `creationManifest` is stored in the instance before it is offered. */
  | {
      readonly state: 'Running'
      readonly message: string
      readonly creationManifest?: readonly ManifestEntry[]
      /** The kubeconfig differs from the one in `MemberTarget.provisioned`, and has to be published again. */
      readonly kubeconfigChanged?: boolean
      /** Call again after this long, because `subscribe` does not tell of every problem. */
      readonly validForMs?: number
    }

export interface UnsupportedSetting {
  readonly path: string
  /** Completes "backend x cannot provide ...". */
  readonly what: string
}

export interface DestroyState {
  /** True only when it was observed that nothing is left. */
  readonly gone: boolean
  /** Describes what still exists. */
  readonly remaining: readonly string[]
  /** The host node that does not confirm the end of the member's pods. */
  readonly lostNode?: string
}

export type ProbeResult = { readonly healthy: true } | { readonly healthy: false; readonly message: string }

export interface BackendCapabilities {
  readonly supportsVerifiedDestroy: boolean
  /** Readiness gate types that this backend can ever satisfy. */
  readonly gates: ReadonlySet<string>
  readonly runsBootstrapJobs: boolean
  /** Hint for how many members may be Creating at once. */
  readonly maxConcurrentCreates: number
  /** Members with these settings have neither forks nor snapshots, although the backend does. */
  readonly cannotBeCopied?: boolean
  /** Completes "backend x has no snapshots ...", if another setting would give it some. */
  readonly whyNoSnapshots?: string
}

export interface Backend {
  readonly type: string
  /** Returns the `workload` source of the spec hash: what this backend would create from a template, as plain JSON without names or secrets. */
  fingerprint(spec: BackendSpec, cluster: ClusterTemplate, poolAnnotations?: Readonly<Record<string, string>>): unknown
  /** Returns the gates of a pool that names none. With no gates, a member is ready once its API server responds. */
  defaultGates(cluster: ClusterTemplate, spec?: BackendSpec): readonly ReadinessGate[]
  capabilities(spec: BackendSpec): BackendCapabilities
  /** Settings that no member can be made from. They stall a pool before anything is created. */
  unsupported?(template: Pick<MemberTarget, 'name' | 'backend' | 'cluster'>): readonly UnsupportedSetting[]
  /** One sentence for each setting that is accepted but has no effect with this backend. */
  ignoredSettings?(template: Pick<MemberTarget, 'backend' | 'cluster' | 'resources'>): readonly string[]
  ensure(target: MemberTarget): Promise<MemberState>
  /** One health check. A refused connection, a timeout, a TLS failure and a 5xx are all unhealthy; never throws for them. */
  probe(target: MemberTarget): Promise<ProbeResult>
  /** Admin kubeconfig of a running member (YAML). Throws `BackendError` NotReady or NotFound. */
  kubeconfig(target: MemberTarget): Promise<string>
  destroy(target: MemberTarget): Promise<DestroyState>
  /**
   * Required with `supportsVerifiedDestroy`. Looks up each entry of the manifest and searches for unrecorded parts of the
   * member. Changes nothing and uses no cache. A lookup that fails throws or is `unknown`, never `absent`.
   */
  inspect?(target: MemberTarget): Promise<Inspection>
  /** Without it, a pool with `spec.snapshot` makes fresh members and says so. */
  readonly snapshots?: Snapshots
  /** Replaces the objects of an unused member with those that `source` has at one moment. Called like `Snapshots.restore`. */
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
