/** Records in `status.operation` how far the soak of the pods on trial has come, and what the soaks so far have proven. */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { MAX_RECORDED } from '../../../../api/v1alpha1/availability-status.ts'
import type { Batch } from '../../../../api/v1alpha1/batch-status.ts'
import type { OperationLock, Outcome } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { areChecksSuspended, serviceChecks } from '../../state/checks.ts'
import { isSilent } from '../../state/leases.ts'
import { after } from '../../state/lifetimes.ts'
import { momentOf, type RunFacts } from '../../state/run-facts.ts'
import { bounded } from '../../state/stored-lists.ts'
import { arrivedAt } from '../pod-health.ts'
import { isReadyPod, workloadRecords } from '../workloads.ts'
import { failingOnTargets, unreadyOnTargets } from './moved-pods.ts'
import { isTrialOverdue, lacksProof, maxExtraSoakMs, nodesOfProof, podsOnTrial, soakingPod, soakMs } from './proof.ts'
import { checksTargets, inheritsTargets, lateReplacements, testedTargets } from './targets.ts'
import { areTrialsReady, hasTrials, isWitness, untriedOfBatch, witnessesOf, workloadsOnTrial } from './untried.ts'

/**
 * Returns the lock with these nodes recorded as changed. The operation's first own change discards any proof that came
 * from the nodes of an earlier attempt.
 */
export function withChanged(lock: OperationLock, nodes: readonly string[]): OperationLock {
  if (nodes.length === 0) return lock
  const changed = [...(lock.changed ?? []), ...nodes].slice(-MAX_RECORDED)
  return { ...(lock.changed === undefined ? after(lock, 'Proof') : lock), changed }
}

/**
 * Returns the `status.unprovenNodes` to write when the operation ends. An unfinished operation passes on all its targets,
 * because the workloads that it has not moved have yet to be tried on them. Replacements that are not in service are
 * included, because they may enter it before the next operation begins.
 */
export function unprovenNodesAfter(facts: RunFacts, { phase }: Outcome): string[] | undefined {
  if (!inheritsTargets(facts)) return undefined
  const tested = phase !== 'Succeeded' || lacksProof(facts) ? testedTargets(facts) : []
  return bounded([...new Set([...tested, ...lateReplacements(facts)])])
}

/** Returns the lock with the progress of the soak, and with the time since which moved pods have been failing on changed nodes. */
export function withProof(facts: RunFacts, lock: OperationLock): OperationLock {
  if (!checksTargets(facts) || lock.suspicion !== undefined) return lock
  if (lock.isUnchecked && !areChecksSuspended(facts)) return after(lock, 'Proof')
  const next = withSoak(facts, lock)
  const { unready, failing } = unreadyOnTargets(facts)
  // `failingSince` is kept while pods are unready or soaking, because a pod in a crash loop is Ready now and then,
  // which must not restart the timer.
  const isInDoubt = unready.length > 0 || next.soakingPod !== undefined
  if (failing.length > 0) return { failingSince: formatTimestamp(facts.now), ...next }
  return isInDoubt ? next : omitUndefined<OperationLock>({ ...next, failingSince: undefined })
}

/** Adds time to the batch's deadline, because a soak counts against no timeout. */
const withSoakTime = (batch: Batch | undefined, ms: number): Batch | undefined =>
  batch && { ...batch, soakSeconds: (batch.soakSeconds ?? 0) + Math.max(0, Math.ceil(ms / 1000)) }

/**
 * Returns true if the pod whose readiness is being timed was deleted. Another pod then continues the soak, which would
 * otherwise never end for a workload that replaces its pods often.
 */
const isSoakingPodDeleted = ({ lock, observed: { scheduling } }: RunFacts): boolean =>
  lock.soakingPod !== undefined &&
  scheduling?.pods.every(({ metadata }) => metadata.uid !== lock.soakingPod || metadata.deletionTimestamp) === true

const mayAcceptProof = (facts: RunFacts, { serviceSoak }: OperationLock): boolean =>
  failingOnTargets(facts) === undefined &&
  !nodesOfProof(facts).some((node) => isSilent(facts, node)) &&
  (serviceChecks(facts).length === 0 || (serviceSoak?.stage === 'Trial' && serviceSoak.passed === true))

/**
 * Returns true if the soak must begin anew, because a workload on trial has no Ready pod that it covers. Such a pod has
 * only just arrived, or has stopped being Ready. A pod that replaces a deleted one continues the soak instead.
 */
