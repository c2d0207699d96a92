/**
 * Defines the input, the memory and the plan of one node's drain. A drain proceeds as follows:
 *
 *   every pod of the node                            -> is skipped, waited for or evicted, or blocks the drain
 *   nothing is left to evict or wait for             -> Drained
 *   the policy forbids evicting one of the pods      -> Failed or Skipped at once, unless `onTimeout` is `Force`
 *   the deadline has passed                          -> as `onTimeout` says: Failed, Skipped, or the remaining pods are deleted
 *
 * The memory of earlier requests may be lost. The drain then continues from the pods that it observes, and its attempt
 * counts start again.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import type { Cause, Driver } from '../../api/causes.ts'
import type { ForcedPod } from '../../api/v1alpha1/availability-status.ts'
import type { LastAttempts } from './last-attempts.ts'
import type { PodRef } from './pod.ts'

const ON_TIMEOUT = {
  /** The drain fails, and the caller uncordons the node. */
  Fail: 'Fail',
  /** The operation skips the node and reports it. */
  Skip: 'Skip',
  /** The remaining pods are deleted, regardless of their PodDisruptionBudgets. */
  Force: 'Force',
} as const
type OnTimeout = keyof typeof ON_TIMEOUT

export interface DrainPolicy {
  /** How long the drain may take. The default is 300 seconds. With 0, only the operation's deadline applies. */
  readonly timeoutMs: number
  /**
   * The limit up to which the timeout is extended while evictions make progress or pods are within their grace periods.
   * If absent, the timeout is never extended.
   */
  readonly maxTimeoutMs?: number | undefined
  /** The usual delay between two attempts to evict the same pod. The default is 5 seconds. */
  readonly retryIntervalMs: number
  /** The grace period for evicted pods. If it is negative, which is the default, each pod's own grace period applies. */
  readonly gracePeriodSeconds: number
  /** Whether pods with emptyDir volumes may be evicted, which loses their data. The default is true. */
  readonly deleteEmptyDirData: boolean
  /** Whether pods without a controller may be evicted. Default false. */
  readonly force: boolean
  /** Whether the operator or a CLI command runs the drain. Remedies in messages name ManagedCluster fields or CLI options accordingly. */
  readonly driver?: Driver
  readonly onTimeout: OnTimeout
  /**
   * The labels that identify long jobs. The drain waits for a pod with all of them to finish, as if its drain label
   * were `wait-completed`.
   */
  readonly longJobLabels?: Readonly<Record<string, string>> | undefined
  /** The pods whose eviction would fail their Job for good. They are long jobs too. */
  readonly lastAttempts?: LastAttempts | undefined
  /** The time after which the drain evicts long jobs instead of waiting for them, in epoch milliseconds. If absent, it never does. */
  readonly longJobsUntil?: number
  /** Whether the drain, after it has evicted a pod with a volume, waits until the replacement pod is Ready. */
  readonly awaitSuccessors?: boolean
  /**
   * Whether to evict first the pods whose PodDisruptionBudgets may fail the drain, so that a retry that fails again has
   * not disrupted the other pods.
   */
  readonly blockedFirst?: boolean
  /** The `namespace/name` of pods whose eviction is expected to be refused. They are tried before the others, even in a first attempt. */
  readonly blockedPods?: readonly string[]
}

export const DEFAULT_DRAIN_POLICY: DrainPolicy = {
  timeoutMs: 300_000,
  retryIntervalMs: 5_000,
  gracePeriodSeconds: -1,
  deleteEmptyDirData: true,
  force: false,
  onTimeout: 'Fail',
}

