/** The input of `planPool`. The pool controller gathers it before each pass; nothing is read while planning. */

import type { BootstrapConfig } from '../../api/v1alpha1/bootstrap-config.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool, SpecHashSources } from '../../api/v1alpha1/cluster-pool.ts'
import type { JobResult } from '../../api/v1alpha1/pool-revisions.ts'
import type { BackendSet } from '../instance/unmanaged.ts'
import type { Build, StoredRecord } from './revisions/history.ts'
import type { SpecHashInputs, TemplateParts } from './spec-hash.ts'
import type { TemplateSpec } from './template-fields.ts'

export interface KnownHash {
  readonly state: 'known'
  readonly hash: string
  readonly version: number
  /** The hash of this template under the previous version, if that differs. It is computed only when needed. */
  readonly formerHash?: () => string | undefined
  /** A digest of each source. Without them, the source that changed is not reported. */
  readonly sources?: SpecHashSources
  /** See `templateDigest`. Without it, the template is not stored. */
  readonly digest?: string
  /** See `gatesDigest`. */
  readonly gates?: string
  /** The digests that a pin compares. They are computed only when needed. */
  readonly parts?: () => TemplateParts
  readonly inputs?: SpecHashInputs
  /** The inputs of `status.currentSpecHash`, if that is another hash and this process has seen them. */
  readonly previousInputs?: SpecHashInputs
}

/** The hash of the current template, or why it cannot be computed. Drift decisions wait until it can. */
export type SpecHashState =
  | KnownHash
  | { readonly state: 'unreadable'; readonly reason: string; readonly message: string }

export const digestOf = (hash: SpecHashState): string | undefined => (hash.state === 'known' ? hash.digest : undefined)

/** Everything that a member is made from. */
export interface Template {
  readonly spec: TemplateSpec
  readonly bootstrapConfigs: readonly BootstrapConfig[]
}

/** A stored template, with the hash that this operator gives it. */
export interface UsableTemplate extends Template, Omit<KnownHash, 'state'> {
  readonly state: 'usable'
}

export type StoredTemplate = UsableTemplate | { readonly state: 'unusable'; readonly message: string }

/** The templates of a pool's revisions. Each is decoded and hashed only when a planner asks for it. */
export interface StoredTemplates {
  readonly digests: readonly string[]
  /** The digest of the one that a release without revisions has stored. */
  readonly earlierRelease?: string | undefined
  /** The digests of the pool's template Secrets that have no owner, as after a restore. They are also in `digests`. */
  readonly ownerless: readonly string[]
  /** Returns the part of the history that is stored with a template. */
  recordOf(digest: string): StoredRecord | undefined
  /** Whether it is stored and can be decoded. */
  isIntact(digest: string): boolean
  read(build: Build): StoredTemplate
}

export interface CurrentTemplate {
  /** Under a pin, its spec has the pinned template in place of the applied one. */
  readonly pool: ClusterPool
  readonly specHash: SpecHashState
  /** Set while a pin holds. */
  readonly pinned?: StoredTemplate
  /** The hash of the manifest while a pin holds. Without a pin, that is `specHash`. */
  readonly applied?: SpecHashState
}

/** What has happened to leases since the pool's status last counted it. No decision depends on these counts. */
export interface LeaseReports {
  readonly jobs: readonly { readonly specHash: string; readonly result: JobResult }[]
  readonly queueTimeouts: number
}

/** What the backend of the pool can do; a part of the capabilities every backend declares. */
export interface PoolCapabilities {
  /** Readiness gate types that can ever pass. */
  readonly gates: ReadonlySet<string>
  readonly runsBootstrapJobs: boolean
  /** Whether addons are installed into members. Default true. */
  readonly installsAddons?: boolean
  /** Whether members can be saved and restored. Default false. */
  readonly hasSnapshots?: boolean
  /** Completes "backend x has no snapshots ...". */
  readonly whyNoSnapshots?: string
  /** The default limit of members that are Creating at once. It is 0 if the operator does not have this backend. */
  readonly maxConcurrentCreates: number
  /** The backends that the operator has. Set only if it lacks this one. */
  readonly availableBackends?: readonly string[]
}

export interface PoolObserved extends CurrentTemplate {
  /** Set while a CRD drops status fields: what is missing, and the upgrade command. */
  readonly crdProblem?: string | undefined
  /** Default: every backend is available. */
  readonly backends?: BackendSet
  /** Every instance of the pool, deleting ones included. */
  readonly instances: readonly ClusterInstance[]
  /** The pool's leases in every phase. The Pending ones are the queue, and the others show which members are taken. */
  readonly leases: readonly ClusterLease[]
  readonly templates: StoredTemplates
  readonly reports?: LeaseReports | undefined
  /** Names of the pool's BootstrapConfigs that have a job. If absent, each is assumed to have one. */
  readonly bootstrapJobs?: ReadonlySet<string>
  /** What the backend itself finds wrong with the template. */
  readonly unsupportedSettings?: readonly { readonly path: string; readonly what: string }[] | undefined
  readonly capabilities: PoolCapabilities
  /** One sentence for each setting that the backend ignores. */
  readonly ignoredSettings?: readonly string[] | undefined
  /** Why the API server refused the last attempt to create a member. */
  readonly createRefusal?: string | undefined
  /**
   * False while a create or delete of an earlier pass has not been seen in the caches. Then nothing is planned that counts
   * members (creates, drift recycles, scale-down); otherwise a lagging cache would make the same member twice.
   */
  readonly expectationsMet: boolean
}
