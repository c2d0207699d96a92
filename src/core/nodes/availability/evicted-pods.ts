/**
 * Evicted pods that have no node or fail on it, whatever owns them. Their successors are recognized by their controller, which is stored
 * in the claim before the eviction, so an operator that takes over knows them too.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { controllerOf, isDeleting } from '../../../api/resource.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { podName } from '../../drain/pod.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { judgePod, schedulingFailureOf } from '../../placement/pending-pods.ts'
import { someOf } from '../../some-of.ts'
import { podsGivenUp } from '../limits/local-data.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isReplace } from '../state/strategy.ts'
import { failureOf, hasCrashedBefore, isFlapping, isUnready, lacksNode } from './pod-health.ts'
import { findWorkload, isLive, isRevised, podsByController, shortfall, storedNumber } from './workloads.ts'

type Evicted = NonNullable<OperationLock['evicted']>[number]

/** The rules below concern only pods that are not simply Ready on a node. One scan of each observation finds them. */
const unsettledIn = memoize(({ pods }: SchedulingFacts) =>
  pods.filter(
    (pod) =>
      !pod.spec?.nodeName ||
      isDeleting(pod) ||
      !hasReadyCondition(pod) ||
      pod.status?.containerStatuses?.some(hasCrashedBefore),
  ),
)

const unsettledPods = ({ observed: { scheduling } }: RunFacts): readonly TrimmedPod[] =>
  scheduling === undefined ? [] : unsettledIn(scheduling)

const byController = (facts: RunFacts, matches: (pod: TrimmedPod) => boolean) =>
  Map.groupBy(unsettledPods(facts).filter(matches), (pod) => controllerOf(pod)?.uid)

const placedCount = ({ observed: { scheduling } }: RunFacts, uid: string): number =>
  (scheduling && podsByController(scheduling.pods).get(uid))?.filter((pod) => isLive(pod) && !lacksNode(pod)).length ??
  0

function belongsToRevised(facts: RunFacts, uid: string): boolean {
  const workload = findWorkload(facts, uid)
  return workload !== undefined && isRevised(facts, workload)
}

/** Returns what to store about these controllers before an eviction. */
export function controllerRecords(facts: RunFacts, uids: readonly string[]): Evicted[] {
  const known = new Map(facts.lock.evicted?.map((record) => [record.uid, record]))
  const waiting = byController(facts, lacksNode)
  const unready = byController(facts, (pod) => isUnready(pod, facts.now) || (isLive(pod) && isFlapping(pod, facts.now)))
  return uids.map((uid) => {
    const [record, placed] = [known.get(uid), placedCount(facts, uid)]
    if (record === undefined || belongsToRevised(facts, uid))
      return omitUndefined<Evicted>({
        uid,
        pending: waiting.get(uid)?.length,
        unready: unready.get(uid)?.length,
        placed,
      })
    return record.placed === undefined ? record : { ...record, placed: Math.max(record.placed, placed) }
  })
}

/**
 * The pods that have lacked a node only since the eviction. They are `displaced` up to the number that had one, and the rest is `surplus`.
 * Pods are counted, not matched by age: an older pod of the same controller may take the place that a successor needs.
 */
const podsWithoutNode = memoize((facts: RunFacts): { displaced: TrimmedPod[]; surplus: TrimmedPod[] }[] => {
  const { evicted = [] } = facts.lock
  if (evicted.length === 0) return []
  const waiting = byController(facts, lacksNode)
  const newestLast = (a: TrimmedPod, b: TrimmedPod): number =>
    (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? '')
  return evicted.flatMap(({ uid, pending = 0, placed = Number.POSITIVE_INFINITY }) => {
    const pods = (waiting.get(uid) ?? []).toSorted(newestLast).slice(pending)
    if (pods.length === 0 || belongsToRevised(facts, uid)) return []
    const lost = Math.max(0, placed - placedCount(facts, uid))
    return { displaced: pods.slice(0, lost), surplus: pods.slice(lost) }
  })
})

export const displacedPods = memoize((facts: RunFacts) => podsWithoutNode(facts).flatMap(({ displaced }) => displaced))

export const surplusPods = (facts: RunFacts): TrimmedPod[] => podsWithoutNode(facts).flatMap(({ surplus }) => surplus)

/** Only the end of the running batch can give these pods a node again. */
export const hasDisplacedPods = (facts: RunFacts): boolean =>
  facts.batch !== undefined && displacedPods(facts).length > 0

