/**
 * How a workload compares with its state before the operation. The drain, the choice of a batch, the plan and the result read this value,
 * and do not count pods themselves.
 */

import type { Service } from '../../../api/builtin/core.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { podName } from '../../drain/pod.ts'
import { podsByService } from '../../drain/services.ts'
import { judgePod, schedulingFailureOf } from '../../placement/pending-pods.ts'
import { overridesOf } from '../state/overrides.ts'
import type { Problem } from '../state/problem.ts'
import { drainStart, momentOf, type RunFacts } from '../state/run-facts.ts'
import { displacedPods, excusedPods, isGivenUp } from './evicted-pods.ts'
import { createdAt, failureOf, isStarting, isStoppingInTime, isUnready } from './pod-health.ts'
import { creationRefusal } from './refusals.ts'
import {
  findWorkload,
  isEndpoint,
  isLive,
  isNodeDown,
  isReadyPod,
  isRevised,
  leavingNodes,
  nameWithKind,
  nodeNameOf,
  type Workload,
  workloadOfPod,
  workloadRecords,
} from './workloads.ts'

interface PodsByState {
  readonly workload: Workload
  readonly ready: readonly TrimmedPod[]
  /** How many of those have stayed Ready for `minReadySeconds`, which load balancers often need to add them. */
  readonly available: number
  /** Pods that are starting, fail or have no node. */
  readonly unready: readonly TrimmedPod[]
  /** Those of them that have a node. */
  readonly broken: readonly TrimmedPod[]
  readonly stopping: readonly TrimmedPod[]
  /** How many of the pods that it wants do not exist. */
  readonly uncreated: number
  /** How many of those only wait for their predecessors to stop. */
  readonly due: number
}

export interface WorkloadHealth extends PodsByState {
  /** How many Ready pods the operation has to give back to it. */
  readonly baseline: number
  /** Successors of pods that somebody else deleted, which hold nothing. */
  readonly turnover: readonly TrimmedPod[]
  /** A Service whose primary the operation has evicted, and for which no member has taken over yet. */
  readonly withoutPrimary: Service | undefined
  /** Set while it lacks a primary, or is below its baseline for a reason that holds the operation. */
  readonly shortage: Shortage | undefined
  /** Evicted pods whose successors can become Ready while the batch is cordoned. */
  readonly owed: number
  /** The same, together with the pods that are about to become Ready for any other reason. A drain waits only for these. */
  readonly coming: number
  /** Whether its pods may block a node: it has not opted out, and the operation has no override. */
  readonly mayBlock: boolean
}

interface Shortage {
  /** Nothing is wrong except that pods have no node. */
  readonly isForRoom: boolean
  /** When it began to hold the operation, in epoch milliseconds; 0 for one that an eviction caused. */
  readonly since: number
}

const healthIn = memoize((facts: RunFacts) =>
  memoize((workload: Workload): WorkloadHealth => {
    const pods = podsByState(facts, workload)
    const record = isRevised(facts, workload) ? undefined : workloadRecords(facts.lock).get(workload.uid)
    const [baseline, withoutPrimary] = [record?.ready ?? 0, serviceWithoutPrimary(facts, workload, record?.primaryOf)]
    const [turnover, owed] = [turnoverOf(facts, pods), owedTo(facts, pods, baseline)]
    return {
      ...pods,
      ...{ baseline, turnover, owed, withoutPrimary },
      shortage: withoutPrimary ? { isForRoom: false, since: 0 } : shortageOf(facts, pods, baseline, turnover),
      coming: Math.max(owed, startingCount(facts, pods)),
      mayBlock: !workload.optsOut && !overridesOf(facts.observed).allowPendingPods,
    }
  }),
)

export const workloadHealth = (facts: RunFacts, workload: Workload): WorkloadHealth => healthIn(facts)(workload)

export function healthOfPod(facts: RunFacts, pod: TrimmedPod): WorkloadHealth | undefined {
  const workload = workloadOfPod(facts, pod)
  return workload && workloadHealth(facts, workload)
}

