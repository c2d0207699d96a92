/**
 * Compares a workload with its state before the operation. The drain, the choice of a batch, the plan and the result
 * share this comparison.
 */

import type { Service } from '../../../api/builtin/core.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import type { WorkloadRecord } from '../../../api/v1alpha1/availability-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoizePair } from '../../../base/memoize.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { podName } from '../../drain/pod.ts'
import { judgePod } from '../../placement/pending-pods.ts'
import { downSince, writtenOffNodes } from '../limits/set-aside.ts'
import { awaitsAutoscaler, mayGetNewNode } from '../state/make-room.ts'
import type { Problem } from '../state/problem.ts'
import { drainStart, momentOf, type RunFacts } from '../state/run-facts.ts'
import { letsPodsWait } from '../state/surge.ts'
import { replicasOf } from './groups.ts'
import { createdAt, isStarting, isStoppingInTime } from './pod-health.ts'
import { podState } from './pod-state.ts'
import { creationRefusal } from './refusals/refusals.ts'
import {
  findWorkload,
  isEndpoint,
  isLeaving,
  isNodeDown,
  isRevised,
  nameWithKind,
  nodeNameOf,
  podsOfService,
  type Workload,
  workloadOfPod,
  workloadRecords,
} from './workloads.ts'

interface PodsByState {
  readonly workload: Workload
  readonly ready: readonly TrimmedPod[]
  /** How many Ready pods have stayed Ready for `minReadySeconds`, which load balancers often need to add them. */
  readonly available: number
  /** The pods in any state but Ready, Terminating and Finished. */
  readonly unready: readonly TrimmedPod[]
  /** The pods that have a node but are not Ready: those that are Starting, NotReady or Failing. */
  readonly unreadyOnNodes: readonly TrimmedPod[]
  readonly terminating: readonly TrimmedPod[]
  /** How many pods the workload wants but has not created. */
  readonly uncreated: number
  /** The pods that cannot become Ready or be replaced, because they need a node that is set aside. */
  readonly writtenOff: readonly TrimmedPod[]
}

export interface WorkloadHealth extends PodsByState {
  /**
   * How many pods were Ready before the evictions. The workload has recovered once that many are Ready again. A pod that
   * had failed repeatedly counts only while it is Ready, so that it neither holds the operation nor hides a missing pod.
   */
  readonly baseline: number
  /** A Service whose primary pod the operation has evicted, if no other pod has taken over that role yet. */
  readonly withoutPrimary: Service | undefined
  /**
   * The workload's lack of a primary or of Ready pods, compared with `baseline`, if any. The next batch waits until it
   * is over. Pods that the operation has a reason not to wait for do not count.
   */
  readonly shortage: Shortage | undefined
  /**
   * How many evicted pods lack a Ready replacement, and could get one while the batch's nodes are cordoned. A Failing
   * replacement counts.
   */
  readonly awaitedSuccessors: number
  /** How many more Ready pods a drain can wait for: the awaited replacements or the starting pods, whichever are more. */
  readonly expected: number
  /** Whether the workload's pods may keep a node from being drained. It is false if the workload opts out, or with `allowPendingPods`. */
  readonly mayBlock: boolean
}

interface Shortage {
  /** Whether the only cause is that replacement pods have no node. */
  readonly isForRoom: boolean
  /** When the shortage began, in epoch milliseconds. It is 0 if an eviction caused it. */
  readonly since: number
}

export const workloadHealth = memoizePair((facts: RunFacts, workload: Workload): WorkloadHealth => {
  const pods = podsByState(facts, workload)
  const record = isRevised(facts, workload) ? undefined : workloadRecords(facts.lock).get(workload.uid)
  const baseline = (record?.ready ?? 0) + countReadyFlapping(record, pods.ready)
  const withoutPrimary = serviceWithoutPrimary(facts, workload, record?.primaryOf)
  const awaitedSuccessors = countAwaitedSuccessors(facts, pods, baseline)
  const expected = Math.max(awaitedSuccessors, countStarting(facts, pods))
  const shortage = withoutPrimary ? { isForRoom: false, since: 0 } : shortageOf(facts, pods, baseline)
  const mayBlock = !workload.optsOut && facts.requires.readyPods
  return { ...pods, baseline, withoutPrimary, awaitedSuccessors, expected, shortage, mayBlock }
})

export const countReadyFlapping = (record: WorkloadRecord | undefined, ready: readonly TrimmedPod[]): number =>
  record?.flappingPods ? ready.filter(({ metadata }) => record.flappingPods?.includes(metadata.uid)).length : 0

export function healthOfPod(facts: RunFacts, pod: TrimmedPod): WorkloadHealth | undefined {
  const workload = workloadOfPod(facts, pod)
  return workload && workloadHealth(facts, workload)
}

