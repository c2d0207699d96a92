/**
 * Draining one node: what is observed, what is remembered, what is decided.
 *
 *   every pod of the node -> skip | wait | evict (in order) | block
 *   nothing left to evict or wait for                     -> Drained
 *   a pod that must not go, with nothing to allow it      -> Failed at once, nothing is evicted
 *   the deadline passed                                   -> as `onTimeout` says: Failed, Skipped, or the rest is deleted
 *
 * The memory is a convenience: a drain whose memory was lost goes on from the pods, only its attempts count again.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import type { Cause, Driver } from '../../api/causes.ts'
import type { ForcedPod } from '../../api/v1alpha1/availability-status.ts'
import type { PodRef } from './pod.ts'

const ON_TIMEOUT = {
  /** The drain fails; the caller uncordons the node. */
  Fail: 'Fail',
  /** The node is left out and reported. */
  Skip: 'Skip',
  /** The remaining pods are deleted, regardless of their budgets. */
  Force: 'Force',
} as const
type OnTimeout = keyof typeof ON_TIMEOUT

export interface DrainPolicy {
  /** Default 300 s. Milliseconds. */
  readonly timeoutMs: number
  /** Progress and grace periods extend the timeout up to this. If absent, they do not. Milliseconds. */
  readonly maxTimeoutMs?: number | undefined
  /** Wait between two attempts for one pod. Default 5 s. Milliseconds. */
  readonly retryIntervalMs: number
  /** If negative, which is the default, each pod's own grace period applies. */
  readonly gracePeriodSeconds: number
  /** Default true. */
  readonly deleteEmptyDirData: boolean
  /** Whether pods without a controller may be evicted. Default false. */
  readonly force: boolean
  /** Decides which settings a remedy names. */
  readonly driver?: Driver
  readonly onTimeout: OnTimeout
  /** Pods with all of these labels are treated like `wait-completed`. */
  readonly longJobLabels?: Readonly<Record<string, string>> | undefined
  /** When long jobs start to be evicted, in epoch milliseconds. If absent, they never are. */
  readonly longJobsUntil?: number
  /** After a pod with a volume, wait until its successor is Ready. */
  readonly awaitSuccessors?: boolean
  /** Pods whose budgets may fail the drain go first, so that a repeated attempt spares the others. */
  readonly blockedFirst?: boolean
  /** `namespace/name` of pods that are known to be blocked. They go first in the first attempt too. */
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
  /** UIDs of the pods that stay until a successor is Ready. */
  readonly kept: ReadonlySet<string>
  /** UIDs of pods that others are kept for, and of those that are kept for the others. Whether they are critical does not matter. */
  readonly first?: ReadonlySet<string>
  readonly last?: ReadonlySet<string>
  /** UID of the pod that goes alone once the blocked pods have gone. It may be on another node of the batch. */
  readonly trial?: string | undefined
  /** When the wait ended, in epoch milliseconds, or infinity while it lasts. Only a forced drain counts it as drain time. */
  readonly until: number
}

export interface DrainObserved {
  readonly node: {
    readonly name: string
    /** False if the kubelet has stopped reporting, so it cannot confirm that any pod has terminated. */
    readonly reachable: boolean
    /** True if the machine is known to be off, so nothing runs on it. */
    readonly machineOff: boolean
  }
  /** All pods bound to it, of all namespaces. */
  readonly pods: readonly TrimmedPod[]
  /** `namespace/name` of every DaemonSet; undefined when they could not be read. */
  readonly daemonSets: ReadonlySet<string> | undefined
  /** `namespace/claim` of claims whose volume is still attached to this node. */
  readonly attachedClaims: ReadonlySet<string>
  /** Claims of evicted pods that no Ready pod uses yet: see `successors.ts`. */
  readonly unservedClaims?: readonly string[]
  readonly successorWait?: SuccessorWait | undefined
  /** All budgets of the cluster, or of the namespaces of these pods. */
  readonly budgets: readonly DisruptionBudget[]
  readonly policy: DrainPolicy
  /** Epoch milliseconds. Taken from the stored batch, so an operator restart does not reset the timeout. */
  readonly startedAt: number
  /** When an eviction was last accepted or a pod last left, in epoch milliseconds. */
  readonly progressAt?: number
  /** The operation's deadline in epoch milliseconds. The drain's deadline is never later. */
  readonly operationDeadline: number
  readonly memory: DrainMemory
  /** Absent before the first pass. */
  readonly history?: EvictionHistory
  /** The pods on the other nodes of the batch. A forced drain deletes them at the same moment, so they count against the same budgets. */
  readonly otherPods?: readonly TrimmedPod[]
  /** UIDs of the pods that are stored as deleted despite a budget. Any other such deletion waits. If absent, none waits. */
  readonly recordedAsForced?: ReadonlySet<string> | undefined
}

