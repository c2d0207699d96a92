/** What the sets of pods (`pod-sets.ts`) mean for an operation: which pods a drain keeps for now, which nodes are blocked, and which may not share a batch. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { belongsToNode, isCritical, podName, podsByController } from '../../drain/pod.ts'
import type { PodPlacement } from '../../placement/model.ts'
import type { ClusterNode } from '../model.ts'
import { overridesOf } from '../state/overrides.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isForced, isServing } from '../state/run-facts.ts'
import { closedDuringDrain } from './closed-budgets.ts'
import { awaitedDaemonSets, doomedDaemons } from './daemons.ts'
import { isPrimary } from './members.ts'
import { failingOnChangedNodes } from './moved-pods.ts'
import { hasUnbudgetedMembers, type PodSet, setsOf, workloadSet } from './pod-sets.ts'
import { nodesAwaitingProof, proofProblem } from './proof.ts'
import { ownPodsRefusal } from './refusals.ts'
import { awaitingRestart, keptByDrain, startsFirst, stuckRestart } from './start-first.ts'
import { webhookOrder } from './webhook-order.ts'
import { causeOfShortage, healthOfPod, workloadHealth } from './workload-health.ts'
import type { Workload } from './workloads.ts'
import {
  budgetsCovering,
  findWorkload,
  isEndpoint,
  isReadyPod,
  leavingNodes,
  leavingWorkloads,
  nodeNameOf,
  podsOn,
} from './workloads.ts'

interface Kept {
  readonly pod: TrimmedPod
  /** What it waits for. Undefined if it only lets another pod go first. */
  readonly problem: Problem | undefined
}

function untilSuccessor(facts: RunFacts, pod: TrimmedPod, workload: Workload, more = ''): Problem {
  const { reason, message } = causeOfShortage(facts, workload)
  return { reason, message: `${podName(pod)} stays until ${workload.name} has a Ready successor (${message})${more}` }
}

const mustStay = (pod: TrimmedPod, why: string): Problem => ({
  reason: NodeReason.PodMustStay,
  message: `${podName(pod)} ${why}`,
})

/** The pods that the drains of the batch must not evict yet, by UID. */
export const keptPods = memoize((facts: RunFacts): ReadonlyMap<string, Kept> => {
  const kept = webhookOrder(facts).kept.map(
    ({ pod, awaited }): Kept => ({
      pod,
      problem: awaited && untilSuccessor(facts, pod, awaited, '; it serves a webhook for this pod'),
    }),
  )
  const candidates: TrimmedPod[] = []
  for (const workload of leavingWorkloads(facts)) {
    const restarting = awaitingRestart(facts, workload)
    const own = workloadHealth(facts, workload).ready.filter((pod) => isLeaving(facts, pod) && needsNewPlace(pod))
    const isStuck =
      hasUnbudgetedMembers(facts, workload) && irreplaceableMembers(facts, workload).some((pod) => own.includes(pod))
    const more = restarting && '; its rollout is unfinished'
    if (restarting === undefined && !isStuck) candidates.push(...own)
    else kept.push(...(restarting ?? own).map((pod) => ({ pod, problem: untilSuccessor(facts, pod, workload, more) })))
  }
  kept.push(
    ...candidates.map((pod) => ({ pod, problem: closedDuringDrain(facts, pod) })).filter(({ problem }) => problem),
  )
  const staying = new Set(kept.map(({ pod }) => pod))
  const free = candidates.filter((pod) => !staying.has(pod))
  return new Map(
    [...kept, ...keptBySets(facts, free), ...keptForProof(facts)].map((one) => [one.pod.metadata.uid, one]),
  )
})

/** A forced drain does not wait for the proof, because at its deadline it would delete pods that it never tried to evict. */
function keptForProof(facts: RunFacts): Kept[] {
  const problem = isForced(facts) ? failingOnChangedNodes(facts) : proofProblem(facts)
  if (problem === undefined) return []
  return nodesAwaitingProof(facts)
    .flatMap(({ name }) => podsOn(facts, name))
    .filter((pod) => isEndpoint(pod) && !belongsToNode(pod))
    .map((pod) => ({ pod, problem }))
}

