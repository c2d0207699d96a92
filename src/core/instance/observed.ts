/**
 * The input of `planInstance`. Side effects on a cluster (ensure, probe, gates, destroy) are *actions*. The executor keeps their results as
 * `Evidence`, in memory by instance UID, and plans again at once. So a pass is short, and a call is made only when the plan asks for it.
 * After a restart the evidence is gathered again: no decision depends on earlier memory. When the backend reports that a member may have
 * changed, the controller drops `evidence.member`.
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

/** One look at something that is waited for. Times are epoch milliseconds. */
export interface Look {
  readonly at: number
  /** When the wait began. Without it, the next look comes after the longest interval. */
  readonly since?: number
}

/** What `Backend.ensure` returned. */
export interface MemberEvidence {
  /** How long this answer holds. By default, `Running` holds until the backend tells of a change. */
  readonly validForMs?: number
  readonly state: 'Provisioning' | 'Running' | 'Unschedulable' | 'Failed'
  /** Absent during normal progress. */
  readonly reason?: Reason
  readonly message: string
  /** What a running member consists of, by UID. */
  readonly creationManifest?: readonly ManifestEntry[]
  /** Epoch milliseconds. */
  readonly at: number
}

/** The last probe and the number of consecutive failures, as built by `foldProbe`. */
export interface ProbeEvidence {
  readonly healthy: boolean
  readonly message?: string
  readonly failuresInARow: number
  /** Epoch milliseconds. */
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
  /** The setup can never pass, so the member fails. */
  readonly failed?: boolean
  /** Once it has passed: the Secrets that the manifests declare, as `namespace/name`. */
  readonly secrets?: readonly string[]
}

export interface WorkloadsEvidence extends Look {
  /** Absent until the workloads have been watched for long enough to tell. */
  readonly result?: Workloads | undefined
}

/** What `Backend.destroy` returned since the member went to Recycling. Never reused for another UID. */
export interface DestroyEvidence {
  readonly gone: boolean
  readonly remaining: readonly string[]
  readonly lostNode?: string
  /** The readable error message, if the call failed. */
  readonly error?: string
  /** Epoch milliseconds. */
  readonly at: number
}

/** What the backend said about saving, restoring or forking. */
export interface CopyEvidence extends Look {
  readonly state: 'Copying' | 'Done' | 'Failed'
  readonly message: string
}

export interface InspectionEvidence {
  readonly subjects: Inspection
  /** The quarantine requests that existed when the inspection started. */
  readonly requests: QuarantineRequests
  /** When it ended, epoch milliseconds. */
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
  /** Whether the kubeconfig Secret of this instance exists, as the cache or a read showed it. */
  readonly kubeconfigPublished?: boolean
}

/**
 * The lease that holds or held the instance (`holderOf`), else the one that the instance names. A cache may lag behind the
 * binding, so anything that would end the member's use must come from a live read.
 */
export type LeaseOfInstance =
  | { readonly state: 'none' }
  | { readonly state: 'found'; readonly lease: ClusterLease }
  | { readonly state: 'absent' }

/** The pool that the instance names, by UID. `absent` must come from a read of the API, as above. */
export type PoolOfInstance =
  | { readonly state: 'none' }
  | { readonly state: 'found'; readonly pool: ClusterPool }
  | { readonly state: 'absent' }

export interface ForkSource {
  readonly lease: ClusterLease | undefined
  readonly instance: ClusterInstance | undefined
}

export interface InstanceObserved {
  /** Set while a CRD drops status fields: what is missing, and the upgrade command. */
  readonly crdProblem?: string | undefined
  /** Default: every backend is available. */
  readonly backends?: BackendSet
  readonly instance: ClusterInstance
  readonly pool: PoolOfInstance
  /** For a Creating member of a stored revision: that of a pin, a pause or a fallback. */
  readonly template?: Template | undefined
  /** For a Creating member of a pool: the digest of the readiness gates that it must pass. */
  readonly gates?: string | undefined
  readonly lease: LeaseOfInstance
  /** For a member that is reserved for a fork: the lease to copy from, and its member. */
  readonly source?: ForkSource | undefined
  readonly evidence: Evidence
  /** Gates of the backend, for a member whose pool names none. Default: none. */
  readonly defaultGates?: readonly ReadinessGate[]
  /** When this process first saw the instance, in epoch milliseconds. The first probes are spread out from this time. */
  readonly watchingSince: number
}
