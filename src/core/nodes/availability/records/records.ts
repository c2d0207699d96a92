/**
 * Updates the records of workloads in `status.operation`. They are stored before the step that relies on them, so that
 * they survive a crash of the operator.
 */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { MAX_EVICTED, MAX_RECORDED, type WorkloadRecord } from '../../../../api/v1alpha1/availability-status.ts'
import type { Batch } from '../../../../api/v1alpha1/batch-status.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { ownerName } from '../../../drain/pod.ts'
import { servedClaims } from '../../../drain/successors.ts'
import { schedulingFailureOf } from '../../../placement/pending-pods.ts'
import { sameStatus } from '../../../status-equality.ts'
import { dataLeftBehind } from '../../limits/local-data.ts'
import { isDead } from '../../limits/repair.ts'
import { neededLabelsWith } from '../../limits/successor-labels.ts'
import type { ClusterNode } from '../../model.ts'
import type { NodeAction } from '../../state/action.ts'
import { setLock } from '../../state/held-cluster.ts'
import { after } from '../../state/lifetimes.ts'
import { awaitsAutoscaler } from '../../state/make-room.ts'
import { AUTOSCALER_PATIENCE_MS, autoscalerWaitMs, momentOf, podsOn, type RunFacts } from '../../state/run-facts.ts'
import { POLL_MS, type Step } from '../../state/step.ts'
import { truncate } from '../../state/step-view.ts'
import { bounded, merged, withLatest } from '../../state/stored-lists.ts'
import { letsPodsWait } from '../../state/surge.ts'
import { openBudgetsWith } from '../closed-budgets.ts'
import { daemonsWith } from '../daemons.ts'
import { newVictims } from '../evicted-pods.ts'
import { awaitsSuccessors, evictions, keptPods } from '../index.ts'
import { missingRoom, provenRoom } from '../kept-for-room.ts'
import { withFailingDaemons } from '../proof/failing-daemons.ts'
import { keptForProof } from '../proof/kept-pods.ts'
import { soakEndsAt, soakProblem } from '../proof/proof.ts'
import { withServiceSoak } from '../proof/service-soak.ts'
import { withChanged, withProof } from '../proof/soak-record.ts'
import { newReplacements } from '../proof/targets.ts'
import { dueTrialProblem, trialPodOf } from '../proof/trial-pod.ts'
import { dueEarlyTrials } from '../proof/untried.ts'
import { newHosts, watchedWith, watchedWithNew } from '../proof/watched-nodes.ts'
import { newRestarts, restartActions, restartNotes } from '../start-first.ts'
import { shortfall, workloadHealth } from '../workload-health.ts'
import {
  findWorkload,
  isRevised,
  leavingNodes,
  nodesToDrain,
  unreadableWorkloads,
  workloadNamed,
  workloadOfPod,
} from '../workloads.ts'
import { baselineOf, baselines, baselinesOfTest, mayLosePod } from './baselines.ts'
import { gapTotals } from './gap-totals.ts'
import { emptyDirsToEnd, jobsToEnd, unfinishedJobs } from './interruptions.ts'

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
    withVictims(facts) ??
    withNewTargets(facts) ??
    withRecoveries(
      facts,
      [withAutoscalerWait, withServiceSoak, withProof, withFailingDaemons].reduce(
        (next, update) => update(facts, next),
        currentRecords(facts, evicts),
      ),
    )
  if (!sameStatus(lock, updated)) {
    // The step's own status write is postponed, so its notes are dropped. They would announce that write too early.
    const isPostponed = actions.some(({ kind }) => kind === 'SetCluster')
    return { ...step, notes: isPostponed ? [] : notes, actions: [setLock(observed.cluster, updated)] }
  }
  return {
    ...step,
    actions: evicts ? [...actions, ...restartActions(facts), ...earlyEvictions(facts)] : actions,
    notes: [...notes, ...restartNotes(facts)],
    wakeAt: [...wakeAt, dueAt, soakProblem(facts) && soakEndsAt(facts)],
  }
}

function earlyEvictions(facts: RunFacts): NodeAction[] {
  const pods = dueEarlyTrials(facts)
  return pods.length === 0 ? [] : evictions(facts, 'EarlyTrial', pods)
}

function currentRecords(facts: RunFacts, evicts: boolean): OperationLock {
  const { lock } = facts
  return omitUndefined<OperationLock>({
    ...lock,
    workloads: lock.workloads?.map((record) => withShortage(facts, record)),
    ...(evicts ? baselines(facts) : baselinesOfTest(facts)),
    interrupted: bounded(merged(unfinishedJobs(facts), evicts ? jobsToEnd(facts) : [])),
    unstoppedDaemons: bounded(merged(lock.unstoppedDaemons ?? [], refusedDaemons(facts))),
    emptyDirs: evicts ? bounded(merged(lock.emptyDirs ?? [], emptyDirsToEnd(facts))) : lock.emptyDirs,
    hostFolders: evicts ? hostFolders(facts) : lock.hostFolders,
    gaps: bounded(gapTotals(facts)),
    batch: lock.batch && batchRecords(facts, lock.batch, evicts),
  })
}