/** The workloads that the operation has evicted from, and that still exist. */
export const disturbedWorkloads = (facts: RunFacts): WorkloadHealth[] =>
  (facts.lock.workloads ?? []).flatMap(({ uid }) => findWorkload(facts, uid) ?? []).map(healthIn(facts))

function podsByState(facts: RunFacts, workload: Workload): PodsByState {
  const { pods, wanted, object } = workload
  const live = pods.filter(isLive)
  const { ready = [], unready = [] } = Object.groupBy(live, (pod) => (isReadyPod(facts, pod) ? 'ready' : 'unready'))
  const [stopping, uncreated] = [pods.filter(isDeleting), Math.max(0, wanted - live.length)]
  return {
    ...{ workload, ready, unready, stopping, uncreated },
    available: object?.spec.minReadySeconds
      ? Math.min(ready.length, object.status?.availableReplicas ?? 0)
      : ready.length,
    broken: unready.filter((pod) => isUnready(pod, facts.now)),
    due: Math.min(uncreated, stopping.filter((pod) => isStoppingInTime(pod, facts.now)).length),
  }
}

/** How many Ready pods the workload lacks, compared with `before` or with what it wants now, whichever is fewer. */
export function shortfall(
  { workload, available, unready, uncreated }: PodsByState,
  before: number,
  isExcused: (pod: TrimmedPod) => boolean = () => false,
): number {
  const lacking = Math.min(before, workload.wanted) - available
  if (workload.optsOut || lacking <= 0) return 0
  const excused = unready.filter(isExcused).length
  // A StatefulSet creates no further member while an earlier one is not Ready.
  const queued = workload.kind === 'StatefulSet' && excused > 0 ? uncreated : 0
  return Math.max(0, lacking - excused - queued)
}

/** All members can be Ready while nothing promotes one, for example because their operator is down. */
export function serviceWithoutPrimary(
  { observed: { scheduling } }: RunFacts,
  { optsOut, wanted }: Workload,
  uids: readonly string[] | undefined,
): Service | undefined {
  if (uids === undefined || optsOut || wanted === 0) return undefined
  return scheduling?.services?.find(
    (service) => uids.includes(service.metadata.uid) && !podsByService(scheduling).get(service)?.some(isEndpoint),
  )
}

function turnoverOf({ lock, batch, now }: RunFacts, { workload, ready, unready }: PodsByState): TrimmedPod[] {
  const record = workloadRecords(lock).get(workload.uid)
  if (record === undefined || unready.length === 0) return []
  const recoveredAt = momentOf(record.recovered ? (record.recoveredAt ?? lock.recoveriesAt) : undefined, NEVER)
  const batchEndedAt = batch === undefined ? momentOf(lock.lastBatchAt, NEVER) : NEVER
  // A large workload may never be whole. A ReplicaSet creates successors at once, so one Ready pod from after the batch shows that they exist.
  const proofs = workload.kind === 'Deployment' || workload.kind === 'ReplicaSet' ? ready.map(createdAt) : []
  const settledAt = proofs.reduce((first, at) => (at > batchEndedAt ? Math.min(first, at) : first), recoveredAt)
  const isOnlySlow = (pod: TrimmedPod): boolean =>
    createdAt(pod) > batchEndedAt && !failureOf(pod, now) && !schedulingFailureOf(pod)
  return unready.filter((pod) => createdAt(pod) > settledAt && (isStarting(pod, now) || isOnlySlow(pod)))
}

const NEVER = Number.POSITIVE_INFINITY

