/**
 * Defines the input of `planInstance`. Calls to a cluster (ensure, probe, check gates, destroy) are actions that the
 * plan requests. The executor keeps their results in memory as `Evidence`, keyed by instance UID, and plans again at
 * once. This keeps each reconcile short. After an operator restart the evidence is gathered again, so no decision
 * depends on memory that was lost. When the backend reports that a member may have changed, the controller drops
 * `evidence.member`.
 */

import type { ClusterInstance, ManifestEntry, Workloads } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import type { ReadinessGate } from '../../api/v1alpha1/pool-policy.ts'
import type { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Inspection } from '../cleanup/inspection.ts'
import type { QuarantineRequests } from '../cleanup/quarantine.ts'
import type { Template } from '../pool/observed.ts'
import type { BackendSet } from './unmanaged.ts'

/** One poll of something that the planner is waiting for. Times are epoch milliseconds. */
export interface Look {
  readonly at: number
  /** The time at which the wait began. If it is absent, `pollSoon` uses its longest interval for the next poll. */
  readonly since?: number
}

/** What `Backend.ensure` returned. */
export interface MemberEvidence {
  /** How long this result stays valid. By default, a `Running` result is valid until the backend reports a change. */
  readonly validForMs?: number
  readonly state: 'Provisioning' | 'Running' | 'Unschedulable' | 'Failed'
  /** The reason for a problem. It is absent during normal progress. */
  readonly reason?: Reason
  readonly message: string
  /** The resources that a running member consists of, each with its UID. */
  readonly creationManifest?: readonly ManifestEntry[]
  /** The time of the call, in epoch milliseconds. */
  readonly at: number
}

/** The last probe and the number of consecutive failures, as built by `foldProbe`. */
export interface ProbeEvidence {
  readonly healthy: boolean
  readonly message?: string
  readonly failuresInARow: number
  /** The time of the last probe, in epoch milliseconds. */
  readonly at: number
}

/** The progress of the setup that a running member needs before it is Ready: addons, readiness gates and bootstraps, in this order. */
export interface GateEvidence extends Look {
  readonly passed: boolean
  /** A readable description of what does not pass yet. */
  readonly message?: string
  /** The bootstrap that runs right now. */
  readonly activeBootstrap?: string
  /** The value of `InstanceObserved.gates` that was checked. */
  readonly gates?: string | undefined
  /** True if the setup can never pass, in which case the member fails. */
  readonly failed?: boolean
  /** The Secrets that the installed manifests declare, as `namespace/name`. It is set once the setup has passed. */
  readonly secrets?: readonly string[]
}

export interface WorkloadsEvidence extends Look {
  /** The state of the member's workloads. It is absent until they have been watched for long enough to judge them. */
  readonly result?: Workloads | undefined
}

/** The latest result of `Backend.destroy` for this instance. It is never reused for an instance with another UID. */
export interface DestroyEvidence {
  readonly gone: boolean
  readonly remaining: readonly string[]
  readonly lostNode?: string
  /** The readable error message, if the call failed. */
  readonly error?: string
  /** The time of the call, in epoch milliseconds. */
  readonly at: number
}

/** The progress of saving a snapshot, restoring a snapshot or forking a cluster. */
export interface CopyEvidence extends Look {
  readonly state: 'Copying' | 'Done' | 'Failed'
  readonly message: string
}

export interface InspectionEvidence {
  readonly subjects: Inspection
  /** The quarantine requests that existed when the inspection started. */
  readonly requests: QuarantineRequests
  /** The time at which the inspection ended, in epoch milliseconds. */
  readonly at: number
}

export interface Evidence {
  readonly inspection?: InspectionEvidence
  readonly member?: MemberEvidence
  readonly probe?: ProbeEvidence
  readonly gates?: GateEvidence
  readonly workloads?: WorkloadsEvidence
  readonly destroy?: DestroyEvidence
  readonly copy?: CopyEvidence
  readonly fork?: CopyEvidence
  readonly shutdown?: DestroyEvidence
  /** Whether this instance's kubeconfig Secret exists, according to the cache or a direct read. */
  readonly kubeconfigPublished?: boolean
}

/**
 * The lease that is using or has used the instance (see `holderOf`), or else the lease that the instance names. The
 * cache may not show a new lease or binding yet, so `absent` must rest on a direct API read or on an observed deletion.
 */
export type LeaseOfInstance =
  { readonly state: 'none' } | { readonly state: 'found'; readonly lease: ClusterLease } | { readonly state: 'absent' }

/**
 * The pool that the instance names, matched by UID. `absent` gets an unused member recycled, so it must come from a
 * direct API read and not from the cache.
 */
export type PoolOfInstance =
  { readonly state: 'none' } | { readonly state: 'found'; readonly pool: ClusterPool } | { readonly state: 'absent' }

export interface ForkSource {
  readonly lease: ClusterLease | undefined
  readonly instance: ClusterInstance | undefined
}

export interface InstanceObserved {
  /** A message that names the missing fields and the upgrade command. It is set while an outdated CRD prunes status fields. */
  readonly crdProblem?: string | undefined
  /** The backends that this operator has. If absent, every backend counts as available. */
  readonly backends?: BackendSet
  readonly instance: ClusterInstance
  readonly pool: PoolOfInstance
  /**
   * The stored template that a Creating member is built from, if that is not the pool's current spec. This happens
   * while the pool is pinned, paused or falling back to an earlier revision.
   */
  readonly template?: Template | undefined
  /** The digest of the readiness gates that the member must pass. It is set only for a Creating member of a pool. */
  readonly gates?: string | undefined
  readonly lease: LeaseOfInstance
  /** The lease to copy from and its member. It is set only if this member is reserved for a fork. */
  readonly source?: ForkSource | undefined
  readonly evidence: Evidence
  /** The backend's default readiness gates, which apply if the member's template has none. */
  readonly defaultGates?: readonly ReadinessGate[]
  /** When this process first saw the instance, in epoch milliseconds. The first probes are spread out from this time. */
  readonly watchingSince: number
}