/** Pods that the running batch evicted are still shutting down. */
export function isEvicting(facts: RunFacts): boolean {
  const { lock, entries } = facts
  const evicted = new Set<string | undefined>(lock.evicted?.map(({ uid }) => uid))
  return unsettledPods(facts).some(
    (pod) => isDeleting(pod) && entries.has(pod.spec?.nodeName ?? '') && evicted.has(controllerOf(pod)?.uid),
  )
}

/** Nothing that the operation does would give such a pod a node. */
function isBehindForeignCordon(scheduling: SchedulingFacts, uncordoned: ReadonlySet<string>, pod: TrimmedPod): boolean {
  return (
    uncordoned.size > 0 &&
    judgePod(scheduling, pod).verdict === 'DoesNotFit' &&
    judgePod(scheduling, pod, { uncordoned }).verdict === 'Fits'
  )
}

/** A workload that has its stored number is owed nothing, whatever its further pods do. */
function mayBeOwed(facts: RunFacts, uid: string): boolean {
  const workload = findWorkload(facts, uid)
  return workload === undefined || workload.optsOut || shortfall(facts, workload, storedNumber(facts, workload)) > 0
}

/** A bad node image often shows only in pods that are scheduled and then crash. What was broken before does not count. */
export function failingProblem(facts: RunFacts): Problem | undefined {
  const { evicted = [] } = facts.lock
  if (evicted.length === 0) return undefined
  const givenUp = podsGivenUp(facts.observed)
  const failing = byController(
    facts,
    (pod) => isUnready(pod, facts.now) && failureOf(pod, facts.now) !== undefined && !givenUp.has(podName(pod)),
  )
  const pods = evicted.flatMap(({ uid, pending = 0, unready = 0 }) =>
    failing.has(uid) && mayBeOwed(facts, uid) ? (failing.get(uid) ?? []).slice(pending + unready) : [],
  )
  if (pods[0] === undefined) return undefined
  const message = `evicted pods fail on their new nodes: ${someOf(pods.map(podName))} (${failureOf(pods[0], facts.now)})`
  return { reason: NodeReason.PodsFailing, message }
}

/**
 * The displaced pods that the operation does not wait for: those that it gave up, those behind somebody else's cordon, and those
 * that find a node only once the machines of the running batch are gone.
 */
export const excusedPods = memoize((facts: RunFacts): ReadonlySet<TrimmedPod> => {
  const { scheduling } = facts.observed
  const displaced = displacedPods(facts)
  if (scheduling === undefined || displaced.length === 0) return new Set()
  const removes = facts.batch !== undefined && (facts.lock.type === 'Scale' || isReplace(facts.observed))
  const later = removes ? withoutNodes(scheduling, [...facts.entries.keys()]) : undefined
  const givenUp = podsGivenUp(facts.observed)
  const cordoned = scheduling.nodes.filter(({ spec }) => spec?.unschedulable).map(({ metadata }) => metadata.name)
  const foreign = new Set(cordoned.filter((name) => facts.byName.get(name)?.node?.cordon !== 'ours'))
  const isExcused = (pod: TrimmedPod): boolean =>
    givenUp.has(podName(pod)) ||
    isBehindForeignCordon(scheduling, foreign, pod) ||
    (later !== undefined && waitsForRemoval(scheduling, later, pod))
  return new Set(displaced.filter(isExcused))
})

export function pendingProblem(facts: RunFacts, excused = excusedPods(facts)): Problem | undefined {
  const pods = displacedPods(facts).filter((pod) => !excused.has(pod))
  if (pods.length === 0) return undefined
  const [why = 'the scheduler has not placed them yet'] = pods.flatMap((pod) => schedulingFailureOf(pod) ?? [])
  const message = `evicted pods have no node: ${someOf(pods.map(podName))} (${why})`
  return { reason: NodeReason.PodsPending, message }
}

const withoutNodes = (scheduling: SchedulingFacts, names: readonly string[]): SchedulingFacts => ({
  ...scheduling,
  nodes: scheduling.nodes.filter(({ metadata }) => !names.includes(metadata.name)),
})

/** An empty, cordoned node still counts as a domain of a spread constraint. */
const waitsForRemoval = (now: SchedulingFacts, later: SchedulingFacts, pod: TrimmedPod): boolean =>
  judgePod(now, pod).verdict === 'DoesNotFit' && judgePod(later, pod).verdict === 'Fits'
