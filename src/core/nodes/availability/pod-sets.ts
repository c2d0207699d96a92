/**
 * Computes how many Ready pods a set, which is a workload or a Service, must keep during a drain. `index.ts` lists the
 * limits in a table.
 */

import type { Service } from '../../../api/builtin/core.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../../api/builtin/policy.ts'
import { resolveIntOrPercent } from '../../../api/quantity.ts'
import { memoizePair } from '../../../base/memoize.ts'
import { servicesOf } from '../../drain/services.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { hasGroups, isInBrokenGroup } from './groups.ts'
import { hasMembers, majorityAmong } from './members.ts'
import { lastingRefusal } from './refusals/refusals.ts'
import { sicknessOf } from './sick-workloads.ts'
import { ownGatekeeper } from './webhooks.ts'
import { type WorkloadHealth, workloadHealth } from './workload-health.ts'
import {
  budgetsCovering,
  isReadyPod,
  isRevised,
  nameWithKind,
  nodeNameOf,
  podsOfService,
  type Workload,
  workloadOfPod,
  workloadRecords,
  workloadsBehind,
} from './workloads.ts'

/** The minimum number of Ready pods that a drain must leave, however long it has to wait. */
interface Floor {
  readonly kind: 'Majority' | 'Refusal' | 'Webhook' | 'Sick' | 'Starting'
  readonly count: number
  /** A lower minimum that holds for the pods of one node. */
  readonly exception?: { readonly node: string; readonly count: number } | undefined
  /** The explanation for users, as the rest of a sentence that begins with the name of the pod that stays. */
  readonly why: string
}

/** Returns how many Ready pods must remain for this pod to be evicted. */
export const floorFor = ({ count, exception }: Floor, pod: TrimmedPod): number =>
  exception?.node === nodeNameOf(pod) ? exception.count : count

export interface PodSet extends Pick<WorkloadHealth, 'ready' | 'available' | 'expected' | 'awaitedSuccessors'> {
  /** The workload or Service, as `Kind namespace/name`. */
  readonly name: string
  /** A workload of the set that has pods which are expected to become Ready. */
  readonly awaited: Workload | undefined
  /**
   * How many pods a drain must leave Ready while it can wait for more to become Ready. If no more are expected, waiting
   * is pointless, so the drain may go below this number, one pod at a time. `floor` can still forbid those evictions.
   */
  readonly mustStay: number
  readonly floor?: Floor | undefined
}

/**
 * Returns the sets that the pod belongs to: one for its workload, and one for each Service that selects it. There are
 * none if the pod has no workload, if its workload opts out, or if its group is down already.
 */
export function setsOf(facts: RunFacts, pod: TrimmedPod): PodSet[] {
  const { scheduling } = facts.observed
  const workload = workloadOfPod(facts, pod)
  if (scheduling === undefined || workload === undefined || workload.optsOut || isInBrokenGroup(facts, pod)) return []
  const services = servicesOf(pod, scheduling.services)
  return [workloadSet(facts, workload), ...services.map((service) => serviceSet(facts, service))]
}

export const workloadSet = memoizePair((facts: RunFacts, workload: Workload): PodSet => {
  const { ready, available, awaitedSuccessors, expected } = workloadHealth(facts, workload)
  const awaited = expected > 0 ? workload : undefined
  const mustStay = workload.wanted < 2 ? 0 : mustStayOf(facts, workload, available + expected)
  const floor = majorityFloor(facts, workload) ?? refusalFloor(facts, workload) ?? sickFloor(facts, workload)
  return { name: workload.name, ready, available, awaitedSuccessors, expected, awaited, mustStay, floor }
})

/**
 * Returns the workload's PodDisruptionBudget, or undefined if any Ready pod has none. A database's budget often covers
 * only its primary, and so does not protect the whole workload.
 */
export function budgetOfWorkload(facts: RunFacts, workload: Workload): DisruptionBudget | undefined {
  const alike = new Map(workloadHealth(facts, workload).ready.map((pod) => [pod.metadata.labels, pod]))
  const budgets = [...alike.values()].map((pod) => budgetsCovering(facts, pod)[0])
  return budgets.includes(undefined) ? undefined : budgets[0]
}

export const hasUnbudgetedMembers = (facts: RunFacts, workload: Workload): boolean =>
  hasMembers(workload) && budgetOfWorkload(facts, workload) === undefined

