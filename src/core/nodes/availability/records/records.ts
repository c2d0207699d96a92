/**
 * Updates the records of workloads in `status.operation`. They are stored before the step that relies on them, so that
 * they survive a crash of the operator.
 */

import type { Service } from '../../../../api/builtin/core.ts'
import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import {
  MAX_EVICTED,
  MAX_RECORDED,
  MAX_SERVICES,
  type WorkloadRecord,
} from '../../../../api/v1alpha1/availability-status.ts'
import type { Batch } from '../../../../api/v1alpha1/batch-status.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { ownerName } from '../../../drain/pod.ts'
import { servicesOf } from '../../../drain/services.ts'
import { servedClaims } from '../../../drain/successors.ts'
import type { SchedulingFacts } from '../../../placement/model.ts'
import { sameStatus } from '../../../status-equality.ts'
import { isDead } from '../../limits/repair.ts'
import type { ClusterNode } from '../../model.ts'
import { setLock } from '../../state/held-cluster.ts'
import { momentOf, type RunFacts } from '../../state/run-facts.ts'
import { POLL_MS, type Step } from '../../state/step.ts'
import { bounded, merged, withLatest } from '../../state/stored-lists.ts'
import { openBudgetsWith } from '../closed-budgets.ts'
import { daemonsWith } from '../daemons.ts'
import { controllerRecords, newVictims } from '../evicted-pods.ts'
import { awaitsSuccessors, isKeptNow } from '../index.ts'
import { primaryServices } from '../members.ts'
import { isFlapping } from '../pod-health.ts'
import { keptForProof } from '../proof/kept-pods.ts'
import { provesChange } from '../proof/moved-pods.ts'
import { defaultSoakMs, soakEndsAt, soakProblem, withProof } from '../proof/proof.ts'
import { withServiceSoak } from '../proof/service-soak.ts'
import { dueTrialProblem, trialPodOf } from '../proof/trial-pod.ts'
import { watchedWith } from '../proof/watched-nodes.ts'
import { strandedProblem } from '../recovery.ts'
import { hasSickPod } from '../sick-workloads.ts'
import { newRestarts, restartActions, restartNotes } from '../start-first.ts'
import { podWebhooks } from '../webhooks.ts'
import { shortfall, workloadHealth } from '../workload-health.ts'
import {
  findWorkload,
  isLive,
  isRevised,
  leavingControllers,
  leavingNodes,
  leavingWorkloads,
  nodeNameOf,
  podsOn,
  unreadableWorkloads,
  type Workload,
  workloadNamed,
  workloadOfPod,
  workloadRecords,
  workloadsBehind,
} from '../workloads.ts'
import { gapTotals } from './gap-totals.ts'
import { jobsToEnd, unfinishedJobs } from './interruptions.ts'

/**
 * Replaces the step's actions with a status write if the records in `status.operation` have changed. Otherwise it
 * returns the step, with any Deployment restarts that are due.
 */
export function withRecords(facts: RunFacts, step: Step): Step {
  const { lock, observed } = facts
  if (lock.outcome !== undefined || observed.scheduling === undefined || unreadableWorkloads(facts)) return step
  const { actions = [], notes = [], wakeAt = [] } = step
  const evicts = actions.some(({ kind }) => kind === 'DrainNode')
  const { lock: updated, dueAt } =
    withVictims(facts) ?? withRecoveries(facts, withProof(facts, withServiceSoak(facts, currentRecords(facts, evicts))))
  if (!sameStatus(lock, updated)) {
    // The step's own status write is postponed, so its notes are dropped. They would announce that write too early.
    const isPostponed = actions.some(({ kind }) => kind === 'SetCluster')
    return { ...step, notes: isPostponed ? [] : notes, actions: [setLock(observed.cluster, updated)] }
  }
  return {
    ...step,
    actions: evicts ? [...actions, ...restartActions(facts)] : actions,
    notes: [...notes, ...restartNotes(facts)],
    wakeAt: [...wakeAt, dueAt, soakProblem(facts) && soakEndsAt(facts)],
  }
}

function currentRecords(facts: RunFacts, evicts: boolean): OperationLock {
  const { lock } = facts
  return omitUndefined<OperationLock>({
    ...lock,
    workloads: lock.workloads?.map((record) => withShortage(facts, record)),
    ...(evicts && baselines(facts)),
    interrupted: bounded(merged(unfinishedJobs(facts), evicts ? jobsToEnd(facts) : [])),
    gaps: bounded(gapTotals(facts)),
    soakUntil: lock.soakUntil ?? soakEnd(facts),
    batch: lock.batch && batchRecords(facts, lock.batch, evicts),
  })
}

