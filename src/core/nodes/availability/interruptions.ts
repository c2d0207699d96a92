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
import { jobDeadline } from './long-jobs.ts'
import { findWorkload, isLive, isReadyPod, leavingNodes } from './workloads.ts'

type Interrupted = NonNullable<OperationLock['interrupted']>

/** How many workloads or Jobs a plan or a result names. */
export const MOST_NAMED = 20

/** The jobs that the drains of the batch are about to end. */
export function jobsToEnd(facts: RunFacts): Interrupted {
  const { spec, now } = facts
  return [...leavingNodes(facts).values()].flatMap((member) => {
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

const secondsOf = ({ since, seconds }: Gap, now: number): number =>
  seconds + Math.max(0, Math.floor((now - momentOf(since, now)) / 1000))

/** Opens a gap for each recorded workload without a Ready pod, and closes those that are over. */
export function currentGaps(facts: RunFacts): Gap[] {
  const { lock, now } = facts
  const gaps = new Map(lock.gaps?.map((gap) => [gap.uid, gap]))
  for (const { uid } of [...(lock.gaps ?? []), ...(lock.workloads ?? [])]) {
    const workload = findWorkload(facts, uid)
    const gap = gaps.get(uid)
    if (workload?.wanted && !workload.pods.some((pod) => isReadyPod(facts, pod)))
      gaps.set(uid, { uid, name: workload.name, seconds: 0, since: formatTimestamp(now), ...gap })
    else if (gap !== undefined) gaps.set(uid, { uid, name: gap.name, seconds: secondsOf(gap, now) })
  }
  return [...gaps.values()]
}

/** The sentences for the result of an operation. */
export function describeInterruptions(facts: RunFacts): string[] {
  const { lock, now } = facts
  const gaps = (lock.gaps ?? [])
    .toSorted((a, b) => secondsOf(b, now) - secondsOf(a, now))
    .map(
      (gap) =>
        `${gap.name} for ${formatDuration(Math.max(1, secondsOf(gap, now)) * 1000)}${gap.since ? ' so far' : ''}`,
    )
  const jobs = [...new Set(interruptedExcept(facts, isLive).map(({ name }) => name))]
  return [
    ...(gaps.length === 0 ? [] : [`Without a Ready pod: ${someOf(gaps, MOST_NAMED)}`]),
    ...(jobs.length === 0 ? [] : [`Ended while running: ${someOf(jobs, MOST_NAMED)}`]),
  ]
}
