/**
 * Where no budget covers a workload, a drain keeps its last Ready pod, and a second member of a StatefulSet, for as long as a successor
 * can become Ready on another node.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { memoize } from '../../../base/memoize.ts'
import { optsOut } from '../../drain/do-not-disrupt.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { podName } from '../../drain/pod.ts'
import type { PodPlacement } from '../../placement/model.ts'
import { judgePod, schedulingFailureOf } from '../../placement/pending-pods.ts'
import type { ClusterNode } from '../model.ts'
import { overridesOf } from '../state/overrides.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { drainStart } from '../state/run-facts.ts'
import { awaitedDaemonSets } from './daemons.ts'
import { displacedPods, excusedPods } from './evicted-pods.ts'
import { failureOf, isUnready } from './pod-health.ts'
import { causeOfShortage, isWarmingUp, shortfall } from './recovery.ts'
import { awaitingRestart, keptByDrain } from './start-first.ts'
import type { Workload } from './workloads.ts'
import {
  budgetsCovering,
  creationRefusal,
  findWorkload,
  isReadyPod,
  leavingNodes,
  leavingWorkloads,
  nodeNameOf,
  podsByController,
  readyPods,
} from './workloads.ts'

/** The pods that the drains of the batch must not evict yet, by UID. */
export const keptPods = memoize(
  (facts: RunFacts): ReadonlyMap<string, { readonly pod: TrimmedPod; readonly workload: Workload }> => {
    const stored = new Map(facts.lock.workloads?.map(({ uid, ready }) => [uid, ready]))
    const kept = leavingWorkloads(facts).flatMap((workload) => {
      const pods = awaitingRestart(facts, workload) ?? lastReplicas(facts, workload, stored.get(workload.uid) ?? 0)
      return pods.map((pod) => [pod.metadata.uid, { pod, workload }] as const)
    })
    return new Map(kept)
  },
)

const isUnbudgeted = (facts: RunFacts, pod: TrimmedPod): boolean => budgetsCovering(facts, pod).length === 0

function lastReplicas(facts: RunFacts, workload: Workload, before: number): TrimmedPod[] {
  if (workload.wanted < 2 || optsOut(workload.object)) return []
  const ready = readyPods(facts, workload)
  const inBatch = ready.filter((pod) => leavingNodes(facts).has(nodeNameOf(pod)))
  // IMPORTANT: the order is fixed, so that a cache which has not seen the last eviction yet keeps the same pods.
  const pods = inBatch
    .filter((pod) => needsNewPlace(pod) && isUnbudgeted(facts, pod))
    .sort((a, b) => (podName(a) < podName(b) ? -1 : 1))
  if (pods.length === 0) return []
  if (workload.kind === 'StatefulSet') return furtherMembers(facts, workload, pods, before)
  if (isWarmingUp(facts, workload, Math.min(before, inBatch.length + 1))) return pods.slice(-1)
  if (ready.length > inBatch.length) return []
  return pods.length > 1 || awaitsSuccessor(facts, workload, before) ? pods.slice(-1) : []
}

function furtherMembers(facts: RunFacts, workload: Workload, pods: TrimmedPod[], before: number): TrimmedPod[] {
  const isStuck = irreplaceableMembers(facts, workload).some((pod) => pods.includes(pod))
  return isStuck || awaitsSuccessor(facts, workload, before) ? pods : pods.slice(1)
}

const ordinalOf = ({ metadata }: TrimmedPod): number => Number(metadata.name.split('-').at(-1))

/** The Ready members that a StatefulSet would not recreate, because an earlier member on another node is not Ready. */
export function irreplaceableMembers(facts: RunFacts, workload: Workload): TrimmedPod[] {
  if (workload.kind !== 'StatefulSet' || workload.object.spec.podManagementPolicy === 'Parallel') return []
  const broken = workload.pods.filter((pod) => isUnready(pod, facts.now))
  if (broken.length === 0 || optsOut(workload.object) || overridesOf(facts.observed).allowPendingPods) return []
  return readyPods(facts, workload).filter((pod) =>
    broken.some((other) => ordinalOf(other) < ordinalOf(pod) && nodeNameOf(other) !== nodeNameOf(pod)),
  )
}