function shortageOf(
  facts: RunFacts,
  pods: PodsByState,
  baseline: number,
  turnover: readonly TrimmedPod[],
): Shortage | undefined {
  const { recovered, shortSince } = workloadRecords(facts.lock).get(pods.workload.uid) ?? {}
  const isExcused = (pod: TrimmedPod): boolean =>
    turnover.includes(pod) || excusedPods(facts).has(pod) || isGivenUp(facts, pod)
  // Turnover also has a time before the successor exists, and one in which it is Ready but not yet available.
  const changing = pods.due + pods.ready.length - pods.available
  if (shortfall(pods, baseline, isExcused) <= (recovered && !creationRefusal(facts, pods.workload) ? changing : 0))
    return undefined
  return {
    isForRoom: shortfall(pods, baseline, (pod) => isExcused(pod) || displacedPods(facts).includes(pod)) === 0,
    since: recovered ? momentOf(shortSince, facts.now) : 0,
  }
}

function startingCount(facts: RunFacts, pods: PodsByState): number {
  const isComing = (pod: TrimmedPod): boolean =>
    isStarting(pod, facts.now) &&
    !schedulingFailureOf(pod) &&
    !isNodeDown(facts, nodeNameOf(pod)) &&
    !cannotTakeOver(facts, pod)
  return Math.min(shortfall(pods, pods.workload.wanted), pods.unready.filter(isComing).length + pods.due)
}

function owedTo(facts: RunFacts, pods: PodsByState, baseline: number): number {
  const owed = shortfall(pods, baseline, (pod) => cannotTakeOver(facts, pod))
  if (owed === 0 || !overridesOf(facts.observed).allowPendingPods) return owed
  if (pods.stopping.length > 0 || pods.broken.some((pod) => !failureOf(pod, facts.now))) return owed
  return creationRefusal(facts, pods.workload) === undefined && facts.now < drainStart(facts) + SCHEDULING_MS ? owed : 0
}

/** With `allowPendingPods`, this is how long a successor may take to be created and scheduled. */
const SCHEDULING_MS = 30_000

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
export function waitsForBatch({ observed: { scheduling }, lock, batch, entries }: RunFacts, pod: TrimmedPod): boolean {
  if (scheduling === undefined || lock.type === 'Scale' || batch?.surge) return false
  return (
    judgePod(scheduling, pod).verdict !== 'Fits' &&
    judgePod(scheduling, pod, { uncordoned: new Set(entries.keys()) }).verdict !== 'DoesNotFit'
  )
}

export const describeMissingPrimary = ({ name }: Workload, service: Service): string =>
  `${nameWithKind('Service', service)} has no Ready pod, because no member of ${name} has become the primary`

export function describeShortage(facts: RunFacts, health: WorkloadHealth, before = health.baseline): string {
  const { workload, ready, withoutPrimary } = health
  if (withoutPrimary && shortfall(health, before) === 0) return describeMissingPrimary(workload, withoutPrimary)
  const count = `${ready.length} of ${plural(Math.min(before, workload.wanted), 'pod')}`
  return `${workload.name} has ${count} Ready (${causeOfShortage(facts, workload).message})`
}

/** Why the workload's successors are not Ready. */
export function causeOfShortage(facts: RunFacts, workload: Workload): Problem {
  const { ready, available, unready, uncreated } = workloadHealth(facts, workload)
  const notReady = (message: string): Problem => ({ reason: NodeReason.PodsNotReady, message })
  if (available < Math.min(ready.length, workload.wanted)) return notReady('its minReadySeconds have not passed')
  const refusal = unready.length === 0 || uncreated > 0 ? creationRefusal(facts, workload) : undefined
  if (refusal !== undefined) return notReady(`its pods cannot be created: ${refusal}`)
  for (const pod of unready) {
    const [unschedulable, failure] = [schedulingFailureOf(pod), failureOf(pod, facts.now)]
    if (unschedulable)
      return { reason: NodeReason.PodsPending, message: `${podName(pod)} has no node: ${unschedulable}` }
    if (failure)
      return { reason: NodeReason.PodsFailing, message: `${podName(pod)} fails: ${failure} on ${nodeNameOf(pod)}` }
  }
  return notReady(
    unready.length === 0 ? 'a successor has yet to be created' : `not Ready: ${someOf(unready.map(podName))}`,
  )
}
