/**
 * The model that drains, batches and plans share: a set of pods, how many of them must stay Ready, and how many Kobe still owes it.
 *
 *   set                                 stays while a successor can become Ready elsewhere    stays in any case
 *   a workload under a budget           its last pod
 *   members, as of a StatefulSet        all but one                                           the majority of three or more
 *   any other workload                  all but what a rolling update takes
 *   a workload whose pods are refused                                                         its last pod
 *   a sick workload                                                                           its last pod
 *   a Service over several workloads    its last endpoint
 *   the Service of a webhook                                                                  the pod that must admit its own successor
 */

import type { Service } from '../../../api/builtin/core.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../../api/builtin/policy.ts'
import { resolveIntOrPercent } from '../../../api/quantity.ts'
import { memoize } from '../../../base/memoize.ts'
import { podsByService, servicesOf } from '../../drain/services.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { overridesOf } from '../state/overrides.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { hasMembers, majorityAmong } from './members.ts'
import { lastingRefusal } from './refusals.ts'
import { sicknessOf } from './sick-workloads.ts'
import { ownGatekeeper } from './webhooks.ts'
import { workloadHealth } from './workload-health.ts'
import type { Workload } from './workloads.ts'
import { budgetsCovering, isReadyPod, isRevised, nameWithKind, workloadOfPod, workloadsBehind } from './workloads.ts'

export interface PodSet {
  /** `Kind namespace/name`. */
  readonly name: string
  readonly ready: readonly TrimmedPod[]
  /** How many of those count, after `minReadySeconds`. */
  readonly available: number
  /** Pods that are worth waiting for, and how many of those succeed evicted ones. */
  readonly coming: number
  readonly owed: number
  /** A workload that such pods belong to. */
  readonly awaited: Workload | undefined
  /** It yields if nothing is coming, because waiting would then change nothing. */
  readonly mustStay: number
  /** It never yields: a node whose drain would go below it is blocked. `why` follows the name of a pod. */
  readonly floor?:
    | {
        readonly count: number
        readonly why: string
        readonly kind: 'Majority' | 'Refusal' | 'Webhook' | 'Sick' | 'Starting'
      }
    | undefined
}

const cacheOf = memoize((_facts: RunFacts) => new Map<Workload | Service, PodSet>())

function cached(facts: RunFacts, key: Workload | Service, compute: () => PodSet): PodSet {
  const set = cacheOf(facts).get(key) ?? compute()
  cacheOf(facts).set(key, set)
  return set
}

/** The set of the pod's workload, and those of its Services. */
export function setsOf(facts: RunFacts, pod: TrimmedPod): PodSet[] {
  const { scheduling } = facts.observed
  const workload = workloadOfPod(facts, pod)
  if (scheduling === undefined || workload === undefined || workload.optsOut) return []
  const services = servicesOf(pod, scheduling.services)
  return [workloadSet(facts, workload), ...services.map((service) => serviceSet(facts, scheduling, service))]
}

export const workloadSet = (facts: RunFacts, workload: Workload): PodSet =>
  cached(facts, workload, () => {
    const { ready, available, owed, coming } = workloadHealth(facts, workload)
    return {
      ...{ name: workload.name, ready, available, owed, coming },
      awaited: coming > 0 ? workload : undefined,
      mustStay: workload.wanted < 2 ? 0 : mustStayOf(facts, workload, available + coming),
      floor:
        majorityFloor(facts, workload, available + owed) ?? refusalFloor(facts, workload) ?? sickFloor(facts, workload),
    }
  })

/** A budget decides only if no Ready pod is without one. That of a database often covers just the primary. */
export function budgetOfWorkload(facts: RunFacts, workload: Workload): DisruptionBudget | undefined {
  const alike = new Map(workloadHealth(facts, workload).ready.map((pod) => [pod.metadata.labels, pod]))
  const budgets = [...alike.values()].map((pod) => budgetsCovering(facts, pod)[0])
  return budgets.includes(undefined) ? undefined : budgets[0]
}

export const hasUnbudgetedMembers = (facts: RunFacts, workload: Workload): boolean =>
  hasMembers(workload) && budgetOfWorkload(facts, workload) === undefined

