/** Groups the pods that block a drain by cause, for the cluster's status, its Events and `lastError`. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { type DrainCause, describeDrainCause, rankOfCause } from '../../api/causes.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { budgetFailure, budgetName, budgetState, budgetsOf } from './budgets.ts'
import type { PodVerdict } from './filters.ts'
import { isPermanent } from './memory.ts'
import type { Answer, BlockCause, Blocker, DrainObserved, DrainPolicy, ExplainedCause } from './model.ts'
import { detaching, isKept } from './order.ts'
import { DEFAULT_GRACE_SECONDS, podName } from './pod.ts'

export interface ClassifiedPod {
  readonly pod: TrimmedPod
  readonly verdict: PodVerdict
}

const CAUSE_OF_ANSWER: Readonly<Record<Answer, BlockCause>> = {
  Accepted: 'Terminating',
  Gone: 'Terminating',
  OtherPod: 'Terminating',
  NamespaceTerminating: 'Terminating',
  Conflict: 'Conflict',
  Budget: 'BudgetExhausted',
  Throttled: 'Throttled',
  Forbidden: 'Forbidden',
  Denied: 'WebhookDenied',
  NoAnswer: 'NoAnswer',
  ServerError: 'ServerError',
}

/** Returns true if the pod is terminating, and has asked for a long grace period that ends after `until`. */
const outlasts = ({ metadata, spec }: TrimmedPod, until: number): boolean =>
  (spec?.terminationGracePeriodSeconds ?? 0) > DEFAULT_GRACE_SECONDS &&
  (parseTimestamp(metadata.deletionTimestamp) ?? 0) > until

/** `deadline` is when the drain gives up, or with `Force` when it deletes the pods, in epoch milliseconds. */
export function blockersOf(
  observed: DrainObserved,
  judged: readonly ClassifiedPod[],
  deadline: number,
): readonly Blocker[] {
  const until = observed.policy.onTimeout === 'Force' ? observed.operationDeadline : deadline
  const groups = Map.groupBy(judged, (one) => {
    const cause = causeOf(observed, one)
    return cause === 'Terminating' && outlasts(one.pod, until) ? 'LongGracePeriod' : cause
  })
  const blockers = [...groups].flatMap(([cause, own]) => (cause === undefined ? [] : blocker(observed, cause, own)))
  const claims = detaching(observed)
  if (claims.length > 0) blockers.push({ cause: 'VolumeAttached', pods: claims, budgets: [], attempts: 0 })
  const { unservedClaims: unserved = [] } = observed
  if (unserved.length > 0) blockers.push({ cause: 'SuccessorNotReady', pods: unserved, budgets: [], attempts: 0 })
  return blockers.toSorted((a, b) => (a.cause < b.cause ? -1 : 1))
}

function causeOf(observed: DrainObserved, { pod, verdict }: ClassifiedPod): BlockCause | undefined {
  if (verdict.kind === 'skip') return undefined
  if (verdict.kind !== 'evict') return verdict.cause
  const known = observed.memory.get(pod.metadata.uid)
  // The cache can lag behind an accepted eviction. Such a pod is reported as terminating, even if a rule now wants to keep it.
  if (isKept(observed, pod) && known?.last.answer !== 'Accepted') return 'AwaitsSuccessor'
  if (known === undefined) return 'NotTried'
  const cause = CAUSE_OF_ANSWER[known.last.answer]
  return cause === 'ServerError' && isPermanent(known, pod, observed.budgets) ? 'SeveralBudgets' : cause
}

export const UNREADY_ADVICE = 'repair the pods that are not Ready, or set unhealthyPodEvictionPolicy: AlwaysAllow'

/**
 * Returns the remedy for a PodDisruptionBudget that never allows an eviction. More replicas are suggested only if they
 * would help, which is when `minAvailable` is a fixed number or less than 100%.
 */
export function zeroBudgetAdvice(budget: DisruptionBudget): string {
  const { maxUnavailable, minAvailable } = budget.spec ?? {}
  if (maxUnavailable !== undefined) return 'raise its maxUnavailable'
  return minAvailable === '100%' ? 'lower its minAvailable' : 'raise the replicas or relax it'
}

const isReportedUnready = ({ status }: TrimmedPod): boolean =>
  status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'False') === true

const OF_BUDGETS: ReadonlySet<BlockCause> = new Set(['BudgetExhausted', 'SeveralBudgets'])

function adviceOn(budgets: readonly DisruptionBudget[], pods: readonly TrimmedPod[]): string | undefined {
  if (pods.some(isReportedUnready)) return UNREADY_ADVICE
  const closed = budgets.find((budget) => budgetState(budget) === 'never')
  return closed && zeroBudgetAdvice(closed)
}

function blocker(observed: DrainObserved, cause: BlockCause, judged: readonly ClassifiedPod[]): Blocker {
  const pods = judged.map(({ pod }) => pod)
  const memories = pods.flatMap(({ metadata }) => observed.memory.get(metadata.uid) ?? [])
  const covering = OF_BUDGETS.has(cause) ? pods.flatMap((pod) => budgetsOf(pod, observed.budgets)) : []
  const lastAnswer = memories.toSorted((a, b) => b.notBefore - a.notBefore)[0]?.last.message
  return omitUndefined({
    cause,
    pods: pods.map(podName).toSorted(),
    budgets: [...new Set(covering.map(budgetName))].toSorted(),
    attempts: Math.max(0, ...memories.map(({ attempts }) => attempts)),
    lastAnswer,
    advice:
      covering.map(budgetFailure).find(Boolean) ?? (cause === 'BudgetExhausted' ? adviceOn(covering, pods) : undefined),
  })
}

/** The causes that end a drain before it evicts anything. If one of them is present, the causes of the other pods are not reported. */
const REFUSALS: ReadonlySet<DrainCause['reason']> = new Set(['Unmanaged', 'EmptyDir'])
/** The causes whose message quotes the API server's last response. For other causes, the response would only repeat the message. */
const WITH_ANSWER: ReadonlySet<BlockCause> = new Set([
  'WebhookDenied',
  'ServerError',
  'NoAnswer',
  'Forbidden',
  'Throttled',
  'Conflict',
])

/** Returns the causes that are worth naming, the most serious first. */
export function explainBlockers(blockers: readonly Blocker[], policy: DrainPolicy): ExplainedCause[] {
  const named = [
    blockers.filter(({ cause }) => REFUSALS.has(cause)),
    blockers.filter(({ cause }) => cause !== 'NotTried'),
  ].find(({ length }) => length > 0)
  return (named ?? blockers)
    .toSorted((a, b) => rankOfCause(a.cause) - rankOfCause(b.cause))
    .map(({ cause: reason, pods: objects, budgets, advice: usual, lastAnswer }) => {
      const advice = forcedAdvice(reason, policy) ?? usual
      const isUnexplained = WITH_ANSWER.has(reason) || (reason === 'BudgetExhausted' && budgets.length === 0)
      const answer = isUnexplained && lastAnswer ? ` (last answer: ${lastAnswer})` : ''
      return {
        reason,
        objects,
        message: describeDrainCause({ reason, objects, budgets, advice }, policy.driver) + answer,
      }
    })
}

/** Returns the advice for a pod that only a forced drain deletes. The usual advice would name a setting that is not needed. */
export const forcedAdvice = (cause: DrainCause['reason'], { onTimeout }: DrainPolicy): string | undefined =>
  onTimeout === 'Force' && REFUSALS.has(cause)
    ? 'move it now, because the forced drain deletes it when its time is over'
    : undefined
