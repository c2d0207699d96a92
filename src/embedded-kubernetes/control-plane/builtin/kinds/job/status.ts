/** Validates the status of a Job, which a third-party controller may write. */

import { type Field, unique } from '../../validation/field.ts'
import { validateCounters } from '../../validation/status.ts'
import { countIndexes } from './spec.ts'

export const hasCondition = (job: Field, type: string, status = 'True'): boolean =>
  job.items('status.conditions').some((one) => one.get('type').text === type && one.get('status').text === status)

/** A terminal condition of a Job, and the interim condition that must be True with it. `FAILURE` is the same kind of pair. */
const SUCCESS = ['Complete', 'SuccessCriteriaMet'] as const
const FAILURE = ['Failed', 'FailureTarget'] as const

const uncountedOf = (status: Field): Field[] => status.get('uncountedTerminatedPods').items('succeeded', 'failed')

export function validateJobStatus(job: Field): void {
  const status = job.get('status')
  validateCounters(job)
  unique(uncountedOf(status))
  validateOutcome(job)
  validateCompletionTime(job)
  if (hasCondition(job, 'Complete') || hasCondition(job, 'Failed')) validateFinished(job)
  if (job.get('spec.completionMode').text !== 'Indexed')
    status
      .get('completedIndexes')
      .ifSet((list) => list.invalid('cannot set non-empty completedIndexes when non-indexed completion mode'))
  if (!job.get('spec.backoffLimitPerIndex').isSet)
    status
      .get('failedIndexes')
      .ifSet((list) => list.invalid('cannot set non-null failedIndexes when backoffLimitPerIndex is null'))
  status.get('ready').atMost(status.get('active').or(0).number, 'cannot set more ready pods than active')
  for (const name of ['completedIndexes', 'failedIndexes'])
    countIndexes(status, name, job.get('spec.completions').number)
}

function validateOutcome(job: Field): void {
  const conditions = job.get('status.conditions')
  const holds = (type: string) => hasCondition(job, type)
  const success = SUCCESS.find(holds)
  const failure = FAILURE.find(holds)
  if (success && failure) conditions.wrong(`cannot set ${success}=True and ${failure}=true conditions`)
  for (const [final, announced] of [SUCCESS, FAILURE])
    if (holds(final) && !holds(announced))
      conditions.wrong(`cannot set ${final}=True condition without the ${announced}=true condition`)
}

function validateCompletionTime(job: Field): void {
  const time = job.get('status.completionTime')
  if (hasCondition(job, 'Complete')) time.required('completionTime is required for Complete jobs')
  else if (time.isSet) time.invalid('cannot set completionTime when there is no Complete=True condition')
  if (secondAt(job, time.path) < secondAt(job, 'status.startTime'))
    time.invalid('must be equal to or after `startTime`')
}

/** Returns the timestamp at `path` in whole seconds, because Go clients drop the fraction of a second when they write a time back. */
const secondAt = (job: Field, path: string): number => Math.floor(Date.parse(job.get(path).text) / 1000)

function validateFinished(job: Field): void {
  const status = job.get('status')
  for (const name of ['active', 'terminating']) status.get(name).atMost(0, `${name}>0 is invalid for finished job`)
  if (job.get('spec.suspend').value !== true || job.get('spec.completions').value !== 0)
    status.get('startTime').required('startTime is required for finished job')
  if (uncountedOf(status).length > 0) status.get('uncountedTerminatedPods').invalid('must be empty for finished job')
}

export function validateJobProgress(job: Field, old: Field): void {
  for (const type of [...SUCCESS, ...FAILURE])
    if (hasCondition(old, type) && !hasCondition(job, type))
      job.get('status.conditions').wrong(`cannot disable the terminal ${type}=True condition`)
  const spec = job.get('spec')
  const isElastic =
    spec.get('completionMode').text === 'Indexed' && spec.get('completions').value === spec.get('parallelism').value
  for (const name of isElastic ? ['failed'] : ['failed', 'succeeded'])
    job.get('status').get(name).or(0).atLeast(old.get('status').get(name).number, `cannot decrease the ${name} counter`)
  validateTimesKept(job, old)
}

function validateTimesKept(job: Field, old: Field): void {
  const start = job.get('status.startTime')
  const end = job.get('status.completionTime')
  const hasMoved = ({ path }: Field) => old.get(path).isSet && secondAt(job, path) !== secondAt(old, path)
  if (end.isSet && hasMoved(end)) job.keeps(old, end.path)
  const isResuming = hasCondition(old, 'Suspended') && hasCondition(job, 'Suspended', 'False')
  if (hasMoved(start) && !isResuming && job.get('spec.suspend').value !== true)
    start.invalid('field is immutable for unsuspended job once set')
}
