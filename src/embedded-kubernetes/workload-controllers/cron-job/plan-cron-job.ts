/**
 * Plans a CronJob. Finished Jobs beyond the history limits are deleted. A Job is created for the latest due run, unless
 * the CronJob is suspended or being deleted, the starting deadline has passed, or the concurrency policy forbids it.
 */

import { CRON_JOBS, type CronJob, JOBS, type Job } from '../../../api/builtin/batch.ts'
import { type Draft, isDeleting } from '../../../api/resource.ts'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import { type Action, NOTHING, type Note, type Plan } from '../engine/plan.ts'
import { endedCondition } from '../job/plan-job.ts'
import { ownerReferenceTo } from '../objects/pods.ts'
import { localTimestamp, runsOf } from './schedule.ts'

export interface ObservedCronJob {
  readonly cronJob: CronJob
  /** The Jobs that the CronJob controls. */
  readonly jobs: readonly Job[]
}

/** The longest delay before the next reconcile. A timer overflows on a very long delay, such as the wait for a yearly run. */
const MAX_WAIT_MS = 3_600_000
const SCHEDULED_AT = 'batch.kubernetes.io/cronjob-scheduled-timestamp'

export function planCronJob(observed: ObservedCronJob, now: number): Plan<'Job'> {
  const { cronJob, jobs } = observed
  const { suspend, successfulJobsHistoryLimit = 3, failedJobsHistoryLimit = 1 } = cronJob.spec
  const run = suspend || isDeleting(cronJob) ? NOTHING : planRun(observed, now)
  const surplus = [
    ...newestFirst(jobs, 'Complete').slice(successfulJobsHistoryLimit),
    ...newestFirst(jobs, 'Failed').slice(failedJobsHistoryLimit),
  ]
  const actions = [...surplus.map(deleteJob), ...run.actions]
  const deleted = actions.flatMap((action) => (action.kind === 'Delete' ? [action.object.metadata] : []))
  const active = activeOf(observed).filter(({ metadata }) => !deleted.includes(metadata))
  const deletions = deleted.map(({ name }) => normal('SuccessfulDelete', `Deleted job ${name}`))
  return {
    ...run,
    actions,
    notes: [...whatHappened(observed), ...deletions, ...run.notes],
    status: { ...statusOf(observed, active), ...run.status },
  }
}

function newestFirst(jobs: readonly Job[], outcome: 'Complete' | 'Failed'): Job[] {
  const order = ({ metadata, status }: Job): string => `${status?.startTime ?? 'never'} ${metadata.name}`
  return jobs
    .filter((job) => !isDeleting(job) && endedCondition(job)?.type === outcome)
    .sort((a, b) => (order(a) < order(b) ? 1 : -1))
}

const nameOfRun = ({ metadata }: CronJob, due: number): string => `${metadata.name}-${Math.floor(due / 60_000)}`

/**
 * Reports whether the schedule created the Job. A Job that a user created, as with `kubectl create job --from`, counts
 * towards the history limits but is not an active run.
 */
function isRun(cronJob: CronJob, { metadata }: Job): boolean {
  const due = parseTimestamp(metadata.annotations?.[SCHEDULED_AT])
  return due !== undefined && metadata.name === nameOfRun(cronJob, due)
}

/**
 * Returns the CronJob's unfinished Jobs, oldest first. A Job that is being deleted may still have pods, so it counts
 * for as long as `status.active` lists it. A Job that `concurrencyPolicy: Replace` deletes leaves that list at once.
 */
function activeOf({ cronJob, jobs }: ObservedCronJob): Job[] {
  const isListed = (job: Job) => cronJob.status?.active?.some(({ uid }) => uid === job.metadata.uid)
  return jobs
    .filter((job) => endedCondition(job) === undefined && (isListed(job) || (isRun(cronJob, job) && !isDeleting(job))))
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
}

function whatHappened({ cronJob, jobs }: ObservedCronJob): Note[] {
  return (cronJob.status?.active ?? []).flatMap(({ name, uid }) => {
    const job = jobs.find(({ metadata }) => metadata.uid === uid)
    if (job === undefined) return normal('MissingJob', `The active job ${name} is gone`)
    const outcome = endedCondition(job)?.type
    return outcome === undefined ? [] : normal('SawCompletedJob', `The job ${name} has ended as ${outcome}`)
  })
}

const deleteJob = (object: Job): Action<'Job'> => ({ kind: 'Delete', type: JOBS, object })
const normal = (reason: string, message: string): Note => ({ type: 'Normal', reason, message })
const onlyNote = (note: Note): Plan => ({ actions: [], notes: [note] })

function planRun(observed: ObservedCronJob, now: number): Plan<'Job'> {
  const { metadata, spec, status } = observed.cronJob
  let runs: ReturnType<typeof runsOf>
  try {
    runs = runsOf(spec, parseTimestamp(status?.lastScheduleTime ?? metadata.creationTimestamp) ?? now, now)
  } catch (error) {
    return onlyNote({ type: 'Warning', reason: 'UnparseableSchedule', message: `${spec.schedule}: ${error}` })
  }
  const requeueAfterMs = runs.next === undefined ? undefined : Math.min(runs.next - now, MAX_WAIT_MS)
  return { ...(runs.due === undefined ? NOTHING : startRun(observed, runs.due, now)), requeueAfterMs }
}

function startRun(observed: ObservedCronJob, due: number, now: number): Plan<'Job'> {
  const { cronJob, jobs } = observed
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
  const active = activeOf(observed)
  if (concurrencyPolicy === 'Forbid' && active.length > 0) {
    return onlyNote(normal('JobAlreadyActive', 'An earlier Job is still active and the concurrency policy is Forbid'))
  }
  return {
    actions: [
      ...(concurrencyPolicy === 'Replace' ? active.map(deleteJob) : []),
      { kind: 'Create', type: JOBS, object },
    ],
    notes: [normal('SuccessfulCreate', `Created job ${object.metadata.name}`)],
    status,
  }
}

/**
 * Builds the Job for the run that is due. It is named after the minute of the run, so that a repeated reconcile cannot
 * start the run twice.
 */
function renderJob(cronJob: CronJob, due: number): Draft<Job> {
  const { namespace = '' } = cronJob.metadata
  const { metadata, spec } = cronJob.spec.jobTemplate
  return {
    metadata: {
      name: nameOfRun(cronJob, due),
      namespace,
      labels: { ...metadata?.labels },
      annotations: { ...metadata?.annotations, [SCHEDULED_AT]: localTimestamp(due, cronJob.spec.timeZone) },
      ownerReferences: [ownerReferenceTo(CRON_JOBS, cronJob)],
    },
    spec,
  }
}

function statusOf({ cronJob, jobs }: ObservedCronJob, active: readonly Job[]): object {
  const references = active.map(
    ({ metadata: { name, namespace, uid, resourceVersion } }) =>
      cronJob.status?.active?.find((listed) => listed.uid === uid) ?? {
        apiVersion: 'batch/v1',
        kind: JOBS.kind,
        name,
        namespace,
        uid,
        resourceVersion,
      },
  )
  const successes = [cronJob.status?.lastSuccessfulTime, ...jobs.map(({ status }) => status?.completionTime)]
  return {
    ...cronJob.status,
    active: references.length > 0 ? references : undefined,
    lastSuccessfulTime: successes
      .filter((time) => time !== undefined)
      .sort()
      .at(-1),
  }
}
