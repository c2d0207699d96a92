/** Everything `planPool` may know. Gathered by the pool controller before each pass; nothing is read while planning. */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool, SpecHashSources } from '../../api/v1alpha1/cluster-pool.ts'
import type { BackendSet } from '../instance/unmanaged.ts'
import type { InputChange } from './spec-hash.ts'

/** The hash of the current template, or why it cannot be computed. Drift decisions wait until it can. */
export type SpecHashState =
  | {
      readonly state: 'known'
      readonly hash: string
      readonly version: number
      /** A digest of each source. Without them, the source that changed is not reported. */
      readonly sources?: SpecHashSources
      /** What differs from the template of `status.currentSpecHash`, when this process has seen that one. */
      readonly changes?: readonly InputChange[]
    }
  | { readonly state: 'unreadable'; readonly reason: string; readonly message: string }

/** What the backend of the pool can do; a part of the capabilities every backend declares. */
export interface PoolCapabilities {
  /** Readiness gate types that can ever pass. */
  readonly gates: ReadonlySet<string>
  readonly runsBootstrapJobs: boolean
  /** Whether addons are installed into members. Default true. */
  readonly installsAddons?: boolean
  /** Most members that should be Creating at once, when the pool does not say; 0: the operator does not have this backend. */
  readonly maxConcurrentCreates: number
  /** When the operator does not have this backend: those it has. */
  readonly availableBackends?: readonly string[]
}

export interface PoolObserved {
  /** Set while a CRD drops status fields: what is missing, and the upgrade command. */
  readonly crdProblem?: string | undefined
  /** Default: every backend is available. */
  readonly backends?: BackendSet
  readonly pool: ClusterPool
  /** Every instance of the pool, deleting ones included. */
  readonly instances: readonly ClusterInstance[]
  /** Leases of the pool in every phase: Pending ones are the queue, the others tell which members are spoken for. */
  readonly leases: readonly ClusterLease[]
  readonly specHash: SpecHashState
  /** Names of the BootstrapConfigs of the pool that have a job. Default: not known, so each is taken to have one. */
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