export interface SuccessorWait {
  /** The UIDs of the pods that must not be evicted yet, usually because they wait for the replacement of another pod to be Ready. */
  readonly kept: ReadonlySet<string>
  /**
   * `first` has the UIDs of the pods to evict first, because other pods wait for them. `last` has the UIDs of the pods
   * to evict after all others. Both override the usual order, in which critical pods go last.
   */
  readonly first?: ReadonlySet<string>
  readonly last?: ReadonlySet<string>
  /**
   * The UID of the trial pod, which is evicted alone, after any blocked pods, to show that a changed node can run pods.
   * It may be on another node of the batch.
   */
  readonly trial?: string | undefined
  /** The UIDs of the pods whose room a placeholder still takes. When such a pod is due, it is reported in `awaitsRoom` instead of evicted. */
  readonly reserved?: ReadonlySet<string> | undefined
  /**
   * When the wait for replacement pods ended, in epoch milliseconds, or infinity while it lasts. The drain's timeout
   * counts from then, unless `onTimeout` is `Force`.
   */
  readonly until: number
}

export interface DrainObserved {
  readonly node: {
    readonly name: string
    /** False if the Node is not Ready. Its kubelet is then assumed to be unable to confirm that a pod has terminated. */
    readonly reachable: boolean
    /** True if the machine is known to be off, so nothing runs on it. */
    readonly machineOff: boolean
  }
  /** The pods of all namespaces that are bound to the node. */
  readonly pods: readonly TrimmedPod[]
  /** The `namespace/name` of every DaemonSet, or undefined if the DaemonSets could not be read. */
  readonly daemonSets: ReadonlySet<string> | undefined
  /** The `namespace/name` of the PersistentVolumeClaims whose volumes are attached to this node. */
  readonly attachedClaims: ReadonlySet<string>
  /** The PersistentVolumeClaims that evicted pods used and that no Ready pod uses yet. The drain does not end while there are any. */
  readonly unservedClaims?: readonly string[]
  /** Those of them that belong to a workload or Service on this node. While there are any, no further pod with a volume is evicted. */
  readonly holdingClaims?: readonly string[]
  readonly successorWait?: SuccessorWait | undefined
  /** The PodDisruptionBudgets of the whole cluster, or at least of the namespaces of the node's pods. */
  readonly budgets: readonly DisruptionBudget[]
  readonly policy: DrainPolicy
  /** When the drain started, in epoch milliseconds. It comes from the stored batch, so an operator restart does not reset the timeout. */
  readonly startedAt: number
  /** When an eviction was last accepted or a pod last left, in epoch milliseconds. */
  readonly progressAt?: number
  /** The operation's deadline in epoch milliseconds. The drain's deadline is never later. */
  readonly operationDeadline: number
  readonly memory: DrainMemory
  /** The record of earlier evictions, which identifies pods that were recreated on this node. It is absent before the first reconcile. */
  readonly history?: EvictionHistory
  /** The pods on the other nodes of the batch. A forced drain deletes them at the same moment, so they count against the same budgets. */
  readonly otherPods?: readonly TrimmedPod[]
  /**
   * The UIDs of the pods that the cluster's status records as force-deleted despite a PodDisruptionBudget. Such a
   * deletion is sent only once its pod is in this set. If the set is absent, deletions do not wait to be recorded.
   */
  readonly recordedAsForced?: ReadonlySet<string> | undefined
}

/** The counters that identify pods which their controller has recreated on the node that is being drained. */
export interface EvictionHistory {
  /** The generation of each pod, by UID: 0 for an original pod, 1 for the replacement of an evicted original, and so on. */
  readonly generations: ReadonlyMap<string, number>
  /** The generation that a new pod would get, by the UID of its controller. */
  readonly nextGeneration: ReadonlyMap<string, number>
}

/** The responses to a request to evict or delete one pod. */
export type Answer =
  /** 200 or 201: the pod will terminate. */
  | 'Accepted'
  /** 404: the pod is gone. */
  | 'Gone'
  /** 409 on the UID: the pod was replaced by one with the same name. */
  | 'OtherPod'
  /** Any other 409: a concurrent write. */
  | 'Conflict'
  /** 429 from a budget, which allows no disruption now or has a stale status. */
  | 'Budget'
  /** 429 that no PodDisruptionBudget caused: the API server is throttling requests. */
  | 'Throttled'
  /** 403 because the namespace is terminating. The pod is deleted with it. */
  | 'NamespaceTerminating'
  /** 401, or 403 because a permission is missing. */
  | 'Forbidden'
  /** An admission webhook or policy denied the request. A webhook's owner may move the pod itself. */
  | 'Denied'
  /** The request timed out or its connection failed. It may still have been carried out. */
  | 'NoAnswer'
  /** 5xx. The error may be temporary, except for the 500 that the server returns when more than one PodDisruptionBudget covers the pod. */
  | 'ServerError'

