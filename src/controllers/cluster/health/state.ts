/** Keeps the in-memory state of one health check for one cluster. */

import type { HealthCheckStatus } from '../../../api/v1alpha1/health-check.ts'
import type { ManagedCluster, NodeHealthCheck } from '../../../api/v1alpha1/managed-cluster.ts'
import type { HealthFacts } from '../../../core/nodes/model.ts'
import type { CheckFailure } from './check.ts'

/** The minimum time between two passes that count as consecutive. */
export const APART_MS = 5_000

export interface CheckState {
  /** Identifies the cluster and the check that this state belongs to. */
  readonly of: string
  /** Identifies the period in which `passes` was counted. A new epoch begins when an operation starts and when a batch ends. */
  epoch: string
  /** The number of consecutive passes. */
  passes: number
  /** The message of the last result. */
  message: string
  /** The time at which the last result of this epoch arrived. Like `countedAt` and `begunAt`, it is monotonic. */
  at?: number
  /** The time at which `passes` was last incremented. */
  countedAt?: number
  /** When the last attempt started. */
  begunAt?: number
  /** Aborts the running attempt. */
  running?: AbortController
  /** The last result. It is kept across epochs, so that the cluster's status does not change with every batch. */
  last?: { readonly failure: CheckFailure; readonly at: number } | undefined
  /** The wall-clock start times of the first and the latest attempt in the current series of only passes or only failures. */
  streak?: HealthFacts['streak']
  /** The entry that was last returned for `status.healthChecks`. */
  report?: HealthCheckStatus | undefined
}

/**
 * Returns the previous state of a check if it is still valid. Otherwise, aborts the running attempt and returns a new
 * state. That happens when the check was edited, the ManagedCluster was recreated, an operation has started or a batch
 * has ended.
 */
export function currentState(
  before: CheckState | undefined,
  check: NodeHealthCheck,
  cluster: ManagedCluster,
  node?: string,
): CheckState {
  const of = JSON.stringify([cluster.metadata.uid, check])
  // A per-node check begins only after its node was changed, so the end of a batch does not reset it.
  const epoch = node === undefined ? epochOf(cluster) : ''
  // An older epoch also keeps the state, because it comes from a stale read of the ManagedCluster.
  if (before?.of === of && epoch <= before.epoch) return before
  before?.running?.abort()
  const { last, report, streak } = before?.of === of ? before : {}
  // A series of failures continues across batches, because its start time tells which nodes were changed before the failure began.
  return { of, epoch, passes: 0, message: '', last, report, streak: last?.failure === undefined ? undefined : streak }
}

/** Returns a string that sorts later each time an operation starts or one of its batches ends. It is empty while no operation runs. */
function epochOf({ status }: ManagedCluster): string {
  const { startedAt, lastBatchAt = '', batches = 0 } = status?.operation ?? {}
  // The batch count is included because timestamps have whole seconds, and two batches may end within the same second.
  return startedAt === undefined ? '' : `${startedAt} ${lastBatchAt} ${String(batches).padStart(9, '0')}`
}

/**
 * Extends the check's series of passes or of failures, or starts a new series if the verdict has changed. A new series
 * also starts after a period without results, about which nothing is known. Call this before `recordResult`, which
 * overwrites the last verdict.
 */
export function recordStreak(state: CheckState, failure: CheckFailure, begunAt: number, isAfterBreak: boolean): void {
  const isSameVerdict = (failure === undefined) === (state.last?.failure === undefined)
  const from = isSameVerdict && !isAfterBreak ? state.streak?.from : undefined
  state.streak = { from: from ?? begunAt, to: begunAt }
}

export function recordResult(state: CheckState, wrong: CheckFailure, now: number): void {
  state.at = now
  state.last = { failure: wrong, at: now }
  state.message = wrong ?? 'well'
  if (wrong !== undefined) {
    state.passes = 0
    return
  }
  if (state.passes > 0 && now - (state.countedAt ?? now) < APART_MS) return
  state.passes += 1
  state.countedAt = now
}