/** What it takes to recognize pods that come back: see `returning-pods.ts`. */
export interface EvictionHistory {
  /** By pod UID. */
  readonly generations: ReadonlyMap<string, number>
  /** By workload: the generation of a pod that appears now. */
  readonly nextGeneration: ReadonlyMap<string, number>
}

/** The responses to a request to evict or delete one pod. */
export const ANSWERS = {
  /** 200 or 201: the pod will terminate. */
  Accepted: 'Accepted',
  /** 404: the pod is gone. */
  Gone: 'Gone',
  /** 409 on the UID: the pod was replaced by one with the same name. */
  OtherPod: 'OtherPod',
  /** Any other 409: a concurrent write. */
  Conflict: 'Conflict',
  /** 429 from a budget, which allows no disruption now or has a stale status. */
  Budget: 'Budget',
  /** 429 without a budget: the API server is throttling requests. */
  Throttled: 'Throttled',
  /** 403 because the namespace is terminating. The pod is deleted with it. */
  NamespaceTerminating: 'NamespaceTerminating',
  /** 403 because a permission is missing. */
  Forbidden: 'Forbidden',
  /** An admission webhook denied it. The webhook's owner may move the pod itself. */
  Denied: 'Denied',
  /** The request timed out, and may have been carried out. */
  NoAnswer: 'NoAnswer',
  /** 5xx. It may be temporary, except for the 500 that the server returns when more than one budget covers the pod. */
  ServerError: 'ServerError',
} as const
export type Answer = keyof typeof ANSWERS

export interface EvictionAnswer {
  readonly answer: Answer
  /** The server's message. */
  readonly message: string
  /** `Retry-After`. Milliseconds. */
  readonly retryAfterMs?: number
}

export interface PodMemory {
  /** The number of requests for this pod, whatever their responses were. */
  readonly attempts: number
  readonly last: EvictionAnswer
  /** The earliest time for the next request, in epoch milliseconds. */
  readonly notBefore: number
}

/** By pod UID. */
export type DrainMemory = ReadonlyMap<string, PodMemory>

const BLOCK_CAUSES = {
  Unmanaged: 'Unmanaged',
  EmptyDir: 'EmptyDir',
  DaemonSetUnknown: 'DaemonSetUnknown',
  BudgetExhausted: 'BudgetExhausted',
  SeveralBudgets: 'SeveralBudgets',
  Forbidden: 'Forbidden',
  WebhookDenied: 'WebhookDenied',
  Throttled: 'Throttled',
  ServerError: 'ServerError',
  NoAnswer: 'NoAnswer',
  Conflict: 'Conflict',
  Terminating: 'Terminating',
  LongJob: 'LongJob',
  DoNotDisrupt: 'DoNotDisrupt',
  VolumeAttached: 'VolumeAttached',
  SuccessorNotReady: 'SuccessorNotReady',
  AwaitsSuccessor: 'AwaitsSuccessor',
  NotTried: 'NotTried',
} as const
export type BlockCause = keyof typeof BLOCK_CAUSES

/** One cause that keeps pods on the node. */
export interface Blocker {
  readonly cause: BlockCause
  /** `namespace/name`, sorted. */
  readonly pods: readonly string[]
  /** Names of budgets, as `namespace/name`, sorted. */
  readonly budgets: readonly string[]
  /** The server's last response for one of these pods. */
  readonly lastAnswer?: string
  readonly advice?: string
  readonly attempts: number
}

export interface ExplainedCause extends Cause {
  readonly message: string
}

export type DrainAction =
  /** POST an eviction with the UID as precondition. */
  | { readonly kind: 'Evict'; readonly pod: PodRef; readonly gracePeriodSeconds?: number }
  /** DELETE with the UID as precondition: past the deadline with Force, or on a machine that is off. */
  | { readonly kind: 'Delete'; readonly pod: PodRef; readonly gracePeriodSeconds: number }

export type DrainOutcome = 'InProgress' | 'Drained' | 'Skipped' | 'Failed'

export interface DrainPlan {
  readonly outcome: DrainOutcome
  readonly actions: readonly DrainAction[]
  /** The pods that are due to be deleted despite a budget. */
  readonly forced?: readonly ForcedPod[]
  /** What blocks the drain now, or blocked it when it ended. */
  readonly blockers: readonly Blocker[]
  /** `namespace/name` of pods that came back after eviction and stay. */
  readonly returned: readonly string[]
  /** A sentence with the numbers: node, pods, budgets, last answers. */
  readonly message: string
  /** `details` is the message without the node, `summary` its count alone, and `cause` its first cause. */
  readonly progress: {
    readonly details: string
    readonly summary: string
    readonly podsLeft: number
    readonly cause: ExplainedCause | undefined
  }
  /** Present while InProgress. */
  readonly requeueAfterMs?: number
  readonly deadline: number
}