const isLeaving = (facts: RunFacts, pod: TrimmedPod): boolean => leavingNodes(facts).has(nodeNameOf(pod))

/**
 * IMPORTANT: the order is fixed, so that a cache which has not seen the last eviction yet keeps the same pods. It is also that of the
 * drain, which would otherwise wait for a kept pod before it evicts the one that was let go.
 */
function keptBySets(facts: RunFacts, candidates: readonly TrimmedPod[]): Kept[] {
  // A primary goes after its replicas, so that it does not hand its role to one that is about to go.
  const rank = (pod: TrimmedPod): number =>
    4 * Number(isCritical(pod)) + 2 * Number(isPrimary(facts, pod)) + Number(budgetsCovering(facts, pod).length === 0)
  const going = new Map<PodSet, number>()
  const undrained = memoize((set: PodSet) => set.ready.filter((pod) => isLeaving(facts, pod) && !needsNewPlace(pod)))
  const keeps = (set: PodSet): boolean => {
    const taken = going.get(set) ?? 0
    const left = set.available - undrained(set).length - taken - 1
    return (
      (set.floor !== undefined && left < set.floor.count) ||
      (left < set.mustStay && set.mustStay > 0 && taken + set.coming > 0)
    )
  }
  const problemOf = (pod: TrimmedPod, set: PodSet): Problem | undefined => {
    if (set.awaited !== undefined) return untilSuccessor(facts, pod, set.awaited)
    return going.has(set) ? undefined : set.floor && mustStay(pod, set.floor.why)
  }
  return candidates
    .toSorted((a, b) => rank(a) - rank(b) || (podName(a) < podName(b) ? -1 : 1))
    .flatMap((pod) => {
      const sets = setsOf(facts, pod)
      const set = sets.find(keeps)
      if (set !== undefined) return { pod, problem: problemOf(pod, set) }
      for (const one of sets) going.set(one, (going.get(one) ?? 0) + 1)
      return []
    })
}

/** Whether the drains wait for pods, rather than for evictions. */
export const awaitsSuccessors = (facts: RunFacts): boolean =>
  [...keptPods(facts).values()].some(({ problem }) => problem)

/** What the node's drain waits for, if it keeps a pod. */
export function keptProblem(facts: RunFacts, member: ClusterNode): Problem | undefined {
  // An operator that has just taken over has not planned the drain yet.
  const isKept = (pod: TrimmedPod): boolean =>
    member.drain === undefined ? nodeNameOf(pod) === member.name : keptByDrain(member).includes(podName(pod))
  return [...keptPods(facts).values()].find(({ pod, problem }) => problem && isKept(pod))?.problem
}

const ordinalOf = ({ metadata }: TrimmedPod): number => Number(metadata.name.split('-').at(-1))

/** The Ready members that a StatefulSet would not recreate, because an earlier member on another node is not Ready. */
export function irreplaceableMembers(facts: RunFacts, workload: Workload): TrimmedPod[] {
  if (workload.kind !== 'StatefulSet' || workload.object.spec.podManagementPolicy === 'Parallel') return []
  const { ready, broken, mayBlock } = workloadHealth(facts, workload)
  return (mayBlock ? ready : []).filter((pod) =>
    broken.some((other) => ordinalOf(other) < ordinalOf(pod) && nodeNameOf(other) !== nodeNameOf(pod)),
  )
}

