/**
 * Records the responses to a drain's eviction requests and decides when to retry. Each pod has one attempt counter,
 * whatever the responses were.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { assertNever } from '../../base/assert-never.ts'
import { backoffMs } from '../../base/backoff.ts'
import { budgetState, budgetsOf } from './budgets.ts'
import type { Answer, DrainMemory, DrainPolicy, EvictionAnswer, PodMemory } from './model.ts'

/** The delay before a retry after a write conflict. It is short because a conflict usually clears at once. */
const CONFLICT_WAIT_MS = 1_000
/**
 * The longest backoff after throttling, timeouts and server errors, before jitter is added. A `Retry-After` header or
 * the policy's retry interval may be longer.
 */
const MAX_WAIT_MS = 30_000
/** The largest fraction that is added to a delay at random, so that drains do not retry in lockstep. */
const JITTER = 0.2

interface RecordContext {
  readonly now: number
  readonly policy: DrainPolicy
  /** A random number that is at least 0 and less than 1. */
  readonly jitter: number
  /** The PodDisruptionBudget of the pod, as it was observed before the request. */
  readonly budget?: DisruptionBudget | undefined
}

/** Returns a copy of the drain's memory that includes this response for the pod, and the time of the pod's next attempt. */
export function recordAnswer(
  memory: DrainMemory,
  uid: string,
  answer: EvictionAnswer,
  context: RecordContext,
): DrainMemory {
  const attempts = (memory.get(uid)?.attempts ?? 0) + 1
  const notBefore = context.now + waitMs(answer, attempts, context)
  const budgetVersion = answer.answer === 'Budget' ? context.budget?.metadata.resourceVersion : undefined
  return new Map(memory).set(uid, { attempts, last: answer, notBefore, ...(budgetVersion && { budgetVersion }) })
}

/**
 * Returns true if the budget that refused the pod's eviction has opened since, so that the retry need not wait for its
 * timer. Each version of the budget causes at most one such retry.
 */
export function hasBudgetOpened(memory: PodMemory, pod: TrimmedPod, budgets: readonly DisruptionBudget[]): boolean {
  const [budget] = memory.budgetVersion === undefined ? [] : budgetsOf(pod, budgets)
  return (
    budget !== undefined && budget.metadata.resourceVersion !== memory.budgetVersion && budgetState(budget) === 'open'
  )
}

/** Forgets the pods that are gone, so that the memory of a long drain never has more entries than the node has pods. */
export function keepOnly(memory: DrainMemory, pods: readonly TrimmedPod[]): DrainMemory {
  const present = new Set(pods.map(({ metadata }) => metadata.uid))
  return new Map([...memory].filter(([uid]) => present.has(uid)))
}

/** Returns true if, between the two memories, an eviction was accepted or an evicted pod left the node. */
export function hasProgressed(before: DrainMemory, after: DrainMemory): boolean {
  const accepted = (memory: DrainMemory): string =>
    [...memory].flatMap(([uid, { last }]) => (last.answer === 'Accepted' ? uid : [])).join()
  return accepted(before) !== accepted(after)
}

/** Returns the delay before the next request for a pod. It is never 0, so that no response causes a hot loop. */
function waitMs(answer: EvictionAnswer, attempts: number, { policy, jitter }: RecordContext): number {
  const base = baseWaitMs(answer.answer, attempts, policy)
  const jittered = base * (1 + JITTER * jitter)
  return Math.max(jittered, answer.retryAfterMs ?? 0)
}

function baseWaitMs(answer: Answer, attempts: number, policy: DrainPolicy): number {
  const interval = Math.max(policy.retryIntervalMs, CONFLICT_WAIT_MS)
  switch (answer) {
    case 'Conflict':
    case 'OtherPod':
    case 'Gone':
      return CONFLICT_WAIT_MS
    case 'Accepted':
    case 'Budget':
    case 'NamespaceTerminating':
    case 'Denied':
    case 'Forbidden':
      return interval
    case 'Throttled':
    case 'NoAnswer':
    case 'ServerError':
      return backoffMs(attempts, { baseMs: interval, maxMs: Math.max(MAX_WAIT_MS, interval) })
    default:
      return assertNever(answer)
  }
}

/** Returns true if retrying the eviction cannot help: a permission is missing, or more than one PodDisruptionBudget covers the pod. */
export function isPermanent(
  memory: PodMemory | undefined,
  pod: TrimmedPod,
  budgets: readonly DisruptionBudget[],
): boolean {
  if (memory?.last.answer === 'Forbidden') return true
  return memory?.last.answer === 'ServerError' && budgetsOf(pod, budgets).length > 1
}
