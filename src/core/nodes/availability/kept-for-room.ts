/** Keeps all pods of a batch on their nodes until the room that Kobe has asked an autoscaler for exists. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import type { Batch } from '../../../api/v1alpha1/batch-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { someOf } from '../../../base/some-of.ts'
import { occupiesNode } from '../../drain/filters.ts'
import { podName } from '../../drain/pod.ts'
import { whyUnknown } from '../../placement/find-place.ts'
import { schedulingFailureOf } from '../../placement/pending-pods.ts'
import { snapshotOf } from '../../placement/snapshot.ts'
import { podsNeedingRoom } from '../limits/room.ts'
import type { Placeholder, PlaceholderJob } from '../room-facts.ts'
import { awaitsAutoscaler, isInOldPool, makesRoom, unboundPlaceholders } from '../state/make-room.ts'
import { named, type Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { bounded } from '../state/stored-lists.ts'
import { displacedPods } from './evicted-pods.ts'
import type { Kept } from './eviction-rules.ts'
import { leavingNodes, leavingPods } from './workloads.ts'

/** Returns the pods of the batch that fit nowhere yet. */
export const lackingRoom = memoize((facts: RunFacts): TrimmedPod[] =>
  podsNeedingRoom(facts, [...leavingNodes(facts).values()]),
)

/**
 * Returns the nodes of the placeholders for those pods of the batch whose place Kobe cannot predict. They are stored,
 * because nothing else shows the room between the deletion of such a placeholder and the eviction of its pod.
 */
export function provenRoom(facts: RunFacts): Batch['provenRoom'] {
  const { placeholders, scheduling } = facts.observed
  if (!makesRoom(facts) || scheduling === undefined) return undefined
  const stored = new Map(facts.batch?.provenRoom?.map(({ uid, node }) => [uid, node]))
  return bounded(
    leavingPods(facts).flatMap((pod) => {
      const { uid } = pod.metadata
      const node = placeholders?.get(uid)?.pod?.spec?.nodeName || stored.get(uid)
      return node && whyUnknown(pod, snapshotOf(scheduling)) ? { uid, node } : []
    }),
  )
}

/** Returns why no pod may move yet. Room that a pod leaves or is given could otherwise go to a placeholder that waits for a node. */
export function missingRoom(facts: RunFacts): Problem | undefined {
  if (!makesRoom(facts) || leavingNodes(facts).size === 0) return undefined
  const { placeholders, placeholderError, autoscalerEvent, scheduling } = facts.observed
  const unbound = new Map(unboundPlaceholders(facts.observed))
  if (placeholders !== undefined && unbound.size + lackingRoom(facts).length === 0) return undefined
  const waiting =
    unbound.size === 0 ? lackingRoom(facts) : scheduling?.pods.filter((pod) => unbound.has(pod.metadata.uid))
  const cause = placeholderError?.message ?? autoscalerEvent ?? describeWait(facts, [...unbound.values()])
  const subject = waiting?.length ? `room for ${someOf(waiting.map(podName))}` : 'the room'
  return { reason: NodeReason.RoomPending, message: `no pod moves until ${subject} exists (${cause})` }
}

function describeWait(facts: RunFacts, unbound: readonly Placeholder[]): string {
  const [failure] = unbound.flatMap(({ pod }) => (pod && schedulingFailureOf(pod)) ?? [])
  const inOldPool = facts.observed.members.filter((member) => isInOldPool(facts.observed, member))
  if (failure !== undefined && inOldPool.length > 0)
    return `${named(inOldPool)} joined, but with the labels of the old pool`
  if (failure !== undefined) return `no autoscaler has answered, and the scheduler reports: ${failure}`
  const isMisplaced = lackingRoom(facts).some(
    ({ metadata }) => facts.observed.placeholders?.get(metadata.uid)?.pod?.spec?.nodeName,
  )
  return isMisplaced && unbound.length === 0
    ? 'the placeholder has a node, but that is not in service yet, or would not take the pod'
    : 'the placeholders are being created'
}

export function keptForRoom(facts: RunFacts): Kept[] {
  const problem = missingRoom(facts)
  if (problem === undefined) return []
  return leavingPods(facts)
    .filter(occupiesNode)
    .map((pod) => ({ pod, problem }))
}

/** Returns the pods that wait for an autoscaler, and the Jobs of placeholders that have no pod. Their Events say why they wait. */
export const waitingForNodes = (facts: RunFacts): Pick<PlaceholderJob, 'metadata'>[] => [
  ...unboundPlaceholders(facts.observed).flatMap(([, { job, pod = job }]) => pod ?? []),
  ...(awaitsAutoscaler(facts) ? displacedPods(facts).filter(schedulingFailureOf) : []),
]