/**
 * Records when a workload that had recovered lost Ready pods again. Each write postpones a step, so this is done only
 * while the operation is waiting anyway.
 */
function withShortage(facts: RunFacts, record: WorkloadRecord): WorkloadRecord {
  if (!record.recovered || (facts.lock.holdSince ?? record.shortSince) === undefined) return record
  const workload = facts.lock.holdSince === undefined ? undefined : findWorkload(facts, record.uid)
  const shortage = workload && workloadHealth(facts, workload).shortage
  return omitUndefined<WorkloadRecord>({ ...record, shortSince: shortage && formatTimestamp(shortage.since) })
}

/**
 * Counts the pods that were already crashing repeatedly before the eviction. The count is taken only once, because
 * later failures may be caused by the operation. Pods on a node that an earlier operation has probably broken do not
 * count, so their workload has to get them back.
 */
function flappingPods(facts: RunFacts, { pods }: Workload, record: WorkloadRecord | undefined): number {
  if (record !== undefined) return record.flapping ?? 0
  const isOnSuspectNode = (pod: TrimmedPod): boolean => facts.byName.get(nodeNameOf(pod))?.node?.suspect !== undefined
  return pods.filter((pod) => isLive(pod) && isFlapping(pod, facts.now) && !isOnSuspectNode(pod)).length
}

/**
 * Returns a workload's record with its baseline. Its Ready pods are counted before each eviction, and the baseline is
 * the highest count. A new revision resets the baseline, and a scale-down by an unknown kind of controller lowers it.
 */
function baselineOf(facts: RunFacts, workload: Workload, preempted = 0): WorkloadRecord | undefined {
  const { uid, wanted, kind } = workload
  const known = workloadRecords(facts.lock).get(uid)
  const record = isRevised(facts, workload) ? undefined : known
  const flapping = flappingPods(facts, workload, record)
  const stored = kind === 'Other' ? Math.min(record?.ready ?? 0, wanted) : (record?.ready ?? 0)
  const ready = Math.max(stored, Math.min(workloadHealth(facts, workload).ready.length + preempted, wanted - flapping))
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
    sick: hasSickPod(facts, workloadHealth(facts, workload)) || hidesSuccessor || undefined,
    ...identityOf(facts, workload),
  })
}