/** With `allowPendingPods`, this is how long a successor may take to be created and scheduled. */
const SCHEDULING_MS = 30_000

function awaitsSuccessor(facts: RunFacts, workload: Workload, before: number): boolean {
  if (shortfall(facts, workload, before, (pod) => cannotTakeOver(facts, pod)) === 0) return false
  if (!overridesOf(facts.observed).allowPendingPods) return true
  if (workload.pods.some((pod) => isDeleting(pod) || (isUnready(pod, facts.now) && !failureOf(pod, facts.now))))
    return true
  return creationRefusal(facts, workload) === undefined && facts.now < drainStart(facts) + SCHEDULING_MS
}

/** Whether waiting for this pod is pointless, because it cannot become Ready while the batch's nodes are cordoned. */
function cannotTakeOver(facts: RunFacts, pod: TrimmedPod): boolean {
  const { allowNoRoom, allowPendingPods } = overridesOf(facts.observed)
  const staysOnLeavingNode = leavingNodes(facts).has(nodeNameOf(pod)) && !needsNewPlace(pod)
  if (staysOnLeavingNode || excusedPods(facts).has(pod)) return true
  if (allowPendingPods && failureOf(pod, facts.now) !== undefined) return true
  if (schedulingFailureOf(pod) === undefined || !displacedPods(facts).includes(pod)) return false
  return allowNoRoom || allowPendingPods || waitsForBatch(facts, pod)
}

/** After a scale-down or a replacement with surge, no node comes back that the pod could wait for. */
function waitsForBatch({ observed: { scheduling }, lock, batch, entries }: RunFacts, pod: TrimmedPod): boolean {
  if (scheduling === undefined || lock.type === 'Scale' || batch?.surge) return false
  return (
    judgePod(scheduling, pod).verdict !== 'Fits' &&
    judgePod(scheduling, pod, { uncordoned: new Set(entries.keys()) }).verdict !== 'DoesNotFit'
  )
}

/** What the node's drain waits for, if it keeps a pod. */
export function keptProblem(facts: RunFacts, member: ClusterNode): Problem | undefined {
  // An operator that has just taken over has not planned the drain yet.
  const isKept = (pod: TrimmedPod): boolean =>
    member.drain === undefined ? nodeNameOf(pod) === member.name : keptByDrain(member).includes(podName(pod))
  const first = [...keptPods(facts).values()].find(({ pod }) => isKept(pod))
  if (first === undefined) return undefined
  const { reason, message } = causeOfShortage(facts, first.workload)
  const rollout = awaitingRestart(facts, first.workload) ? '; its rollout is unfinished' : ''
  return {
    reason,
    message: `${podName(first.pod)} stays until ${first.workload.name} has a Ready successor (${message})${rollout}`,
  }
}

/** The nodes that must go in a later batch, because pods of one workload would wait for several nodes at once. */
export function nodesSharingWorkloads(facts: RunFacts, placements: readonly PodPlacement[]): string[] {
  return [...Map.groupBy(placements, ({ controllerUid }) => findWorkload(facts, controllerUid))].flatMap(
    ([workload, own]) => {
      const waiting = own.filter(({ verdict }) => verdict !== 'Fits').length
      if (workload === undefined || waiting === 0 || optsOut(workload.object)) return []
      const ready = readyPods(facts, workload)
      if (!ready.some((pod) => isUnbudgeted(facts, pod))) return []
      const isAtRisk = workload.kind === 'StatefulSet' || waiting >= ready.length
      return isAtRisk ? [...new Set(own.map(({ from }) => from))].sort().slice(1) : []
    },
  )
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
