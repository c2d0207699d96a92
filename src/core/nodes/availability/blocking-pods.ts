/** Finds the pods that must not be evicted, and that therefore keep their node out of the next batch. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { podName } from '../../drain/pod.ts'
import type { PodPlacement } from '../../placement/model.ts'
import type { ClusterNode } from '../model.ts'
import { lockOf } from '../state/held-cluster.ts'
import type { Problem } from '../state/problem.ts'
import { isForced, isServing, podsOn, type RunFacts } from '../state/run-facts.ts'
import { awaitedDaemonSets, doomedDaemons } from './daemons.ts'
import { floorFor, hasUnbudgetedMembers, type PodSet, setsOf, workloadSet } from './pod-sets.ts'
import { podState } from './pod-state.ts'
import { ownPodsRefusal } from './refusals/refusals.ts'
import { startsFirst, stuckRestart } from './start-first.ts'
import { healthOfPod, workloadHealth } from './workload-health.ts'
import {
  findWorkload,
  isReadyPod,
  nodeNameOf,
  podsOfController,
  type Workload,
  workloadOfPod,
  workloadRecords,
} from './workloads.ts'

export const mustStay = (pod: TrimmedPod, why: string): Problem => ({
  reason: NodeReason.PodMustStay,
  message: `${podName(pod)} ${why}`,
})

/**
 * Returns true if another operation, the one that is running on the cluster, has evicted pods of this healthy workload
 * and is waiting for their replacements. This happens when a plan is previewed. The running operation starts no batch
 * until the replacements are Ready, so they block none of its later nodes and need no repair.
 */
function isBeingMoved(facts: RunFacts, workload: Workload | undefined): boolean {
  const running = lockOf(facts.observed.cluster)
  if (workload === undefined || running === undefined || running.uid === facts.lock.uid) return false
  const { ready = 0, recovered } = workloadRecords(running).get(workload.uid) ?? {}
  if (recovered || ready < workload.wanted) return false
  return workloadHealth(facts, workload).unready.every((pod) => podState(facts, pod).kind !== 'Failing')
}

const ordinalOf = ({ metadata }: TrimmedPod): number => Number(metadata.name.split('-').at(-1))

/** Returns the Ready pods that a StatefulSet would not recreate, because a pod with a lower ordinal on another node is not Ready. */
export function irreplaceableMembers(facts: RunFacts, workload: Workload): TrimmedPod[] {
  if (workload.kind !== 'StatefulSet' || workload.object.spec.podManagementPolicy === 'Parallel') return []
  if (isBeingMoved(facts, workload)) return []
  const { ready, unreadyOnNodes, mayBlock, writtenOff } = workloadHealth(facts, workload)
  const lacking = [...unreadyOnNodes, ...writtenOff]
  return (mayBlock ? ready : []).filter((pod) =>
    lacking.some((other) => ordinalOf(other) < ordinalOf(pod) && nodeNameOf(other) !== nodeNameOf(pod)),
  )
}

/**
 * Returns the floor (a minimum number of Ready pods) that draining the pod's node would break, if any. A workload whose
 * new pods are refused gets no replacements, so its floor is broken if all of its Ready pods are on that node.
 */
function reachedFloor(facts: RunFacts, pod: TrimmedPod): PodSet['floor'] {
  const isReached = ({ floor, ready, awaitedSuccessors }: PodSet): boolean =>
    floor?.kind === 'Refusal'
      ? ready.every((one) => nodeNameOf(one) === nodeNameOf(pod))
      : floor !== undefined && floor.kind !== 'Starting' && ready.length + awaitedSuccessors <= floorFor(floor, pod)
  const floor = setsOf(facts, pod).find(isReached)?.floor
  if (floor === undefined || !isReadyPod(facts, pod) || !needsNewPlace(pod)) return undefined
  if (floor.kind === 'Refusal') return floor
  return isBeingMoved(facts, workloadOfPod(facts, pod)) || startsFirst(facts, pod) ? undefined : floor
}

