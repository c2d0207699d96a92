/** Defines the input of `planPool`. The pool controller gathers it before each reconcile, so that the planner itself reads nothing. */

import type { BootstrapConfig } from '../../api/v1alpha1/bootstrap-config.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool, ForecastStatus, PoolStatus, SpecHashSources } from '../../api/v1alpha1/cluster-pool.ts'
import type { JobResult, Revision } from '../../api/v1alpha1/pool-revisions.ts'
import type { IsolationStatus } from '../../api/v1alpha1/pool-status.ts'
import type { BackendSet } from '../instance/unmanaged.ts'
import type { Build, StoredRecord } from './revisions/history.ts'
import type { SpecHashInputs, TemplateParts } from './spec-hash.ts'
import type { TemplateSpec } from './template-fields.ts'

export interface KnownHash {
  readonly state: 'known'
  readonly hash: string
  readonly version: number
  /**
   * Returns this template's hash under the previous version of the algorithm, if that differs. It is a function so that
   * it is computed only when needed.
   */
  readonly formerHash?: () => string | undefined
  /** A separate digest for each input of the hash. Without them, Kobe cannot report which input has changed. */
  readonly sources?: SpecHashSources
  /** The digest that identifies the stored copy of the template (see `templateDigest`). Without it, the template is not stored. */
  readonly digest?: string
  /** The digest of the template's readiness gates (see `gatesDigest`). */
  readonly gates?: string
  /** Returns a digest for each part of the template. A pin compares these to find out what has changed in the manifest. */
  readonly parts?: () => TemplateParts
  readonly inputs?: SpecHashInputs
  /** The hash inputs behind `status.currentSpecHash`. They are set if that hash differs from this one and this process has seen them. */
  readonly previousInputs?: SpecHashInputs
}

/** The hash of the current template, or why it cannot be computed. No member counts as outdated while the hash is unreadable. */
export type SpecHashState =
  KnownHash | { readonly state: 'unreadable'; readonly reason: string; readonly message: string }

export const digestOf = (hash: SpecHashState): string | undefined => (hash.state === 'known' ? hash.digest : undefined)

/** The settings and BootstrapConfigs that a member is built from. */
export interface Template {
  readonly spec: TemplateSpec
  readonly bootstrapConfigs: readonly BootstrapConfig[]
}

/** A stored template that members can be built from, with its hash as this operator computes it. */
export interface UsableTemplate extends Template, Omit<KnownHash, 'state'> {
  readonly state: 'usable'
}

export type StoredTemplate = UsableTemplate | { readonly state: 'unusable'; readonly message: string }

/** The stored templates of a pool's revisions. Each is decoded and hashed only when a planner asks for it. */
export interface StoredTemplates {
  readonly digests: readonly string[]
  /** The digest of a template that the pool stored before it had revisions, if there is one. */
  readonly inherited?: string | undefined
  /** Returns the revisions of a stored status in today's form. If it is absent, they are taken as they are. */
  revisionsOf?(status: PoolStatus | undefined, now: number): Revision[]
  /** The digests of the pool's template Secrets that have no owner, as after a restore. They are also in `digests`. */
  readonly ownerless: readonly string[]
  /** Returns the part of the pool's revision history that is stored with a template. */
  recordOf(digest: string): StoredRecord | undefined
  /** Reports whether the template with this digest is stored and can be decoded. */
  isIntact(digest: string): boolean
  read(build: Build): StoredTemplate
}

export interface CurrentTemplate {
  /** The pool. While it is pinned by `kobe pool undo`, the template fields of its spec are replaced with those of the pinned revision. */
  readonly pool: ClusterPool
  readonly specHash: SpecHashState
  /** The template of the pinned revision. It is set only while the pool is pinned. */
  readonly pinned?: StoredTemplate
  /**
   * The hash of the template in the pool's manifest. It is set only while the pool is pinned, because at other times
   * `specHash` is that hash.
   */
  readonly applied?: SpecHashState
}

/**
 * The job results and queue timeouts that have not been counted in the pool's status yet. They are only reported, and
 * no decision depends on them.
 */
export interface LeaseReports {
  readonly jobs: readonly { readonly specHash: string; readonly result: JobResult }[]
  readonly queueTimeouts: number
}

/** The capabilities of the pool's backend that the pool planner needs. */
export interface PoolCapabilities {
  /** The types of readiness gate that can pass on this backend. */
  readonly gates: ReadonlySet<string>
  readonly runsBootstrapJobs: boolean
  /** Whether the backend installs addons into members. The default is true. */
  readonly installsAddons?: boolean
  /** Whether members can be saved as snapshots and restored. The default is false. */
  readonly hasSnapshots?: boolean
  /** Whether the operator's owner accepts members that the host does not isolate, for all pools. */
  readonly allowsUnisolated?: boolean
  /** The reason why the backend has no snapshots, worded to follow "backend x has no snapshots". */
  readonly whyNoSnapshots?: string
  /** The default limit of members that are Creating at once. It is 0 if the operator does not have this backend. */
  readonly maxConcurrentCreates: number
  /** The backends that the operator has. It is set only if the pool's backend is not among them. */
  readonly availableBackends?: readonly string[]
}

export interface PoolObserved extends CurrentTemplate {
  /** A message that names the missing fields and the upgrade command. It is set while an outdated CRD prunes status fields. */
  readonly crdProblem?: string | undefined
  /** The backends that this operator has. If absent, every backend counts as available. */
  readonly backends?: BackendSet
  /** Every instance of the pool, including those that are being deleted. */
  readonly instances: readonly ClusterInstance[]
  /** The pool's leases in every phase. The Pending ones are the queue, and the others show which members are taken. */
  readonly leases: readonly ClusterLease[]
  readonly templates: StoredTemplates
  readonly reports?: LeaseReports | undefined
  /** The forecast that this process has made. Without one, that of the status applies for as long as it is valid. */
  readonly forecast?: ForecastStatus | undefined
  /** The latest check of the host's NetworkPolicies by this process. Without one, that of the status applies. */
  readonly isolation?: IsolationStatus | undefined
  /** The names of the pool's BootstrapConfigs that run a Job. If absent, all are assumed to run one. */
  readonly bootstrapJobs?: ReadonlySet<string>
  /** The settings of the template that the backend does not support, each with its path and a description. */
  readonly unsupportedSettings?: readonly { readonly path: string; readonly what: string }[] | undefined
  readonly capabilities: PoolCapabilities
  /** One sentence for each setting that the backend ignores. */
  readonly ignoredSettings?: readonly string[] | undefined
  /** Why the API server refused the last attempt to create a member. */
  readonly createRefusal?: string | undefined
  /**
   * False while a create or delete from an earlier reconcile has not reached the caches. Rules that count members
   * (creating, replacing outdated members, scaling down) are skipped then, because a lagging cache would make them act
   * twice.
   */
  readonly expectationsMet: boolean
}
