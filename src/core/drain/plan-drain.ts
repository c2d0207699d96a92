/**
 * Plans one reconcile of a drain. The first match applies:
 *
 *   1. no pod is left, volumes have moved      -> Drained
 *   2. the deadline has passed                 -> Failed or Skipped; with Force, the remaining pods are deleted and awaited
 *                                                 until the operation's own deadline
 *   3. the policy forbids evicting a pod       -> Failed or Skipped, without further evictions
 *   4. some pods are due for eviction          -> InProgress, and they are evicted
 *   5. no remaining pod can ever be evicted    -> Failed or Skipped without waiting for the deadline
 *   6. otherwise                               -> InProgress
 *
 * With Force, cases 3 and 5 do not end the drain, which waits for its deadline instead. A deletion that violates a
 * PodDisruptionBudget normally waits until the cluster's status records it.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { isDeleting } from '../../api/resource.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ForcedPod } from '../../api/v1alpha1/availability-status.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { requeueAt } from '../requeue.ts'
import { blockersOf, type ClassifiedPod, explainBlockers } from './blockers.ts'
import { budgetName, overriddenBudgets } from './budgets.ts'
import { verdictOf } from './filters.ts'
import { isPermanent } from './memory.ts'
import type { DrainAction, DrainObserved, DrainOutcome, DrainPlan } from './model.ts'
import { detaching, dueNow } from './order.ts'
import { isCritical, podName, refOfPod } from './pod.ts'

/** The longest time between two reconciles, in case a watch event is missed. */
const MAX_REQUEUE_MS = 30_000

interface DrainState {
  readonly observed: DrainObserved
  readonly now: number
  readonly judged: readonly ClassifiedPod[]
  /** The pods that still have to leave the node. */
  readonly left: readonly TrimmedPod[]
  readonly deadline: number
}

/** Returns the earlier of the drain's and the operation's deadline. With a timeout of 0, only the operation's applies. */
function drainDeadline(observed: DrainObserved): number {
  const { policy, startedAt, operationDeadline, successorWait } = observed
  if (policy.timeoutMs <= 0) return operationDeadline
  if (policy.onTimeout === 'Force') return Math.min(startedAt + policy.timeoutMs, operationDeadline)
  const since = Math.max(startedAt, successorWait?.until ?? 0)
  const extended = Math.min(worthWaitingUntil(observed), since + (policy.maxTimeoutMs ?? 0))
  return Math.min(Math.max(since + policy.timeoutMs, extended), operationDeadline)
}

/** The time that a kubelet is given to remove a pod after its grace period has ended. */
const REMOVAL_MS = 30_000

function worthWaitingUntil({ pods, policy, progressAt = 0 }: DrainObserved): number {
  const graceEnds = pods.map(({ metadata }) => (parseTimestamp(metadata.deletionTimestamp) ?? 0) + REMOVAL_MS)
  return Math.max(progressAt + policy.timeoutMs, ...graceEnds)
}

export function planDrain(observed: DrainObserved, now: number): DrainPlan {
  const judged = observed.pods.map((pod) => ({ pod, verdict: verdictOf(pod, { ...observed, now }) }))
  const left = judged.filter(({ verdict }) => verdict.kind !== 'skip').map(({ pod }) => pod)
  const situation = { observed, now, judged, left, deadline: drainDeadline(observed) }
  if (isDrained(situation)) return ending(situation, 'Drained')
  if (now >= situation.deadline) return expired(situation)
  const gaveUp = observed.policy.onTimeout === 'Skip' ? 'Skipped' : 'Failed'
  const patient = observed.policy.onTimeout === 'Force'
  if (!patient && judged.some(({ verdict }) => verdict.kind === 'block')) return ending(situation, gaveUp)
  const due = evictions(situation)
  if (!patient && due.length === 0 && isHopeless(situation)) return ending(situation, gaveUp)
  return evicting(situation, due)
}

function evicting(situation: DrainState, due: readonly DrainAction[]): DrainPlan {
  const { reserved, free = [] } = Object.groupBy(due, ({ pod }) =>
    situation.observed.successorWait?.reserved?.has(pod.uid) ? 'reserved' : 'free',
  )
  const plan = inProgress(situation, free, situation.deadline)
  return reserved === undefined ? plan : { ...plan, awaitsRoom: reserved.map(({ pod }) => pod.uid) }
}

function isDrained({ observed, left, now, deadline }: DrainState): boolean {
  const isForced = observed.policy.onTimeout === 'Force' && now >= deadline
  return left.length === 0 && detaching(observed).length === 0 && (isForced || !observed.unservedClaims?.length)
}

function evictions({ observed, judged, now }: DrainState): readonly DrainAction[] {
  const of = (kind: string) => judged.filter(({ verdict }) => verdict.kind === kind).map(({ pod }) => pod)
  const due = dueNow(observed, { evict: of('evict'), wait: of('wait') }, now)
  return due.map((pod) => request(observed, pod))
}

/**
 * Returns the action that removes the pod. Pods on a machine that is off are already down, so they are deleted instead
 * of evicted, which bypasses their PodDisruptionBudgets.
 */