/** Returns how many of the workload's pods must stay Ready. `whole` is the number of Ready pods once all expected pods are Ready. */
function mustStayOf(facts: RunFacts, workload: Workload, whole: number): number {
  // A budget counts pods, and does not know that one eviction takes down a whole group.
  const budget = hasGroups(workload) ? undefined : budgetOfWorkload(facts, workload)
  if (budget === undefined) return Math.max(1, whole - evictedAtOnce(workload))
  // If the budget itself keeps the last pod, Kobe lets the API server refuse the eviction, because that message says more.
  const { expectedPods = Number.POSITIVE_INFINITY, desiredHealthy = 0 } = budget.status ?? {}
  return expectedPods - desiredHealthy < whole ? 0 : 1
}

function evictedAtOnce(workload: Workload): number {
  if (hasMembers(workload)) return 1
  const { type, rollingUpdate } = (workload.kind === 'Deployment' && workload.object.spec.strategy) || {}
  if (type === 'Recreate') return workload.wanted
  return Math.max(1, resolveIntOrPercent(rollingUpdate?.maxUnavailable ?? '25%', workload.wanted, 'down'))
}

/** Returns how many members the workload needs for a majority, or 0 if Kobe does not protect its majority. */
export function majorityOf(facts: RunFacts, workload: Workload): number {
  if (workload.optsOut || !hasUnbudgetedMembers(facts, workload)) return 0
  // A workload of an unknown kind seems to shrink while it recreates an unready member, so its number of pods before
  // the evictions is used.
  const record =
    workload.kind === 'Other' && !isRevised(facts, workload)
      ? facts.lock.evicted?.find(({ uid }) => uid === workload.uid)
      : undefined
  return majorityAmong(Math.max(workload.wanted, record?.unready ? (record.placed ?? 0) : 0))
}

/**
 * Returns the minimum of Ready members that keeps the workload's majority, or undefined if Kobe does not protect that
 * majority or it is already lost. If all evicted members that the drain does not wait for have left one node, the
 * minimum is lower by them for the other members on that node. Otherwise a node that runs most of the members could
 * never be drained. Members on other nodes can wait until that node is back.
 */
function majorityFloor(facts: RunFacts, workload: Workload): Floor | undefined {
  const majority = majorityOf(facts, workload)
  const { baseline, ready, available, awaitedSuccessors, mayBlock } = workloadHealth(facts, workload)
  if (majority === 0 || !mayBlock) return undefined
  const whole = available + awaitedSuccessors
  const waiting = Math.max(0, Math.min(baseline, workload.wanted) - whole)
  if (whole + waiting < majority) return undefined
  const why = `keeps the majority of ${workload.name}: repair its other members, or give them all a PodDisruptionBudget`
  const { crowdedNodes } = workloadRecords(facts.lock).get(workload.uid) ?? {}
  const origin = crowdedNodes?.find(
    ({ name, members }) => members - ready.filter((pod) => nodeNameOf(pod) === name).length >= waiting,
  )
  const exception = origin && { node: origin.name, count: majority - waiting }
  return { kind: 'Majority', count: majority, exception, why }
}

function refusalFloor(facts: RunFacts, workload: Workload): Floor | undefined {
  const refusal = workloadHealth(facts, workload).mayBlock ? lastingRefusal(facts, workload) : undefined
  const why = `is the last Ready pod of ${workload.name}, whose new pods are refused: ${refusal}`
  return refusal === undefined ? undefined : { kind: 'Refusal', count: 1, why }
}

function sickFloor(facts: RunFacts, workload: Workload): Floor | undefined {
  const sickness = sicknessOf(facts, workloadHealth(facts, workload))
  return sickness && { kind: sickness.mayPass ? 'Starting' : 'Sick', count: 1, why: sickness.why }
}

export const serviceSet = memoizePair((facts: RunFacts, service: Service): PodSet => {
  const { scheduling } = facts.observed
  const ready = podsOfService(facts, service).filter((pod) => isReadyPod(facts, pod))
  const parts = workloadsBehind(facts, service).map((workload) => workloadSet(facts, workload))
  const sum = (of: (part: PodSet) => number): number => parts.reduce((total, part) => total + of(part), 0)
  const webhook =
    scheduling && facts.requires.readyPods ? ready[0] && ownGatekeeper(scheduling, service, ready[0]) : undefined
  const why = `is the last pod of the webhook ${webhook}, which would have to admit its successor: run two replicas, or exempt its own pods from the webhook`
  return {
    name: nameWithKind('Service', service),
    ready,
    available: ready.length - sum((part) => part.ready.length - part.available),
    expected: sum(({ expected }) => expected),
    awaitedSuccessors: sum(({ awaitedSuccessors }) => awaitedSuccessors),
    awaited: parts.find(({ awaited }) => awaited)?.awaited,
    mustStay: parts.length > 1 ? 1 : 0,
    floor: webhook === undefined ? undefined : { kind: 'Webhook', count: 1, why },
  }
})