/** Returns the health of the workloads from which the operation has evicted pods, and that still exist. */
export const disturbedWorkloads = (facts: RunFacts): WorkloadHealth[] =>
  (facts.lock.workloads ?? [])
    .flatMap(({ uid }) => findWorkload(facts, uid) ?? [])
    .map((one) => workloadHealth(facts, one))

function podsByState(facts: RunFacts, workload: Workload): PodsByState {
  const { pods, wanted, object } = workload
  const { ready = [], unready = [] } = Object.groupBy(replicasOf(facts, workload), (pod) =>
    podState(facts, pod).kind === 'Ready' ? 'ready' : 'unready',
  )
  const reported = object?.spec.minReadySeconds ? (object.status?.availableReplicas ?? 0) : ready.length
  const available = Math.min(ready.length, reported)
  const unreadyOnNodes = unready.filter((pod) =>
    ['Starting', 'NotReady', 'Failing'].includes(podState(facts, pod).kind),
  )
  const uncreated = Math.max(0, wanted - ready.length - unready.length)
  const terminating = pods.filter(isDeleting)
  const writtenOff = writtenOffPods(facts, workload, unready, uncreated)
  return { workload, ready, available, unready, unreadyOnNodes, uncreated, writtenOff, terminating }
}

/** A terminating pod counts too unless it has been replaced, because a dead kubelet never confirms its end. */
function writtenOffPods(
  facts: RunFacts,
  workload: Workload,
  unready: readonly TrimmedPod[],
  uncreated: number,
): TrimmedPod[] {
  const nodes = writtenOffNodes(facts)
  if (nodes.size === 0) return []
  // A successor that has come to such a node despite its taints is the operation's own doing, and is waited for.
  const isThere = (pod: TrimmedPod): boolean => {
    const member = nodes.has(nodeNameOf(pod)) ? facts.byName.get(nodeNameOf(pod)) : undefined
    return (
      member !== undefined &&
      createdAt(pod) < Math.max(momentOf(facts.lock.startedAt, 0), momentOf(downSince(member), 0))
    )
  }
  const stuck =
    workload.kind === 'Deployment'
      ? []
      : workload.pods.filter((pod) => isDeleting(pod) && isThere(pod) && isNodeDown(facts, nodeNameOf(pod)))
  const waiting = unready.filter((pod) => isThere(pod) || podState(facts, pod).excuse === 'SetAside')
  return [...waiting, ...stuck.slice(0, uncreated)]
}

/** Counts the pods that will be created as soon as their predecessors have stopped. */
const countReplacing = ({ uncreated, terminating }: PodsByState, now: number): number =>
  Math.min(uncreated, terminating.filter((pod) => isStoppingInTime(pod, now)).length)

/** Returns how many Ready pods the workload lacks, compared with `before` or with what it wants now, whichever is fewer. */
export function shortfall(
  { workload, available, unready, uncreated, writtenOff }: PodsByState,
  before: number,
  isExcused: (pod: TrimmedPod) => boolean = () => false,
): number {
  const lacking = Math.min(before, workload.wanted - writtenOff.length) - available
  if (workload.optsOut || lacking <= 0) return 0
  const excused = unready.filter((pod) => isExcused(pod) && !writtenOff.includes(pod)).length
  // A StatefulSet creates no further pod while an earlier one is not Ready, so the pods queued behind an excused pod are excused too.
  const queued = workload.kind === 'StatefulSet' && excused > 0 ? uncreated : 0
  return Math.max(0, lacking - excused - queued)
}

/**
 * Returns a Service among `uids` that selected the workload's primary and has no Ready pod now. All members can be
 * Ready while none is promoted, for example because their operator is down.
 */
export function serviceWithoutPrimary(
  facts: RunFacts,
  { optsOut, wanted }: Workload,
  uids: readonly string[] | undefined,
): Service | undefined {
  if (uids === undefined || optsOut || wanted === 0) return undefined
  return facts.observed.scheduling?.services?.find(
    (service) => uids.includes(service.metadata.uid) && !podsOfService(facts, service).some(isEndpoint),
  )
}

function shortageOf(facts: RunFacts, pods: PodsByState, baseline: number): Shortage | undefined {
  const { recovered, shortSince } = workloadRecords(facts.lock).get(pods.workload.uid) ?? {}
  const isExcused = (pod: TrimmedPod): boolean => podState(facts, pod).excuse !== undefined
  // Somebody else may delete pods of a workload that has recovered. That is tolerated even before the new pod exists,
  // and while it is Ready but not yet available.
  const churning = countReplacing(pods, facts.now) + pods.ready.length - pods.available
  const tolerated = recovered && !creationRefusal(facts, pods.workload) ? churning : 0
  if (shortfall(pods, baseline, isExcused) <= tolerated) return undefined
  const isForRoom = shortfall(pods, baseline, (pod) => isExcused(pod) || !!podState(facts, pod).isDisplaced) === 0
  return { isForRoom, since: recovered ? momentOf(shortSince, facts.now) : 0 }
}

