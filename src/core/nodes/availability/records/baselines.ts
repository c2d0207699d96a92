/** Records how many Ready pods each workload had before its evictions, which is what it has to get back. */

import type { Service } from '../../../../api/builtin/core.ts'
import { containerStatusesOf, type TrimmedPod } from '../../../../api/builtin/pod.ts'
import {
  MAX_CROWDED,
  MAX_FLAPPING,
  MAX_SERVICES,
  type WorkloadRecord,
} from '../../../../api/v1alpha1/availability-status.ts'
import { memoize } from '../../../../base/memoize.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { controllerKey } from '../../../drain/pod.ts'
import { servicesOf } from '../../../drain/services.ts'
import type { SchedulingFacts } from '../../../placement/model.ts'
import { isForced, type RunFacts } from '../../state/run-facts.ts'
import { bounded, withLatest } from '../../state/stored-lists.ts'
import { controllerRecords } from '../evicted-pods.ts'
import { isKeptNow } from '../index.ts'
import { hasMembers, primaryServices } from '../members.ts'
import { hasCrashedBefore, isFlapping } from '../pod-health.ts'
import { majorityOf } from '../pod-sets.ts'
import { dueEarlyTrials } from '../proof/untried.ts'
import { hasSickPod } from '../sick-workloads.ts'
import { podWebhooks } from '../webhooks.ts'
import { workloadHealth } from '../workload-health.ts'
import {
  isLeaving,
  isLive,
  isRevised,
  leavingControllers,
  leavingNodes,
  leavingWorkloads,
  nodeNameOf,
  podsOfTestedControllers,
  type Workload,
  workloadOfPod,
  workloadRecords,
  workloadsBehind,
} from '../workloads.ts'

/**
 * Returns true if the workload's crashing pods have been replaced by sound ones, beside replicas that never crashed. The
 * fault then lay with those pods or their nodes. The members of a database may take their fault along in their volume.
 */
function hasStoppedFlapping(facts: RunFacts, workload: Workload, { flapping, ready }: WorkloadRecord): boolean {
  if (!flapping || ready === 0 || workload.kind === 'Other' || hasMembers(workload)) return false
  const pods = workloadHealth(facts, workload).ready
  return pods.length >= workload.wanted && !pods.some((pod) => containerStatusesOf(pod).some(hasCrashedBefore))
}

/**
 * Returns the pods that were already crashing repeatedly before the eviction. No further ones are recorded, because
 * later failures may be caused by the operation. Pods on a node that an earlier operation has probably broken do not
 * count, so their workload has to get them back.
 */
function flappingOf(
  facts: RunFacts,
  workload: Workload,
  record: WorkloadRecord | undefined,
): { flapping: number; flappingPods: string[] | undefined } {
  if (record && hasStoppedFlapping(facts, workload, record)) return { flapping: 0, flappingPods: undefined }
  if (record !== undefined) return { flapping: record.flapping ?? 0, flappingPods: record.flappingPods }
  const isOnSuspectNode = (pod: TrimmedPod): boolean => facts.byName.get(nodeNameOf(pod))?.node?.suspect !== undefined
  const found = workload.pods.filter((pod) => isLive(pod) && isFlapping(pod, facts.now) && !isOnSuspectNode(pod))
  const uids = found.map(({ metadata }) => metadata.uid)
  return { flapping: uids.length, flappingPods: bounded(uids, MAX_FLAPPING) }
}

/**
 * Returns a workload's record with its baseline. Its Ready pods are counted before each eviction, and the baseline is
 * the highest count. A new revision resets the baseline, and a scale-down by an unknown kind of controller lowers it.
 */
export function baselineOf(facts: RunFacts, workload: Workload, preempted = 0): WorkloadRecord | undefined {
  const { uid, wanted, kind } = workload
  const known = workloadRecords(facts.lock).get(uid)
  const record = isRevised(facts, workload) ? undefined : known
  const { flapping, flappingPods } = flappingOf(facts, workload, record)
  const steady = workloadHealth(facts, workload).ready.filter(({ metadata }) => !flappingPods?.includes(metadata.uid))
  const stored = kind === 'Other' ? Math.min(record?.ready ?? 0, wanted) : (record?.ready ?? 0)
  const ready = Math.max(stored, Math.min(steady.length + preempted, wanted - flapping))
  if (ready + flapping === 0 && known === undefined) return undefined
  // After a failed operation, Kobe stops waiting for a workload that has a new revision. The latest revision is stored,
  // so that only one made after the last eviction counts as new.
  const revision = workload.revision ?? record?.revision
  // The workload is recorded as `sick` so that its crashing pod is still expected back. The baseline leaves that pod
  // out, and an unknown kind of controller does not say how many pods it wants.
  const hidesSuccessor = kind === 'Other' && flapping > 0 && ready > 0
  const primaryOf = leavingPrimaries(facts, workload, record?.primaryOf)
  return omitUndefined({
    uid,
    ready,
    revision,
    primaryOf,
    flapping: flapping || undefined,
    flappingPods,
    crowdedNodes: crowdedNodes(facts, workload, record),
    sick: hasSickPod(facts, workloadHealth(facts, workload)) || hidesSuccessor || undefined,
    ...identityOf(facts, workload),
  })
}