/** Returns why the pod's node cannot go down until the pod's owner changes something, or undefined if it can. */
export function whyHeld(facts: RunFacts, pod: TrimmedPod): Problem | undefined {
  const why = reachedFloor(facts, pod)?.why ?? doomedDaemons(facts).get(pod) ?? stuckRestart(facts, pod)
  return why === undefined ? undefined : mustStay(pod, why)
}

/**
 * Returns why these nodes cannot be drained, so that they are not cordoned in vain. A pod that a majority needs does
 * not block a node that also runs an unready member of its workload, because draining that node may restore the member.
 */
export function heldProblem(facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined {
  if (isForced(facts)) return undefined
  const refusal = facts.requires.readyPods ? ownPodsRefusal(facts) : undefined
  if (refusal !== undefined)
    return { reason: NodeReason.PreflightFailed, message: `the pods of Kobe's own Jobs would be refused: ${refusal}` }
  const mayBeMended = (pod: TrimmedPod): boolean =>
    healthOfPod(facts, pod)?.unreadyOnNodes.some((one) => nodeNameOf(one) === nodeNameOf(pod)) === true &&
    !['Refusal', 'Sick'].includes(reachedFloor(facts, pod)?.kind ?? '')
  const held = going.filter(isServing).flatMap(({ name }) => {
    const problems = podsOn(facts, name).flatMap((pod) => (mayBeMended(pod) ? [] : (whyHeld(facts, pod) ?? [])))
    return problems.map(({ message }) => `${name}: ${message}`)
  })
  return held.length === 0 ? undefined : { reason: NodeReason.PodMustStay, message: someOf(held.sort()) }
}

/**
 * Returns the nodes to postpone to a later batch. Draining them together with another node would leave too many pods of
 * one workload or Service Pending, because that node has more of those pods, or because its pods take their room.
 * `placeAlone` predicts the placements if one node were drained by itself.
 */
export function nodesSharingWorkloads(
  facts: RunFacts,
  placements: readonly PodPlacement[],
  placeAlone: (node: string) => readonly PodPlacement[],
): string[] {
  const entries = [...Map.groupBy(placements, ({ controllerUid }) => findWorkload(facts, controllerUid))].flatMap(
    ([workload, own]) => {
      if (workload === undefined || own.every(({ verdict }) => verdict === 'Fits')) return []
      const sets = new Set(workloadSet(facts, workload).ready.flatMap((pod) => setsOf(facts, pod)))
      const hasMembers = hasUnbudgetedMembers(facts, workload)
      return [...sets].map((set) => ({ set, own, oneByOne: hasMembers && set.name === workload.name }))
    },
  )
  return [...Map.groupBy(entries, ({ set }) => set)].flatMap(([set, parts]) => {
    const own = parts.flatMap((part) => part.own)
    const waiting = own.filter(({ verdict }) => verdict !== 'Fits').length
    const isAtRisk =
      set.mustStay > 0 && (parts.some(({ oneByOne }) => oneByOne) || set.ready.length - waiting < set.mustStay)
    if (!isAtRisk) return []
    const [first = '', ...others] = [...new Set(own.map(({ from }) => from))].sort()
    if (others.length > 0) return others
    const fitting = placeAlone(first).filter(
      ({ verdict, pod }) => verdict === 'Fits' && own.some((one) => one.pod === pod),
    )
    return own.length - fitting.length < waiting ? first : []
  })
}

/** Returns the nodes to postpone to a later batch, because a DaemonSet would otherwise have no Ready pod left. */
export function nodesSharingDaemons(facts: RunFacts, members: readonly ClusterNode[]): string[] {
  const names = new Set(members.map(({ name }) => name))
  return awaitedDaemonSets(facts).flatMap(({ metadata }) => {
    const pods = podsOfController(facts, metadata.uid)
    if (pods.some((pod) => !names.has(nodeNameOf(pod)) && isReadyPod(facts, pod))) return []
    const nodes = pods.filter((pod) => isReadyPod(facts, pod)).map(nodeNameOf)
    return nodes.length > 1 ? nodes.sort().slice(-1) : []
  })
}