function isInterrupted(facts: RunFacts, { soakCovers, soakUntil }: OperationLock): boolean {
  const startedAt = momentOf(soakUntil, 0) - soakMs(facts)
  // A soak that an earlier release began does not say what it covers.
  const covers = momentOf(soakCovers, Number.POSITIVE_INFINITY)
  return workloadsOnTrial(facts).some((workload) => {
    const pods = witnessesOf(facts, workload)
    const covered = pods.filter((pod) => arrivedAt(pod) <= covers)
    const recoveredAt = momentOf(workloadRecords(facts.lock).get(workload.uid)?.recoveredAt, Number.POSITIVE_INFINITY)
    return covered.length > 0 ? !covered.some((pod) => isReadyPod(facts, pod)) : recoveredAt > startedAt
  })
}

const newestOnTrial = (facts: RunFacts): string =>
  formatTimestamp(podsOnTrial(facts).reduce((at, pod) => Math.max(at, arrivedAt(pod)), 0))

const withoutSoak = (lock: OperationLock): OperationLock =>
  omitUndefined<OperationLock>({ ...lock, soakingPod: undefined, soakUntil: undefined, soakCovers: undefined })

/** Returns true if the running soak goes on, with its own pod or with the successor of a deleted one. */
const goesOn = (facts: RunFacts, lock: OperationLock): boolean =>
  (soakingPod(facts) !== undefined || isSoakingPodDeleted(facts)) && !isInterrupted(facts, lock)

/** How long after its end a soak waits for the successor of a deleted pod. The workload may also have been scaled down. */
const MAX_SUCCESSION_MS = 120_000

const awaitsSuccessor = (facts: RunFacts, lock: OperationLock): boolean =>
  goesOn(facts, lock) && facts.now < momentOf(lock.soakUntil, 0) + MAX_SUCCESSION_MS

function withSoak(facts: RunFacts, lock: OperationLock): OperationLock {
  if (!hasTrials(facts) || isTrialOverdue(facts)) return withoutSoak(lock)
  const pod = soakingPod(facts) ?? podsOnTrial(facts)[0]
  const until = momentOf(lock.soakUntil, 0)
  if (pod === undefined || !areTrialsReady(facts)) return awaitsSuccessor(facts, lock) ? lock : withoutSoak(lock)
  if (!goesOn(facts, lock)) return withStartedSoak(facts, lock, pod)
  if (facts.now >= until && mayAcceptProof(facts, lock)) return withPassedSoak(facts, lock)
  return { ...lock, soakingPod: pod.metadata.uid }
}

/**
 * Returns true if an untried workload has only a starting pod on a target, because its pod on trial was deleted. Its
 * trial stays undecided, and would never be given up if each soak of other workloads restarted that time.
 */
const hasMissedSoak = (facts: RunFacts): boolean =>
  untriedOfBatch(facts).some(
    (workload) => witnessesOf(facts, workload).length === 0 && workload.pods.some((pod) => isWitness(facts, pod)),
  )

function withPassedSoak(facts: RunFacts, lock: OperationLock): OperationLock {
  const overrunMs = facts.now - momentOf(lock.soakUntil, facts.now)
  return omitUndefined<OperationLock>({
    ...withoutSoak(lock),
    proven: true,
    trialSince: hasMissedSoak(facts) ? lock.trialSince : undefined,
    triedUntil: [lock.triedUntil ?? '', newestOnTrial(facts)].sort()[1],
    isUnchecked: lock.isUnchecked || areChecksSuspended(facts) || undefined,
    // The failures of the first soak still count for the one that follows its drain.
    serviceFailures: lock.serviceProven ? undefined : lock.serviceFailures,
    // The soak must not count against the timeout of a wait between batches, nor the delay with which Kobe saw its end.
    holdSince: undefined,
    batch: lock.batch?.soakSeconds === undefined ? lock.batch : withSoakTime(lock.batch, overrunMs),
  })
}

function withStartedSoak(facts: RunFacts, lock: OperationLock, pod: TrimmedPod): OperationLock {
  const until = facts.now + soakMs(facts)
  // Only a bounded time is added to the deadline, or a pod that is Ready now and then would keep the batch open forever.
  const isExtensible = (lock.batch?.soakSeconds ?? 0) * 1000 < maxExtraSoakMs(facts)
  return omitUndefined<OperationLock>({
    ...lock,
    soakingPod: pod.metadata.uid,
    soakUntil: new Date(until).toISOString(),
    soakCovers: newestOnTrial(facts),
    trialSince: lock.trialSince ?? ((lock.proven && formatTimestamp(facts.now)) || undefined),
    serviceSoak: lock.serviceSoak?.stage === 'Trial' ? undefined : lock.serviceSoak,
    batch: isExtensible
      ? withSoakTime(lock.batch, until - Math.max(facts.now, momentOf(lock.soakUntil, 0)))
      : lock.batch,
  })
}
