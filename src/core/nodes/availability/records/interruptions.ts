/**
 * Collects three lists for the result of an operation: the Jobs that lost their pod, the data that ended with its pod,
 * and the workloads that it did not wait for.
 */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { isDeleting } from '../../../../api/resource.ts'
import type { OperationLock } from '../../../../api/v1alpha1/managed-cluster-status.ts'
import { someOf } from '../../../../base/some-of.ts'
import { isLongJob } from '../../../drain/filters.ts'
import { ownerName } from '../../../drain/pod.ts'
import { describeDataDirs, podsWithDataDirs } from '../../../placement/empty-dirs.ts'
import { drainPolicyOf } from '../../limits/drain-policy.ts'
import { isForced, type RunFacts } from '../../state/run-facts.ts'
import { truncate } from '../../state/step-view.ts'
import { surplusPods } from '../evicted-pods.ts'
import { jobDeadline } from '../long-jobs.ts'
import { workloadHealth } from '../workload-health.ts'
import { findWorkload, isLive, isRevised, nodesToDrain } from '../workloads.ts'

type Interrupted = NonNullable<OperationLock['interrupted']>

/** The maximum number of workloads or Jobs that a plan or a result lists by name. */
export const MAX_NAMED = 20

/**
 * Returns the job pods that the batch's drains are about to evict. Nodes that are not Ready are included, because such
 * a node may only be cut off and still run its jobs.
 */
export function jobsToEnd(facts: RunFacts): Interrupted {
  const { now } = facts
  const policy = drainPolicyOf(facts.observed)
  return nodesToDrain(facts).flatMap((member) => {
    const mayFinish = !isForced(facts) && now < (jobDeadline(facts, member) ?? Number.POSITIVE_INFINITY)
    return (member.workload?.jobs ?? [])
      .filter((pod) => !(mayFinish && isLongJob(pod, policy)))
      .map((pod) => ({ uid: pod.metadata.uid, name: ownerName(pod) }))
  })
}

/** Returns the records of pods, except those whose pod still exists and passes `isSpared`. */
export function withoutSpared<T extends { uid: string }>(
  { observed }: RunFacts,
  records: readonly T[] | undefined,
  isSpared: (pod: TrimmedPod) => boolean,
): T[] {
  const left = new Map(records?.map((one) => [one.uid, one]))
  if (left.size === 0) return []
  for (const pod of observed.scheduling?.pods ?? [])
    if (left.has(pod.metadata.uid) && isSpared(pod)) left.delete(pod.metadata.uid)
  return [...left.values()]
}

/**
 * Returns the jobs that are recorded as interrupted, except those that have succeeded. A PodDisruptionBudget may have
 * protected a job until it finished.
 */
export const unfinishedJobs = (facts: RunFacts): Interrupted =>
  withoutSpared(facts, facts.lock.interrupted, (pod) => !isDeleting(pod) && pod.status?.phase === 'Succeeded')

export const endedJobs = (facts: RunFacts): string[] => [
  ...new Set(withoutSpared(facts, facts.lock.interrupted, isLive).map(({ name }) => name)),
]

/** Returns the pods with data in an `emptyDir` that the batch's drains are about to evict. */
export function emptyDirsToEnd(facts: RunFacts): Interrupted {
  const { scheduling } = facts.observed
  return nodesToDrain(facts)
    .flatMap(({ name }) => (scheduling ? podsWithDataDirs(scheduling, name) : []))
    .map((pod) => ({ uid: pod.metadata.uid, name: truncate(describeDataDirs(pod)) }))
}

export const lostEmptyDirs = (facts: RunFacts): string[] => [
  ...new Set(withoutSpared(facts, facts.lock.emptyDirs, isLive).map(({ name }) => name)),
]

/**
 * Describes the workloads that the operation did not fully wait for, each with the reason. A workload is listed if its
 * new revision is not Ready, if its additional pods have no node, or if its pods failed repeatedly before their
 * eviction. In the last case, it is listed even if all its pods are Ready now.
 */
export function notAwaited(facts: RunFacts): string[] {
  const workloads = (facts.lock.workloads ?? []).flatMap(({ uid, flapping, ready }) => {
    const workload = findWorkload(facts, uid)
    if (workload === undefined) return []
    if (flapping) return `${workload.name} (its pods failed repeatedly before their eviction)`
    // A record's `ready` is 0 if a new revision has reset it.
    const isShort = (isRevised(facts, workload) || ready === 0) && workloadHealth(facts, workload).unready.length > 0
    return isShort ? `${workload.name} (its new revision is not Ready)` : []
  })
  const grown = surplusPods(facts).map((pod) => `${ownerName(pod)} (its additional pods have no node)`)
  return [...workloads, ...new Set(grown)]
}

export const titled = (title: string, names: readonly string[]): string[] =>
  names.length === 0 ? [] : [`${title}: ${someOf(names, MAX_NAMED)}`]