function hostFolders(facts: RunFacts): string[] | undefined {
  if (facts.profile.fate === 'Returns') return undefined
  const names = nodesToDrain(facts).map(({ name }) => name)
  const pods = names.flatMap((name) => podsOn(facts, name))
  const folders = dataLeftBehind(facts.observed, names, pods).map((folder) => truncate(folder))
  return bounded([...new Set([...(facts.lock.hostFolders ?? []), ...folders])])
}

const refusedDaemons = ({ batch, observed }: RunFacts): { uid: string; name: string }[] =>
  (batch?.nodes ?? [])
    .flatMap(({ stoppingDaemons }) => stoppingDaemons?.pods ?? [])
    .flatMap((uid) => {
      const refusal = observed.refusedEvictions?.get(uid)
      return refusal === undefined ? [] : { uid, name: truncate(refusal) }
    })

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

/** Returns the lock with the replacements that have just gone into service and the staying nodes that have just taken a pod, if there are any. */
function withNewTargets(facts: RunFacts): { lock: OperationLock; dueAt?: number } | undefined {
  const joined = newReplacements(facts)
  const names = joined.map(({ name }) => name)
  const added = [...joined, ...newHosts(facts)]
  return added[0] && { lock: { ...withChanged(facts.lock, names), watched: watchedWithNew(facts, added) } }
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
 * Returns true if Deployment restarts must wait until the targets exist and have shown that they can run pods. A restart
 * could otherwise move a single replica to an untested node, because Kobe cannot hold back a rolling update once it has begun.
 */
export const awaitsTrial = (facts: RunFacts): boolean =>
  (missingRoom(facts) ?? dueTrialProblem(facts)) !== undefined || keptForProof(facts).length > 0

function batchRecords(facts: RunFacts, batch: Batch, evicts: boolean): Batch {
  const waits = (evicts || batch.awaitsSuccessors) && awaitsSuccessors(facts)
  return omitUndefined<Batch>({
    ...batch,
    ...(evicts && { trial: trialPodOf(facts), movedClaims: movedClaims(facts, batch) }),
    provenRoom: provenRoom(facts),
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
 * Returns the lock with which a batch of these nodes starts. The oldest records are dropped, so that the status stays
 * small in a large cluster.
 */
export function beforeBatch(facts: RunFacts, members: readonly ClusterNode[]): OperationLock {
  const { trialSince, evicted, workloads, repairs, ...lock } = after(facts.lock, 'Wait')
  return omitUndefined<OperationLock>({
    ...lock,
    // A trial that an earlier batch has given up does not hold the next one. A window keeps its records while it is open.
    trialSince: facts.batch && trialSince,
    evicted: evicted?.slice(facts.batch ? 0 : -MAX_RECORDED),
    workloads: workloads?.slice(facts.batch ? 0 : -MAX_RECORDED),
    openBudgets: bounded(openBudgetsWith(facts, members)),
    neededLabels: bounded(neededLabelsWith(facts, members)),
    watched: watchedWith(facts, members),
    daemons: daemonsWith(facts, members),
    repairs: members.length > 0 && members.every((member) => isDead(facts, member)) ? (repairs ?? 0) + 1 : repairs,
  })
}

/** Returns the pods without a node for whose sake the drains keep other pods of their workloads. */
function podsAwaitingAutoscaler(facts: RunFacts): TrimmedPod[] {
  if (facts.batch === undefined || !awaitsAutoscaler(facts)) return []
  const workloads = new Set([...keptPods(facts).values()].flatMap(({ pod }) => workloadOfPod(facts, pod) ?? []))
  return [...workloads].flatMap(({ pods }) => pods.filter(schedulingFailureOf))
}

/** Returns the lock with the start of the wait, or with its end. The time that it took is added to the batch's deadline. */
function withAutoscalerWait(facts: RunFacts, lock: OperationLock): OperationLock {
  if (lock.batch === undefined || !letsPodsWait(facts)) return lock
  const { awaitsNodeSince, ...batch } = lock.batch
  const isWaiting = podsAwaitingAutoscaler(facts).length > 0
  const waitedMs = autoscalerWaitMs(facts)
  if (isWaiting && waitedMs < AUTOSCALER_PATIENCE_MS)
    return { ...lock, batch: { ...batch, awaitsNodeSince: awaitsNodeSince ?? formatTimestamp(facts.now) } }
  if (awaitsNodeSince === undefined) return lock
  const soakSeconds = (batch.soakSeconds ?? 0) + Math.ceil(waitedMs / 1000)
  return { ...lock, ...(isWaiting && { noNodeCame: true }), batch: { ...batch, soakSeconds } }
}