/**
 * Returns the drained nodes with several Ready members of the workload, without which the others are no majority. The
 * list stays as it is while a member is missing, because nothing else shows which node that member has left.
 */
function crowdedNodes(
  facts: RunFacts,
  workload: Workload,
  record: WorkloadRecord | undefined,
): WorkloadRecord['crowdedNodes'] {
  const majority = majorityOf(facts, workload)
  if (majority === 0) return undefined
  const { ready } = workloadHealth(facts, workload)
  if (ready.length < (record?.ready ?? 0)) return record?.crowdedNodes
  const crowded = [...Map.groupBy(ready, nodeNameOf)]
    .map(([name, { length }]) => ({ name, members: length }))
    .filter(({ name, members }) => leavingNodes(facts).has(name) && members > 1 && ready.length - members < majority)
    .sort((a, b) => a.name.localeCompare(b.name))
  return bounded(crowded, MAX_CROWDED)
}

function leavingPrimaries(facts: RunFacts, { pods }: Workload, known: readonly string[] = []): string[] | undefined {
  const services = pods.flatMap((pod) => (isLeaving(facts, pod) ? primaryServices(facts, pod) : []))
  return bounded([...new Set([...known, ...services.map(({ metadata }) => metadata.uid)])], MAX_SERVICES)
}

const isShared = (facts: RunFacts, scheduling: SchedulingFacts, service: Service): boolean =>
  workloadsBehind(facts, service).length > 1 || podWebhooks(scheduling).some((one) => one.service === service)

function identityOf(facts: RunFacts, workload: Workload): Pick<WorkloadRecord, 'owner' | 'services'> {
  const { scheduling } = facts.observed
  const owner = workload.kind === 'Other' ? workload.owner : undefined
  const services = [...new Set(workload.pods.flatMap((pod) => servicesOf(pod, scheduling?.services)))]
    .filter((service) => owner ?? (scheduling && isShared(facts, scheduling, service)))
    .map(({ metadata }) => metadata.uid)
  return omitUndefined({ owner, services: bounded(services.sort(), MAX_SERVICES) })
}

function podsToEvict(facts: RunFacts, { pods }: Workload): TrimmedPod[] {
  const isDraining = (pod: TrimmedPod): boolean =>
    (leavingNodes(facts).get(nodeNameOf(pod))?.node?.cordon ?? 'none') !== 'none'
  return pods.filter((pod) => isLive(pod) && isDraining(pod))
}

/** Returns the workloads that still have pods on the nodes whose change Kobe tests by evicting those pods. */
const movingBack = memoize((facts: RunFacts): ReadonlySet<Workload> => {
  const suspects = new Set(facts.lock.suspicion?.nodes)
  const pods = podsOfTestedControllers(facts).filter((pod) => isLive(pod) && suspects.has(nodeNameOf(pod)))
  return new Set(pods.flatMap((pod) => workloadOfPod(facts, pod) ?? []))
})

const goingEarly = memoize((facts: RunFacts): Workload[] =>
  dueEarlyTrials(facts).flatMap((pod) => workloadOfPod(facts, pod) ?? []),
)

/**
 * Returns true if a drain, an early trial or the test of a changed node may evict a pod of the workload in this reconcile. While the
 * drains keep all of its pods, for example during a soak, the workload can count as recovered. A bad revision that its
 * owner makes meanwhile is then not blamed on the operation. A forced drain deletes even the pods that it keeps.
 */
export const mayLosePod = (facts: RunFacts, workload: Workload): boolean =>
  movingBack(facts).has(workload) ||
  goingEarly(facts).includes(workload) ||
  podsToEvict(facts, workload).some((pod) => isForced(facts) || !isKeptNow(facts, pod))

const recordsWith = (facts: RunFacts, due: readonly Workload[]) =>
  withLatest(
    facts.lock.workloads,
    due.flatMap((workload) => baselineOf(facts, workload) ?? []),
  )

/**
 * Returns the records with new baselines for the workloads that are moving back. A recovered workload of an unknown kind
 * would otherwise seem to want one pod fewer after each eviction, and lose all of them at once.
 */
export const baselinesOfTest = (facts: RunFacts) =>
  movingBack(facts).size > 0 && { workloads: recordsWith(facts, [...movingBack(facts)]) }

export function baselines(facts: RunFacts) {
  const due = leavingWorkloads(facts).filter((workload) =>
    workloadRecords(facts.lock).get(workload.uid)?.recovered
      ? mayLosePod(facts, workload)
      : podsToEvict(facts, workload).length > 0,
  )
  const controllers = new Set([...leavingControllers(facts), ...dueEarlyTrials(facts).map(controllerKey)])
  return {
    evicted: withLatest(facts.lock.evicted, controllerRecords(facts, [...controllers])),
    workloads: recordsWith(facts, [...new Set([...due, ...goingEarly(facts)])]),
  }
}