function leavingPrimaries(facts: RunFacts, { pods }: Workload, known: readonly string[] = []): string[] | undefined {
  const services = pods.flatMap((pod) => (leavingNodes(facts).has(nodeNameOf(pod)) ? primaryServices(facts, pod) : []))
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

/**
 * Returns true if the drains may evict a pod of the workload in this reconcile. While they keep all of its pods, for
 * example during a soak, the workload can count as recovered. A bad revision that its owner makes meanwhile is then not
 * blamed on the operation.
 */
const mayLosePod = (facts: RunFacts, workload: Workload): boolean =>
  podsToEvict(facts, workload).some((pod) => !isKeptNow(facts, pod))

function baselines(facts: RunFacts) {
  const { evicted, workloads } = facts.lock
  const due = leavingWorkloads(facts).filter((workload) =>
    workloadRecords(facts.lock).get(workload.uid)?.recovered
      ? mayLosePod(facts, workload)
      : podsToEvict(facts, workload).length > 0,
  )
  return {
    evicted: withLatest(evicted, controllerRecords(facts, leavingControllers(facts))),
    workloads: withLatest(
      workloads,
      due.flatMap((workload) => baselineOf(facts, workload) ?? []),
    ),
  }
}

/** Returns the lock with records of the pods that replacements of evicted pods have just preempted, or undefined if there are none. */
function withVictims(facts: RunFacts): { lock: OperationLock; dueAt?: number } | undefined {
  const { lock } = facts
  const { scheduling } = facts.observed
  const victims = newVictims(facts)
  if (scheduling === undefined || victims.length === 0) return undefined
  const byWorkload = Map.groupBy(
    victims,
    (pod) => workloadNamed(scheduling, ownerName(pod)) ?? workloadOfPod(facts, pod),
  )
  const records = [...byWorkload].flatMap(
    ([workload, own]) => (workload && baselineOf(facts, workload, own.length)) ?? [],
  )
  const preempted = merged(
    lock.preempted ?? [],
    victims.map((pod) => ({ uid: pod.metadata.uid, name: ownerName(pod) })),
  ).slice(-MAX_RECORDED)
  return { lock: omitUndefined<OperationLock>({ ...lock, preempted, workloads: withLatest(lock.workloads, records) }) }
}

const PAUSE_PER_WORKLOAD_MS = 20

/**
 * Marks the workloads that are Ready again as recovered. The writes are batched, so that a full node costs only a few.
 * A bad revision that is made before the write is still blamed on the operation, so the delay is short, and shrinks
 * with the number of workloads that are still awaited.
 */
function withRecoveries(facts: RunFacts, lock: OperationLock): { lock: OperationLock; dueAt?: number } {
  const open = (lock.workloads ?? []).flatMap((record) =>
    record.recovered ? [] : (findWorkload(facts, record.uid) ?? []),
  )
  const back = open.filter((one) => {
    const health = workloadHealth(facts, one)
    return !mayLosePod(facts, one) && shortfall(health, health.baseline) === 0 && !health.withoutPrimary
  })
  if (back.length === 0) return { lock }
  const dueAt = momentOf(lock.recoveriesAt, 0) + Math.min(POLL_MS, (open.length - back.length) * PAUSE_PER_WORKLOAD_MS)
  if (back.length < open.length && facts.now < dueAt) return { lock, dueAt }
  const revisions = new Map(
    back.filter((one) => !isRevised(facts, one)).map(({ uid, revision }) => [uid, { revision }]),
  )
  const workloads = lock.workloads?.map((record) =>
    back.some(({ uid }) => uid === record.uid)
      ? omitUndefined<WorkloadRecord>({
          ...record,
          ...revisions.get(record.uid),
          primaryOf: undefined,
          recovered: true,
          recoveredAt: formatTimestamp(facts.now),
        })
      : record,
  )
  return { lock: omitUndefined({ ...lock, workloads, recoveriesAt: new Date(facts.now).toISOString() }) }
}

/**
 * Returns true if a retirement must delay its Deployment restarts until the remaining nodes have shown that they can
 * run pods. A restart could otherwise move a single replica to an untested node, because Kobe cannot hold back a
 * rolling update once it has begun.
 */
const awaitsTrial = (facts: RunFacts): boolean =>
  facts.profile.leavesNoPod && (dueTrialProblem(facts) !== undefined || keptForProof(facts).length > 0)

function batchRecords(facts: RunFacts, batch: Batch, evicts: boolean): Batch {
  const waits = (evicts || batch.awaitsSuccessors) && awaitsSuccessors(facts)
  return omitUndefined<Batch>({
    ...batch,
    ...(evicts && { trial: trialPodOf(facts), movedClaims: movedClaims(facts, batch) }),
    awaitsSuccessors: waits || undefined,
    successorsReadyAt: batch.awaitsSuccessors && !waits ? formatTimestamp(facts.now) : batch.successorsReadyAt,
    startedFirst: bounded(
      merged(batch.startedFirst ?? [], evicts && !awaitsTrial(facts) ? newRestarts(facts) : []),
      MAX_EVICTED,
    ),
  })
}

function movedClaims(facts: RunFacts, { surge, movedClaims: stored = [] }: Batch): string[] | undefined {
  const stateful = surge ? [...leavingNodes(facts).values()].filter(({ workload }) => workload?.stateful) : []
  return bounded([
    ...new Set([...stored, ...stateful.flatMap(({ name }) => podsOn(facts, name)).flatMap(servedClaims)]),
  ])
}

/**
 * Returns when the soak of a node replacement or scale-down should end, or undefined until the workloads of the first
 * batch have recovered.
 */
function soakEnd(facts: RunFacts): string | undefined {
  const { lock, spec, batch, now } = facts
  if (provesChange(facts) || lock.workloads === undefined || spec.pace.canary === 'Off') return undefined
  const isDrained = batch?.surge && [...leavingNodes(facts).values()].some(({ drain }) => drain?.outcome === 'Drained')
  if ((batch !== undefined && !isDrained) || strandedProblem(facts) !== undefined) return undefined
  return new Date(now + defaultSoakMs(now - momentOf(lock.startedAt, now))).toISOString()
}

/**
 * Returns the lock with which a batch of these nodes starts. The oldest records are dropped, so that the status stays
 * small in a large cluster.
 */
export function beforeBatch(facts: RunFacts, members: readonly ClusterNode[]): OperationLock {
  const { holdSince: _over, recoveryWaitSince: _recovered, evicted, workloads, repairs, ...lock } = facts.lock
  return omitUndefined<OperationLock>({
    ...lock,
    evicted: evicted?.slice(-MAX_RECORDED),
    workloads: workloads?.slice(-MAX_RECORDED),
    openBudgets: bounded(openBudgetsWith(facts, members)),
    watched: watchedWith(facts, members),
    daemons: daemonsWith(facts, members),
    repairs: members.length > 0 && members.every((member) => isDead(facts, member)) ? (repairs ?? 0) + 1 : repairs,
  })
}
