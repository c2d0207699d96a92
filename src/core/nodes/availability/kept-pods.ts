/** What the sets of pods (`pod-sets.ts`) mean for an operation: which pods a drain keeps for now, which nodes are blocked, and which may not share a batch. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { isCritical, podName } from '../../drain/pod.ts'
import type { PodPlacement } from '../../placement/model.ts'
import { someOf } from '../../some-of.ts'
import type { ClusterNode } from '../model.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isForced, isServing } from '../state/run-facts.ts'
import { awaitedDaemonSets } from './daemons.ts'
import { isUnready } from './pod-health.ts'
import { isUnbudgetedStatefulSet, type PodSet, setsOf, workloadSet } from './pod-sets.ts'
import { awaitingRestart, keptByDrain, startsFirst } from './start-first.ts'
import { causeOfShortage, workloadHealth } from './workload-health.ts'
import type { Workload } from './workloads.ts'
import {
  budgetsCovering,
  findWorkload,
  isReadyPod,
  leavingNodes,
  leavingWorkloads,
  nodeNameOf,
  podsByController,
  podsOn,
  workloadOfPod,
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
  const kept: Kept[] = []
  const candidates: TrimmedPod[] = []
  for (const workload of leavingWorkloads(facts)) {
    const restarting = awaitingRestart(facts, workload)
    const own = workloadHealth(facts, workload).ready.filter((pod) => isLeaving(facts, pod) && needsNewPlace(pod))
    const isStuck =
      isUnbudgetedStatefulSet(facts, workload) && irreplaceableMembers(facts, workload).some((pod) => own.includes(pod))
    const more = restarting && '; its rollout is unfinished'
    if (restarting === undefined && !isStuck) candidates.push(...own)
    else kept.push(...(restarting ?? own).map((pod) => ({ pod, problem: untilSuccessor(facts, pod, workload, more) })))
  }
  return new Map([...kept, ...keptBySets(facts, candidates)].map((one) => [one.pod.metadata.uid, one]))
})

const isLeaving = (facts: RunFacts, pod: TrimmedPod): boolean => leavingNodes(facts).has(nodeNameOf(pod))

/**
 * IMPORTANT: the order is fixed, so that a cache which has not seen the last eviction yet keeps the same pods. It is also that of the
 * drain, which would otherwise wait for a kept pod before it evicts the one that was let go.
 */
function keptBySets(facts: RunFacts, candidates: readonly TrimmedPod[]): Kept[] {
  const rank = (pod: TrimmedPod): number => (isCritical(pod) ? 2 : Number(budgetsCovering(facts, pod).length === 0))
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

/** Why the pod cannot be evicted until its owner changes something; undefined if it can. */
export function whyHeld(facts: RunFacts, pod: TrimmedPod): Problem | undefined {
  const { floor } = setsOf(facts, pod).find((set) => set.floor && set.ready.length + set.owed <= set.floor.count) ?? {}
  const isHeld = floor !== undefined && isReadyPod(facts, pod) && needsNewPlace(pod) && !startsFirst(facts, pod)
  return isHeld ? mustStay(pod, floor.why) : undefined
}

/** Keeps such nodes from being cordoned in vain. One that also runs a broken pod of that workload gets its chance to mend it. */
export function heldProblem(facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined {
  if (isForced(facts)) return undefined
  const held = going.filter(isServing).flatMap(({ name }) => {
    const pods = podsOn(facts, name)
    const mended = new Set(pods.filter((pod) => isUnready(pod, facts.now)).map((pod) => workloadOfPod(facts, pod)))
    const problems = pods.flatMap((pod) => (mended.has(workloadOfPod(facts, pod)) ? [] : (whyHeld(facts, pod) ?? [])))
    return problems.map(({ message }) => `${name}: ${message}`)
  })
  return held.length === 0 ? undefined : { reason: NodeReason.PodMustStay, message: someOf(held) }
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
        oneByOne: set.name === workload.name && isUnbudgetedStatefulSet(facts, workload),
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
