/**
 * Plans a CronJob: deletes finished Jobs beyond the history limits and creates a Job for the latest due run, unless the
 * CronJob is suspended, the starting deadline has passed, or the concurrency policy forbids it.
 */

import { CRON_JOBS, type CronJob, JOBS, type Job } from '../../api/builtin/batch.ts'
import { type Draft, isDeleting } from '../../api/resource.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import { type Action, NOTHING, type Note, type Plan } from '../engine/plan.ts'
import { endedCondition } from '../job/plan-job.ts'
import { ownerReferenceTo } from '../objects/pods.ts'
import { runsOf } from './schedule.ts'

export interface ObservedCronJob {
  readonly cronJob: CronJob
  /** The Jobs that it controls. */
  readonly jobs: readonly Job[]
}

/** A timer cannot wait for a yearly run in one go. */
const LONGEST_WAIT_MS = 3_600_000

export function planCronJob(observed: ObservedCronJob, now: number): Plan {
  const { cronJob, jobs } = observed
  if (isDeleting(cronJob)) return NOTHING
  const { suspend, successfulJobsHistoryLimit = 3, failedJobsHistoryLimit = 1 } = cronJob.spec
  const run = suspend ? NOTHING : planRun(observed, now)
  const surplus = [
    ...newestFirst(jobs, 'Complete').slice(successfulJobsHistoryLimit),
    ...newestFirst(jobs, 'Failed').slice(failedJobsHistoryLimit),
  ]
  return {
    ...run,
    actions: [...surplus.map(deleteJob), ...run.actions],
    status: { ...statusOf(observed), ...run.status },
  }
}

/** @param outcome if undefined, selects the Jobs that are still active */
function newestFirst(jobs: readonly Job[], outcome: 'Complete' | 'Failed' | undefined): Job[] {
  const created = ({ metadata }: Job) => parseTimestamp(metadata.creationTimestamp) ?? 0
  return jobs
    .filter((job) => !isDeleting(job) && endedCondition(job)?.type === outcome)
    .sort((a, b) => created(b) - created(a))
}

const deleteJob = (object: Job): Action => ({ kind: 'Delete', type: JOBS, object })
const onlyNote = (note: Note): Plan => ({ actions: [], notes: [note] })

function planRun(observed: ObservedCronJob, now: number): Plan {
  const { metadata, spec, status } = observed.cronJob
  let runs: ReturnType<typeof runsOf>
  try {
    runs = runsOf(spec, parseTimestamp(status?.lastScheduleTime ?? metadata.creationTimestamp) ?? now, now)
  } catch (error) {
    return onlyNote({ type: 'Warning', reason: 'UnparseableSchedule', message: `${spec.schedule}: ${error}` })
  }
  const requeueAfterMs = runs.next === undefined ? undefined : Math.min(runs.next - now, LONGEST_WAIT_MS)
  return { ...(runs.due === undefined ? NOTHING : startRun(observed, runs.due, now)), requeueAfterMs }
}

function startRun({ cronJob, jobs }: ObservedCronJob, due: number, now: number): Plan {
  const { concurrencyPolicy, startingDeadlineSeconds = Number.POSITIVE_INFINITY } = cronJob.spec
  const object = renderJob(cronJob, due)
  const status = { lastScheduleTime: formatTimestamp(due) }
  if (jobs.some(({ metadata }) => metadata.name === object.metadata.name)) return { ...NOTHING, status }
  if (now - due > startingDeadlineSeconds * 1000) {
    return onlyNote({
      type: 'Warning',
      reason: 'MissSchedule',
      message: `Missed the run of ${status.lastScheduleTime}`,
    })
  }
  const active = newestFirst(jobs, undefined)
  if (concurrencyPolicy === 'Forbid' && active.length > 0) {
    const message = 'An earlier Job is still active and the concurrency policy is Forbid'
    return onlyNote({ type: 'Normal', reason: 'JobAlreadyActive', message })
  }
  return {
    actions: [
      ...(concurrencyPolicy === 'Replace' ? active.map(deleteJob) : []),
      { kind: 'Create', type: JOBS, object },
    ],
    notes: [{ type: 'Normal', reason: 'SuccessfulCreate', message: `Created job ${object.metadata.name}` }],
    status,
  }
}

/** Named after the minute of its run, so that a repeated pass cannot start it twice. */
function renderJob(cronJob: CronJob, due: number): Draft<Job> {
  const { name, namespace = '' } = cronJob.metadata
  const { metadata, spec } = cronJob.spec.jobTemplate
  return {
    metadata: {
      name: `${name}-${Math.floor(due / 60_000)}`,
      namespace,
      labels: { ...metadata?.labels },
      annotations: {
        ...metadata?.annotations,
        'batch.kubernetes.io/cronjob-scheduled-timestamp': formatTimestamp(due),
      },
      ownerReferences: [ownerReferenceTo(CRON_JOBS, cronJob)],
    },
    spec,
  }
}

function statusOf({ cronJob, jobs }: ObservedCronJob): object {
  const active = newestFirst(jobs, undefined).map(({ metadata: { name, namespace, uid } }) => ({
    apiVersion: 'batch/v1',
    kind: JOBS.kind,
    name,
    namespace,
    uid,
  }))
  const successes = [cronJob.status?.lastSuccessfulTime, ...jobs.map(({ status }) => status?.completionTime)]
  return {
    ...cronJob.status,
    active: active.length > 0 ? active : undefined,
    lastSuccessfulTime: successes
      .filter((time) => time !== undefined)
      .sort()
      .at(-1),
  }
}
