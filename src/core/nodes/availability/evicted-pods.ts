/**
 * Tracks the replacements of evicted pods, whatever kind of controller owns them. A replacement is recognized by its
 * controller, whose UID is stored in `status.operation` before the eviction, so this also works after the operator
 * restarts.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { isDeleting } from '../../../api/resource.ts'
import { MAX_RECORDED } from '../../../api/v1alpha1/availability-status.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { controllerKey, podFilter } from '../../drain/pod.ts'
import { priorityOf } from '../../placement/find-place.ts'
import { isPlaceholder } from '../../placement/preemption.ts'
import { momentOf, podsOn, type RunFacts } from '../state/run-facts.ts'
import { createdAt, hasCrashedBefore, isFlapping, isUnready, lacksNode } from './pod-health.ts'
import { findWorkload, isLive, isRevised, nodeNameOf, podsOfController } from './workloads.ts'

type Evicted = NonNullable<OperationLock['evicted']>[number]

export const evictedByUid = memoize(({ evicted = [] }: OperationLock) => new Map(evicted.map((one) => [one.uid, one])))

/**
 * Selects the pods that have no node, are terminating, are not Ready, or have crashed before. Searches for pods in
 * trouble go through these instead of all pods.
 */
const unsettledIn = podFilter(
  (pod) =>
    !pod.spec?.nodeName ||
    isDeleting(pod) ||
    !hasReadyCondition(pod) ||
    pod.status?.containerStatuses?.some(hasCrashedBefore),
)

export const unsettledPods = ({ observed: { scheduling } }: RunFacts): readonly TrimmedPod[] =>
  scheduling === undefined ? [] : unsettledIn(scheduling.pods)

export const byController = (facts: RunFacts, matches: (pod: TrimmedPod) => boolean) =>
  Map.groupBy(unsettledPods(facts).filter(matches), controllerKey)

const placedCount = (facts: RunFacts, uid: string): number =>
  podsOfController(facts, uid).filter((pod) => isLive(pod) && !lacksNode(pod)).length

function belongsToRevised(facts: RunFacts, uid: string): boolean {
  const workload = findWorkload(facts, uid)
  return workload !== undefined && isRevised(facts, workload)
}

/** Returns the records to store before an eviction: how many pods of each of these controllers are scheduled, pending and not Ready. */
export function controllerRecords(facts: RunFacts, uids: readonly string[]): Evicted[] {
  const waiting = byController(facts, lacksNode)
  const unready = byController(facts, (pod) => isUnready(pod, facts.now) || (isLive(pod) && isFlapping(pod, facts.now)))
  return uids.map((uid) => {
    const record = evictedByUid(facts.lock).get(uid)
    const placed = placedCount(facts, uid)
    // The record is taken again once all of the controller's pods are healthy. Otherwise a pod that was merely starting
    // at the first eviction would let one failing pod go unnoticed for the rest of the operation.
    const isWhole = !waiting.has(uid) && !unready.has(uid) && placed >= (record?.placed ?? 0) + (record?.pending ?? 0)
    if (record === undefined || isWhole || belongsToRevised(facts, uid))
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
 * Returns, for each controller, the pods without a node, except as many as were already Pending before the eviction.
 * The `displaced` ones make up for the pods that the controller has lost. Any further ones come from a scale-up, and
 * are `surplus`. Pods are counted rather than identified, because an older Pending pod may take the room that a
 * replacement needs.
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

/** Returns true if a batch is running and replacements of evicted pods have no node. They may have to wait for the batch to end. */
export const hasDisplacedPods = (facts: RunFacts): boolean =>
  facts.batch !== undefined && displacedPods(facts).length > 0

/** Returns true if pods that the running batch has evicted are still terminating. */
export const isEvicting = (facts: RunFacts): boolean =>
  unsettledPods(facts).some(
    (pod) => isDeleting(pod) && facts.entries.has(nodeNameOf(pod)) && evictedByUid(facts.lock).has(controllerKey(pod)),
  )

/** Returns the pods that were preempted by replacements of evicted pods and are not recorded yet. They are treated as evicted too. */
export function newVictims(facts: RunFacts): TrimmedPod[] {
  const { preempted: stored = [], batch, lastBatchAt, startedAt, repairs = 0, batches = 0 } = facts.lock
  // The pods of a dead node have no records, so any pod that is created during its repair may replace one of them.
  const isRepairing = repairs > 0 && repairs >= batches + (batch ? 1 : 0)
  const isSuccessor = (pod: TrimmedPod): boolean =>
    evictedByUid(facts.lock).has(controllerKey(pod)) || (isRepairing && createdAt(pod) >= momentOf(startedAt, 0))
  const isPreemptor = (victim: TrimmedPod, pod: TrimmedPod): boolean =>
    (pod.status?.nominatedNodeName ?? nodeNameOf(pod)) === nodeNameOf(victim) &&
    priorityOf(pod) > priorityOf(victim) &&
    (createdAt(pod) >= momentOf(batch?.startedAt ?? lastBatchAt, 0) || !hasReadyCondition(pod)) &&
    isSuccessor(pod)
  return (facts.observed.preempted ?? [])
    .slice(-MAX_RECORDED)
    .filter((victim) => !isPlaceholder(victim, facts.observed.scheduling?.budgets))
    .filter((victim) => !stored.some(({ uid }) => uid === victim.metadata.uid))
    .filter((victim) =>
      [...podsOn(facts, nodeNameOf(victim)), ...unsettledPods(facts)].some((pod) => isPreemptor(victim, pod)),
    )
}