/** `whole` is the number of Ready pods once all have come. */
function mustStayOf(facts: RunFacts, workload: Workload, whole: number): number {
  const budget = budgetOfWorkload(facts, workload)
  if (budget === undefined) return Math.max(1, whole - evictedAtOnce(workload))
  // A budget that keeps a pod by itself is left to do so, because its refusals say more.
  const { expectedPods = Number.POSITIVE_INFINITY, desiredHealthy = 0 } = budget.status ?? {}
  return expectedPods - desiredHealthy < whole ? 0 : 1
}

function evictedAtOnce(workload: Workload): number {
  if (hasMembers(workload)) return 1
  const { type, rollingUpdate } = (workload.kind === 'Deployment' && workload.object.spec.strategy) || {}
  if (type === 'Recreate') return workload.wanted
  return Math.max(1, resolveIntOrPercent(rollingUpdate?.maxUnavailable ?? '25%', workload.wanted, 'down'))
}

/** 0 for a workload that has no majority to keep. */
export function majorityOf(facts: RunFacts, workload: Workload): number {
  if (workload.optsOut || !hasUnbudgetedMembers(facts, workload)) return 0
  // Nothing is owed for an operator's broken member, but it still counts while it is being recreated.
  const record =
    workload.kind === 'Other' && !isRevised(facts, workload)
      ? facts.lock.evicted?.find(({ uid }) => uid === workload.uid)
      : undefined
  return majorityAmong(Math.max(workload.wanted, (record?.unready && record.placed) || 0))
}

/** Members that wait for their own node count as Ready here: a majority that is pinned to one node has a gap, and blocks nothing. */
function majorityFloor(facts: RunFacts, workload: Workload, whole: number): PodSet['floor'] {
  const majority = majorityOf(facts, workload)
  const { baseline, mayBlock } = workloadHealth(facts, workload)
  if (majority === 0 || !mayBlock) return undefined
  const waiting = Math.max(0, Math.min(baseline, workload.wanted) - whole)
  if (whole + waiting < majority) return undefined
  const why = `keeps the majority of ${workload.name}: repair its other members, or give them all a PodDisruptionBudget`
  return { kind: 'Majority', count: majority - waiting, why }
}

function refusalFloor(facts: RunFacts, workload: Workload): PodSet['floor'] {
  const refusal = workloadHealth(facts, workload).mayBlock ? lastingRefusal(facts, workload) : undefined
  if (refusal === undefined) return undefined
  return {
    kind: 'Refusal',
    count: 1,
    why: `is the last Ready pod of ${workload.name}, whose new pods are refused: ${refusal}`,
  }
}

function sickFloor(facts: RunFacts, workload: Workload): PodSet['floor'] {
  const sickness = sicknessOf(facts, workloadHealth(facts, workload))
  return sickness && { kind: sickness.mayPass ? 'Starting' : 'Sick', count: 1, why: sickness.why }
}

export const serviceSet = (facts: RunFacts, scheduling: SchedulingFacts, service: Service): PodSet =>
  cached(facts, service, () => {
    const ready = (podsByService(scheduling).get(service) ?? []).filter((pod) => isReadyPod(facts, pod))
    const parts = workloadsBehind(facts, scheduling, service).map((workload) => workloadSet(facts, workload))
    const sum = (of: (part: PodSet) => number): number => parts.reduce((total, part) => total + of(part), 0)
    const webhook = overridesOf(facts.observed).allowPendingPods
      ? undefined
      : ready[0] && ownGatekeeper(scheduling, service, ready[0])
    const why = `is the last pod of the webhook ${webhook}, which would have to admit its successor: run two replicas, or exempt its own pods from the webhook`
    return {
      name: nameWithKind('Service', service),
      ready,
      available: ready.length - sum((part) => part.ready.length - part.available),
      coming: sum(({ coming }) => coming),
      owed: sum(({ owed }) => owed),
      awaited: parts.find(({ awaited }) => awaited)?.awaited,
      mustStay: parts.length > 1 ? 1 : 0,
      floor: webhook === undefined ? undefined : { kind: 'Webhook', count: 1, why },
    }
  })