export interface EvictionAnswer {
  readonly answer: Answer
  /** The message in the API server's response. */
  readonly message: string
  /** The delay that the response's `Retry-After` header asks for. */
  readonly retryAfterMs?: number
}

export interface PodMemory {
  /** The number of requests for this pod, whatever their responses were. */
  readonly attempts: number
  readonly last: EvictionAnswer
  /** The earliest time for the next request, in epoch milliseconds. */
  readonly notBefore: number
  /** The resourceVersion that the pod's PodDisruptionBudget had before it refused the last request. */
  readonly budgetVersion?: string | undefined
}

/** The eviction attempts that a drain has made, by pod UID. */
export type DrainMemory = ReadonlyMap<string, PodMemory>

/** The reasons why a drain has not finished, and whether each counts as blocked. A superseded operation gives up only a blocked drain. */
export const IS_BLOCKING = {
  Unmanaged: true,
  EmptyDir: true,
  DaemonSetUnknown: false,
  BudgetExhausted: true,
  SeveralBudgets: true,
  Forbidden: false,
  WebhookDenied: true,
  Throttled: false,
  ServerError: false,
  NoAnswer: false,
  Conflict: false,
  Terminating: false,
  LongGracePeriod: false,
  LongJob: true,
  DoNotDisrupt: true,
  VolumeAttached: false,
  SuccessorNotReady: true,
  AwaitsSuccessor: true,
  NotTried: false,
}
export type BlockCause = keyof typeof IS_BLOCKING

/** One reason why a drain has not finished, with the pods that it applies to. */
export interface Blocker {
  readonly cause: BlockCause
  /** The sorted `namespace/name` of the pods, or of the claims if the cause concerns volumes. */
  readonly pods: readonly string[]
  /** The sorted `namespace/name` of the PodDisruptionBudgets that block these pods. */
  readonly budgets: readonly string[]
  /** The server's last response for one of these pods. */
  readonly lastAnswer?: string
  readonly advice?: string
  readonly attempts: number
}

export interface ExplainedCause extends Cause {
  readonly reason: BlockCause
  readonly message: string
}

export type DrainAction =
  /** Creates an Eviction for the pod, with its UID as a precondition. */
  | { readonly kind: 'Evict'; readonly pod: PodRef; readonly gracePeriodSeconds?: number }
  /** Deletes the pod, with its UID as a precondition. A drain does this after its deadline with `Force`, or if the machine is off. */
  | { readonly kind: 'Delete'; readonly pod: PodRef; readonly gracePeriodSeconds: number }

export type DrainOutcome = 'InProgress' | 'Drained' | 'Skipped' | 'Failed'

export interface DrainPlan {
  readonly outcome: DrainOutcome
  readonly actions: readonly DrainAction[]
  /** The pods that are due to be deleted although their PodDisruptionBudget does not allow it. */
  readonly forced?: readonly ForcedPod[]
  /** The UIDs of the pods that are due for eviction as soon as their placeholders are gone, in order. */
  readonly awaitsRoom?: readonly string[]
  /** What blocks the drain now, or blocked it when it ended. */
  readonly blockers: readonly Blocker[]
  /** The `namespace/name` of the pods that were recreated on the node after an eviction, and that the drain leaves there. */
  readonly returned: readonly string[]
  /** A sentence for users that names the node, and says how many pods are left and what blocks them. */
  readonly message: string
  /**
   * The parts of the message. `details` is the message without the node's name, `summary` is only the count of
   * remaining pods, and `cause` is the most serious blocker.
   */
  readonly progress: {
    readonly details: string
    readonly summary: string
    readonly podsLeft: number
    readonly cause: ExplainedCause | undefined
  }
  /** The delay until the next reconcile. It is set only while the outcome is InProgress. */
  readonly requeueAfterMs?: number
  readonly deadline: number
}