function countStarting(facts: RunFacts, pods: PodsByState): number {
  const starting = pods.unready
    .filter((pod) => isStarting(pod, facts.now) && podState(facts, pod).kind !== 'Unschedulable')
    .filter((pod) => !isNodeDown(facts, nodeNameOf(pod)) && isAwaited(facts, pod))
  return Math.min(shortfall(pods, pods.workload.wanted), starting.length + countReplacing(pods, facts.now))
}

/** How long a drain waits for a replacement pod to be created and scheduled, in the cases where it must not wait indefinitely. */
export const SCHEDULING_MS = 30_000

function countAwaitedSuccessors(facts: RunFacts, pods: PodsByState, baseline: number): number {
  const count = shortfall(pods, baseline, (pod) => !isAwaited(facts, pod))
  if (count === 0 || facts.requires.readyPods || pods.terminating.length > 0) return count
  if (pods.unreadyOnNodes.some((pod) => podState(facts, pod).kind !== 'Failing')) return count
  return !creationRefusal(facts, pods.workload) && facts.now < drainStart(facts) + SCHEDULING_MS ? count : 0
}

/** Returns true if a drain waits for this unready pod. It does not if an override says so, or if the wait could never end. */
function isAwaited(facts: RunFacts, pod: TrimmedPod): boolean {
  const { kind, isDisplaced, excuse } = podState(facts, pod)
  if (isLeaving(facts, pod) && !needsNewPlace(pod)) return false
  if (kind === 'Failing') return facts.requires.readyPods
  if (!isDisplaced) return true
  if (excuse !== undefined && excuse !== 'Churn') return false
  if (kind === 'Pending' || (awaitsAutoscaler(facts) && mayGetNewNode(facts, pod))) return true
  return facts.requires.room && !waitsForBatch(facts, pod)
}

/** Returns true if the pod fits on no node now, but would fit on a node of the batch. */
export function needsBatch({ observed: { scheduling }, entries }: RunFacts, pod: TrimmedPod): boolean {
  return (
    scheduling !== undefined &&
    judgePod(scheduling, pod).verdict !== 'Fits' &&
    judgePod(scheduling, pod, { uncordoned: new Set(entries.keys()) }).verdict !== 'DoesNotFit'
  )
}

/** Returns true if the pod stays Pending until a node of the batch is back or replaced. */
export const waitsForBatch = (facts: RunFacts, pod: TrimmedPod): boolean =>
  letsPodsWait(facts) && needsBatch(facts, pod)

export const describeMissingPrimary = ({ name }: Workload, service: Service): string =>
  `${nameWithKind('Service', service)} has no Ready pod, because no member of ${name} has become the primary`

export function describeShortage(facts: RunFacts, health: WorkloadHealth, before = health.baseline): string {
  const { workload, ready, withoutPrimary } = health
  if (withoutPrimary && shortfall(health, before) === 0) return describeMissingPrimary(workload, withoutPrimary)
  const count = `${ready.length} of ${plural(Math.min(before, workload.wanted), 'pod')}`
  return `${workload.name} has ${count} Ready (${causeOfShortage(facts, workload).message})`
}

const withoutNode = ({ observed }: RunFacts, pod: TrimmedPod, ofScheduler: string): Problem => ({
  reason: NodeReason.PodsPending,
  message: `${podName(pod)} has no node: ${observed.autoscalerEvent ?? ofScheduler}`,
})

/** Returns why the workload's replacement pods are not Ready. */
export function causeOfShortage(facts: RunFacts, workload: Workload): Problem {
  const { ready, available, unready, uncreated } = workloadHealth(facts, workload)
  const notReady = (message: string): Problem => ({ reason: NodeReason.PodsNotReady, message })
  if (available < Math.min(ready.length, workload.wanted)) return notReady('its minReadySeconds have not passed')
  const refusal = unready.length === 0 || uncreated > 0 ? creationRefusal(facts, workload) : undefined
  if (refusal !== undefined) return notReady(`its pods cannot be created: ${refusal}`)
  for (const pod of unready) {
    const state = podState(facts, pod)
    if (state.kind === 'Unschedulable') return withoutNode(facts, pod, state.message)
    if (state.kind === 'Failing')
      return {
        reason: NodeReason.PodsFailing,
        message: `${podName(pod)} fails: ${state.message} on ${nodeNameOf(pod)}`,
      }
  }
  return notReady(
    unready.length === 0 ? 'a successor has yet to be created' : `not Ready: ${someOf(unready.map(podName))}`,
  )
}