function request({ node, policy }: DrainObserved, pod: TrimmedPod): DrainAction {
  if (node.machineOff) return { kind: 'Delete', pod: refOfPod(pod), gracePeriodSeconds: 0 }
  const { gracePeriodSeconds } = policy
  return omitUndefined({
    kind: 'Evict',
    pod: refOfPod(pod),
    gracePeriodSeconds: gracePeriodSeconds < 0 ? undefined : gracePeriodSeconds,
  })
}

/**
 * Returns true if permanent refusals keep the drain from finishing. That is so if a pod in `blockedPods` was refused
 * permanently, or if each remaining pod was refused permanently or waits for one that was.
 */
function isHopeless({ observed, left }: DrainState): boolean {
  const { memory, budgets } = observed
  const stuck = left.filter((pod) => isPermanent(memory.get(pod.metadata.uid), pod, budgets))
  if (stuck.some((pod) => observed.policy.blockedPods?.includes(podName(pod)))) return true
  const holdsCritical = stuck.some((pod) => !isCritical(pod))
  return stuck.length > 0 && left.every((pod) => stuck.includes(pod) || (holdsCritical && isCritical(pod)))
}

function expired(situation: DrainState): DrainPlan {
  const { observed, now, left } = situation
  if (observed.policy.onTimeout === 'Skip') return ending(situation, 'Skipped')
  if (observed.policy.onTimeout === 'Fail' || now >= observed.operationDeadline) return ending(situation, 'Failed')
  const forced = forcedPods(situation)
  const unrecorded = new Set(
    forced.map(({ uid }) => uid).filter((uid) => observed.recordedAsForced?.has(uid) === false),
  )
  const deletions = left
    .filter((pod) => !isDeleting(pod) && !unrecorded.has(pod.metadata.uid) && mayAskAgain(situation, pod))
    .map((pod): DrainAction => ({ kind: 'Delete', pod: refOfPod(pod), gracePeriodSeconds: shortGrace(observed, pod) }))
  return { ...inProgress(situation, deletions, observed.operationDeadline), forced }
}

/**
 * Returns the pods whose deletion would violate a PodDisruptionBudget. There are none on a machine that is off, because
 * its pods are already down.
 */
function forcedPods({ observed, left }: DrainState): ForcedPod[] {
  if (observed.node.machineOff) return []
  const leaving = [...left, ...(observed.otherPods ?? [])]
  return left.flatMap((pod) => {
    const [budget] = overriddenBudgets(pod, leaving, observed.budgets)
    return budget === undefined ? [] : { uid: pod.metadata.uid, name: podName(pod), budget: budgetName(budget) }
  })
}

/** Returns true if the backoff after the last request for the pod has passed. Deletions back off in the same way as evictions. */
function mayAskAgain({ observed, now }: DrainState, { metadata }: TrimmedPod): boolean {
  const known = observed.memory.get(metadata.uid)
  return known === undefined || known.notBefore <= now
}

/**
 * Returns the grace period for a forced deletion. It is never 0, because the Pod would then be removed before its
 * containers stop, and a volume could end up with two writers.
 */
function shortGrace({ policy }: DrainObserved, { spec }: TrimmedPod): number {
  const wanted = policy.gracePeriodSeconds < 0 ? (spec?.terminationGracePeriodSeconds ?? 30) : policy.gracePeriodSeconds
  return Math.max(1, wanted)
}

function inProgress(situation: DrainState, actions: readonly DrainAction[], until: number): DrainPlan {
  const { observed, now, deadline, left } = situation
  const retries = left.map(({ metadata }) => observed.memory.get(metadata.uid)?.notBefore)
  const requeueAfterMs = requeueAt(now, [...retries, deadline, until, now + MAX_REQUEUE_MS]) ?? MAX_REQUEUE_MS
  return { ...summarize(situation, 'InProgress'), actions, requeueAfterMs }
}

function ending(situation: DrainState, outcome: Exclude<DrainOutcome, 'InProgress'>): DrainPlan {
  return { ...summarize(situation, outcome), actions: [] }
}

function summarize(situation: DrainState, outcome: DrainOutcome): Omit<DrainPlan, 'actions'> {
  const { observed, judged, left, deadline, now } = situation
  const blockers = outcome === 'Drained' ? [] : blockersOf(observed, judged, deadline)
  const seconds = Math.max(0, Math.round((now - observed.startedAt) / 1000))
  const summary = `${plural(left.length, 'pod')} left`
  const causes = explainBlockers(blockers, observed.policy)
  const details =
    outcome === 'Drained'
      ? `drained in ${seconds} s`
      : `${summary} after ${seconds} s: ${causes.map((cause) => cause.message).join('; ')}`
  const message = `node ${observed.node.name}: ${details}`
  const returned = judged
    .filter(({ verdict }) => verdict.kind === 'skip' && verdict.why === 'Returned')
    .map(({ pod }) => podName(pod))
  return {
    outcome,
    blockers,
    returned,
    message,
    progress: { details, summary, podsLeft: left.length, cause: causes[0] },
    deadline,
  }
}