/** The floor that a drain of the pod's node would reach. No eviction gains a successor while those are refused. */
function reachedFloor(facts: RunFacts, pod: TrimmedPod): PodSet['floor'] {
  const isReached = ({ floor, ready, owed }: PodSet): boolean =>
    floor?.kind === 'Refusal'
      ? ready.every((one) => nodeNameOf(one) === nodeNameOf(pod))
      : floor !== undefined && floor.kind !== 'Starting' && ready.length + owed <= floor.count
  const floor = setsOf(facts, pod).find(isReached)?.floor
  const isEvicted = floor !== undefined && isReadyPod(facts, pod) && needsNewPlace(pod)
  return isEvicted && (floor.kind === 'Refusal' || !startsFirst(facts, pod)) ? floor : undefined
}

/** Why the pod's node cannot go down until the pod's owner changes something; undefined if it can. */
export function whyHeld(facts: RunFacts, pod: TrimmedPod): Problem | undefined {
  const why = reachedFloor(facts, pod)?.why ?? doomedDaemons(facts).get(pod) ?? stuckRestart(facts, pod)
  return why === undefined ? undefined : mustStay(pod, why)
}

/** Keeps such nodes from being cordoned in vain. One that also runs a broken member gets its chance to mend the majority. */
export function heldProblem(facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined {
  if (isForced(facts)) return undefined
  const refusal = overridesOf(facts.observed).allowPendingPods ? undefined : ownPodsRefusal(facts)
  if (refusal !== undefined)
    return { reason: NodeReason.PreflightFailed, message: `the pods of Kobe's own Jobs would be refused: ${refusal}` }
  const mayBeMended = (pod: TrimmedPod): boolean =>
    healthOfPod(facts, pod)?.broken.some((one) => nodeNameOf(one) === nodeNameOf(pod)) === true &&
    !['Refusal', 'Sick'].includes(reachedFloor(facts, pod)?.kind ?? '')
  const held = going.filter(isServing).flatMap(({ name }) => {
    const problems = podsOn(facts, name).flatMap((pod) => (mayBeMended(pod) ? [] : (whyHeld(facts, pod) ?? [])))
    return problems.map(({ message }) => `${name}: ${message}`)
  })
  return held.length === 0 ? undefined : { reason: NodeReason.PodMustStay, message: someOf(held.sort()) }
}

/** The nodes that must go in a later batch, because pods of one set would wait for several nodes at once. */
export function nodesSharingWorkloads(facts: RunFacts, placements: readonly PodPlacement[]): string[] {
  const entries = [...Map.groupBy(placements, ({ controllerUid }) => findWorkload(facts, controllerUid))].flatMap(
    ([workload, own]) => {
      if (workload === undefined || own.every(({ verdict }) => verdict === 'Fits')) return []
      const sets = new Set(workloadSet(facts, workload).ready.flatMap((pod) => setsOf(facts, pod)))
      return [...sets].map((set) => ({
        set,
        own,
        oneByOne: set.name === workload.name && hasUnbudgetedMembers(facts, workload),
      }))
    },
  )
  return [...Map.groupBy(entries, ({ set }) => set)].flatMap(([set, parts]) => {
    const own = parts.flatMap((part) => part.own)
    const waiting = own.filter(({ verdict }) => verdict !== 'Fits').length
    const isAtRisk = set.mustStay > 0 && (parts.some(({ oneByOne }) => oneByOne) || waiting >= set.ready.length)
    return isAtRisk ? [...new Set(own.map(({ from }) => from))].sort().slice(1) : []
  })
}

/** The nodes that must go in a later batch, because a DaemonSet would have no Ready pod left. */
export function nodesSharingDaemons(facts: RunFacts, members: readonly ClusterNode[]): string[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined) return []
  const names = new Set(members.map(({ name }) => name))
  return awaitedDaemonSets(facts).flatMap(({ metadata }) => {
    const pods = podsByController(scheduling.pods).get(metadata.uid) ?? []
    if (pods.some((pod) => !names.has(nodeNameOf(pod)) && isReadyPod(facts, pod))) return []
    return pods
      .filter((pod) => isReadyPod(facts, pod))
      .map(nodeNameOf)
      .sort()
      .slice(1)
      .slice(-1)
  })
}
