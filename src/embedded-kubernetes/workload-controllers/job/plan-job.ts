/**
 * Plans the next step of a Job [k8s job controller]. The first case that matches applies:
 *
 * - The Job is Complete or Failed: it is deleted once `ttlSecondsAfterFinished` has passed.
 * - Another controller manages it through `managedBy`: nothing happens.
 * - Its outcome is decided: it gets the condition SuccessCriteriaMet or FailureTarget, its remaining pods are deleted,
 *   and then it becomes Complete or Failed.
 * - Otherwise: it runs as many pods as `suspend`, `parallelism` and the missing completions allow.
 */

import { JOBS, type Job } from '../../../api/builtin/batch.ts'
import type { CoreCondition } from '../../../api/builtin/common.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import { earliest } from '../../../base/earliest.ts'
import { plural } from '../../../base/plural.ts'
import { type Action, NOTHING, type Plan } from '../engine/plan.ts'
import { withCondition } from '../objects/conditions.ts'
import { isFinished, isReady, isTerminating } from '../objects/pods.ts'
import { formatRanges, indexOf, isIndexed } from './indexes.ts'
import { planPods, stopPod } from './plan-pods.ts'
import { deadlineInMs, type Progress, progressOf, verdictOf } from './progress.ts'
import { tally, trueCondition, untrack, untrackListed } from './tracking.ts'

export interface ObservedJob {
  readonly job: Job
  /** The pods that the Job controls. */
  readonly pods: readonly Pod[]
}

const OWN_NAME = 'kubernetes.io/job-controller'

const isOurs = ({ spec: { managedBy = OWN_NAME } }: Job): boolean => managedBy === OWN_NAME
export const endedCondition = (job: Job): CoreCondition | undefined => trueCondition(job, 'Complete', 'Failed')
export const isRunning = (job: Job): boolean => isOurs(job) && !isDeleting(job) && endedCondition(job) === undefined

export function planJob({ job, pods }: ObservedJob, now: number): Plan<'Job' | 'Pod'> {
  if (!isRunning(job)) return planExpiry(job, now)
  const progress = progressOf(job, pods, now)
  const verdict = trueCondition(job, 'SuccessCriteriaMet', 'FailureTarget') ?? verdictOf(progress)
  if (verdict === undefined) return runJob(progress)
  return pods.every(isFinished) ? endJob(progress, verdict) : windDown(progress, verdict)
}

/** Removes the tracking finalizer from a pod whose Job has finished or was deleted, and so will never count the pod. */
export function planReleasedPod({ pod, job }: { readonly pod: Pod; readonly job: Job | undefined }): Plan {
  return job !== undefined && (isRunning(job) || !isOurs(job)) ? NOTHING : { actions: untrack(pod), notes: [] }
}

function planExpiry(job: Job, now: number): Plan<'Job'> {
  const { ttlSecondsAfterFinished: ttl } = job.spec
  const endedAt = parseTimestamp(endedCondition(job)?.lastTransitionTime)
  if (ttl === undefined || endedAt === undefined || isDeleting(job)) return NOTHING
  const left = endedAt + ttl * 1000 - now
  return left > 0
    ? { ...NOTHING, requeueAfterMs: left }
    : { actions: [{ kind: 'Delete', type: JOBS, object: job }], notes: [] }
}

function runJob(progress: Progress): Plan<'Pod'> {
  const { job, pods, toReplace, now } = progress
  const { actions, requeueAfterMs } = planPods(progress)
  const countable = pods.filter((pod) => toReplace.get(indexOf(pod)) !== pod)
  const status = { ...statusOf(progress, countable), ...suspension(progress) }
  const created = actions.filter(({ kind }) => kind === 'Create').length
  return {
    actions: [...untrackListed(job, countable), ...actions],
    notes:
      created === 0
        ? []
        : [{ type: 'Normal', reason: 'SuccessfulCreate', message: `Created ${plural(created, 'pod')}` }],
    status,
    statusIfRefused: () => status,
    requeueAfterMs: earliest(requeueAfterMs, deadlineInMs(job, now)),
  }
}

const SUSPENDED = { type: 'Suspended', status: 'True', reason: 'JobSuspended', message: 'Job suspended' }
const RESUMED = { type: 'Suspended', status: 'False', reason: 'JobResumed', message: 'Job resumed' }

function suspension({ job, now }: Progress): object {
  const { conditions } = job.status ?? {}
  if (job.spec.suspend) return { startTime: undefined, conditions: withCondition(conditions, SUSPENDED, now) }
  return trueCondition(job, 'Suspended') ? { conditions: withCondition(conditions, RESUMED, now) } : {}
}

/**
 * Stops the pods of a Job whose outcome is decided. The condition in `verdict` is stored before any pod is deleted,
 * because a pod may be the only evidence for that outcome.
 */
function windDown(progress: Progress, verdict: CoreCondition): Plan<'Pod'> {
  const { job, pods, active, now } = progress
  const stop = (object: Pod): Action<'Pod'>[] =>
    verdict.type === 'FailureTarget' ? [{ kind: 'Delete', type: PODS, object }] : stopPod(object)
  return {
    actions: trueCondition(job, verdict.type) ? [...untrackListed(job, pods), ...active.flatMap(stop)] : [],
    notes: [],
    status: { ...statusOf(progress, pods), conditions: withCondition(job.status?.conditions, verdict, now) },
  }
}

/**
 * Marks the Job as Complete or Failed. This final status counts all pods at once, and `planReleasedPod` removes their
 * finalizers afterwards.
 */
function endJob(progress: Progress, verdict: CoreCondition): Plan {
  const { job, pods, succeeded, now } = progress
  const { type, reason = '', message = '' } = verdict
  const isFailure = type === 'FailureTarget'
  const announced = withCondition(job.status?.conditions, verdict, now)
  return {
    actions: [],
    notes: [
      isFailure
        ? { type: 'Warning', reason, message }
        : { type: 'Normal', reason: 'Completed', message: 'Job completed' },
    ],
    status: {
      ...statusOf(progress, pods),
      succeeded,
      failed: tally(job, pods, 'failed').total,
      uncountedTerminatedPods: {},
      completionTime: isFailure ? undefined : formatTimestamp(now),
      conditions: withCondition(announced, { ...verdict, type: isFailure ? 'Failed' : 'Complete' }, now),
    },
  }
}

function statusOf(progress: Progress, countable: readonly Pod[]): object {
  const { job, pods, active, completedIndexes, failedIndexes, now } = progress
  const succeeded = tally(job, countable, 'succeeded')
  const failed = tally(job, countable, 'failed')
  const uncounted = Object.entries({ succeeded: succeeded.uncounted, failed: failed.uncounted })
  return {
    ...job.status,
    active: active.length,
    ready: active.filter(isReady).length,
    terminating: pods.filter(isTerminating).length,
    succeeded: progress.succeeded - (isIndexed(job) ? 0 : succeeded.uncounted.length),
    failed: failed.total - failed.uncounted.length,
    completedIndexes: formatRanges(completedIndexes) || undefined,
    failedIndexes: job.spec.backoffLimitPerIndex === undefined ? undefined : formatRanges(failedIndexes),
    startTime: job.status?.startTime ?? formatTimestamp(now),
    uncountedTerminatedPods: Object.fromEntries(uncounted.filter(([, uids]) => uids.length > 0)),
  }
}
