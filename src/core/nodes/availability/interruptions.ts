/** What the users of a cluster noticed of an operation: workloads without a Ready pod, and Jobs that lost their pod. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { formatDuration } from '../../../api/duration.ts'
import { isDeleting } from '../../../api/resource.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Gap } from '../../../api/v1alpha1/availability-status.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { isLongJob } from '../../drain/filters.ts'
import { ownerName } from '../../drain/pod.ts'
import { someOf } from '../../some-of.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isForced, momentOf } from '../state/run-facts.ts'
import { surplusPods } from './evicted-pods.ts'
import { jobDeadline } from './long-jobs.ts'
import { majorityOf } from './pod-sets.ts'
import { workloadHealth } from './workload-health.ts'
import { findWorkload, isLive, isRevised, nodesToDrain, type Workload, workloadRecords } from './workloads.ts'

type Interrupted = NonNullable<OperationLock['interrupted']>

/** How many workloads or Jobs a plan or a result names. */
export const MOST_NAMED = 20

/** The jobs that the drains of the batch are about to end. A node that is not Ready may only be cut off, and still run its jobs. */
export function jobsToEnd(facts: RunFacts): Interrupted {
  const { spec, now } = facts
  return nodesToDrain(facts).flatMap((member) => {
    const mayFinish = !isForced(facts) && now < (jobDeadline(facts, member) ?? Number.POSITIVE_INFINITY)
    return (member.workload?.jobs ?? [])
      .filter((pod) => !(mayFinish && isLongJob(pod, spec.drain.waitCompleted?.matchLabels)))
      .map((pod) => ({ uid: pod.metadata.uid, name: ownerName(pod) }))
  })
}

function interruptedExcept({ lock, observed }: RunFacts, isSpared: (pod: TrimmedPod) => boolean): Interrupted {
  const left = new Map(lock.interrupted?.map((one) => [one.uid, one]))
  if (left.size === 0) return []
  for (const pod of observed.scheduling?.pods ?? [])
    if (left.has(pod.metadata.uid) && !isDeleting(pod) && isSpared(pod)) left.delete(pod.metadata.uid)
  return [...left.values()]
}

/** A budget may protect a job until it has finished. */
export const unfinishedJobs = (facts: RunFacts): Interrupted =>
  interruptedExcept(facts, ({ status }) => status?.phase === 'Succeeded')

export const endedJobs = (facts: RunFacts): string[] => [
  ...new Set(interruptedExcept(facts, isLive).map(({ name }) => name)),
]

const secondsOf = ({ since, seconds }: Gap, now: number): number =>
  seconds + Math.max(0, Math.floor((now - momentOf(since, now)) / 1000))

/** Appended to the UID of a StatefulSet for the gap in its majority. */
const MAJORITY = '/majority'

/** Opens a gap for each recorded workload without a Ready pod, or without the majority that it had, and closes those that are over. */
export function currentGaps(facts: RunFacts): Gap[] {
  const { lock, now } = facts
  const gaps = new Map(lock.gaps?.map((gap) => [gap.uid, gap]))
  const open = new Set<string>()
  for (const { uid: key } of [...(lock.gaps ?? []), ...(lock.workloads ?? [])]) {
    const workload = findWorkload(facts, key.replace(MAJORITY, ''))
    for (const uid of workload ? missingOf(facts, workload) : []) {
      gaps.set(uid, { uid, name: workload?.name ?? '', seconds: 0, since: formatTimestamp(now), ...gaps.get(uid) })
      open.add(uid)
    }
  }
  return [...gaps.values()].flatMap((gap) => {
    if (open.has(gap.uid) || gap.since === undefined) return gap
    const workload = findWorkload(facts, gap.uid.replace(MAJORITY, ''))
    // A Deployment with the strategy Recreate stops its pods before its revision changes.
    const isOwnDoing = workload !== undefined && isRevised(facts, workload)
    if (isOwnDoing && gap.seconds === 0) return []
    return { uid: gap.uid, name: gap.name, seconds: isOwnDoing ? gap.seconds : secondsOf(gap, now) }
  })
}

/** The keys of the gaps that the workload has now. */
function missingOf(facts: RunFacts, workload: Workload): string[] {
  const { uid, wanted } = workload
  // The record of a workload may have been dropped while its gap is open.
  const before = workloadRecords(facts.lock).has(uid) ? workloadHealth(facts, workload).baseline : 1
  const ready = workloadHealth(facts, workload).ready.length
  if (ready >= Math.min(before, wanted)) return []
  const majority = majorityOf(facts, workload)
  return ready === 0 ? [uid] : ready < majority && before >= majority ? [`${uid}${MAJORITY}`] : []
}

/** What is short for reasons of its own, and has therefore held nothing. */
function notAwaited(facts: RunFacts): string[] {
  const workloads = (facts.lock.workloads ?? []).flatMap(({ uid, flapping, ready }) => {
    const workload = findWorkload(facts, uid)
    if (workload !== undefined && flapping) return `${workload.name} (its pods failed repeatedly before their eviction)`
    const isShort =
      workload !== undefined &&
      // Only a new revision lowers the number to 0.
      (isRevised(facts, workload) || ready === 0) &&
      workloadHealth(facts, workload).unready.length > 0
    return isShort ? `${workload.name} (its new revision is not Ready)` : []
  })
  const grown = surplusPods(facts).map((pod) => `${ownerName(pod)} (its additional pods have no node)`)
  return [...workloads, ...new Set(grown)]
}

/** The sentences for the result of an operation. */
export function describeInterruptions(facts: RunFacts): string[] {
  const { lock, now } = facts
  const gaps = (ofMajority: boolean): string[] =>
    (lock.gaps ?? [])
      .filter(({ uid }) => uid.endsWith(MAJORITY) === ofMajority)
      .toSorted((a, b) => secondsOf(b, now) - secondsOf(a, now))
      .map(
        (gap) =>
          `${gap.name} for ${formatDuration(Math.max(1, secondsOf(gap, now)) * 1000)}${gap.since ? ' so far' : ''}`,
      )
  return Object.entries({
    'Without a Ready pod': gaps(false),
    'Without a majority': gaps(true),
    'Ended while running': endedJobs(facts),
    'Not waited for': notAwaited(facts),
  }).flatMap(([title, names]) => (names.length === 0 ? [] : `${title}: ${someOf(names, MOST_NAMED)}`))
}
