/** Jobs and CronJobs [k8s batch/v1]. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { invalidError, notSupportedError, requiredError } from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import type { FieldError } from '../../schema/schema.ts'
import { canonicalZone, scheduleFault } from '../cron-schedule.ts'
import {
  at,
  ensureFields,
  except,
  type Fields,
  fieldsAt,
  isFields,
  listAt,
  numberAt,
  setDefault,
  textAt,
} from '../fields.ts'
import { checking, comparing, errorsOf, type Field, IMMUTABLE } from '../validation/field.ts'
import { validateJobPolicies } from '../validation/job-policies.ts'
import { hasCondition, validateJobProgress, validateJobStatus } from '../validation/job-status.ts'
import { validatePodTemplate } from '../validation/pod-spec.ts'
import { labelSelector, notNegative, oneOf, selectorMatches, unchanged } from './checks.ts'
import { defaultPodTemplate } from './pod-spec-defaults.ts'

/** The labels that select a Job's pods. Older clients use the unprefixed ones. */
const PREFIX = 'batch.kubernetes.io/'
const UID_LABELS = ['controller-uid', `${PREFIX}controller-uid`]
const NAME_LABELS = ['job-name', `${PREFIX}job-name`]

export const jobStrategy: Strategy = {
  prepareForCreate(job) {
    generateSelector(job)
    inheritLabels(job)
  },
  prepareForUpdate: inheritLabels,
  prepareForStatus: inheritLabels,
  defaults(job) {
    const spec = ensureFields(job, 'spec')
    defaultJobSpec(spec)
    setDefault(spec, 'manualSelector', false)
  },
  validate: (job) => [
    ...validateJobSpec(at(job, 'spec'), 'spec'),
    ...labelSelector(at(job, 'spec.selector'), 'spec.selector'),
    ...validateSelector(job),
  ],
  validateUpdate: validateJobUpdate,
  validateStatus: checking(validateJobStatus),
  validateStatusUpdate: comparing(validateJobProgress),
}

function defaultJobSpec(spec: Fields): void {
  if (spec['completions'] === undefined && spec['parallelism'] === undefined) spec['completions'] = 1
  setDefault(spec, 'parallelism', 1)
  setDefault(spec, 'backoffLimit', spec['backoffLimitPerIndex'] === undefined ? 6 : 2_147_483_647)
  setDefault(spec, 'completionMode', 'NonIndexed')
  setDefault(spec, 'suspend', false)
  setDefault(spec, 'podReplacementPolicy', spec['podFailurePolicy'] === undefined ? 'TerminatingOrFailed' : 'Failed')
  defaultJobTemplate(spec)
}

/** Applies the Job defaults that also apply to the template in a CronJob. */
function defaultJobTemplate(spec: Fields): void {
  for (const rule of listAt(spec, 'podFailurePolicy.rules')) {
    for (const condition of listAt(rule, 'onPodConditions').filter(isFields)) condition['status'] ||= 'True'
  }
  defaultPodTemplate(spec)
}

/** Unless `manualSelector` is set, a Job selects the pods labelled with its UID. */
function generateSelector(job: StoredObject): void {
  const spec = ensureFields(job, 'spec')
  if (spec['manualSelector'] === true) return
  const labels = ensureFields(ensureFields(ensureFields(spec, 'template'), 'metadata'), 'labels')
  for (const name of NAME_LABELS) setDefault(labels, name, job.metadata.name)
  for (const name of UID_LABELS) setDefault(labels, name, job.metadata.uid)
  const selector = ensureFields(ensureFields(spec, 'selector'), 'matchLabels')
  setDefault(selector, `${PREFIX}controller-uid`, job.metadata.uid)
}

/** A Job without labels takes those of its pods. */
function inheritLabels(job: StoredObject): void {
  const labels = at(job, 'spec.template.metadata.labels')
  if (isFields(labels)) job.metadata.labels ??= { ...(labels as Record<string, string>) }
}

const COUNTS = [
  'parallelism',
  'completions',
  'activeDeadlineSeconds',
  'backoffLimit',
  'ttlSecondsAfterFinished',
  'backoffLimitPerIndex',
  'maxFailedIndexes',
]

function validateJobSpec(spec: unknown, field: string): FieldError[] {
  const policy = textAt(spec, 'template.spec.restartPolicy')
  const indexed = textAt(spec, 'completionMode') === 'Indexed'
  return [
    ...notNegative(spec, COUNTS, `${field}.`),
    ...oneOf(spec, 'completionMode', ['NonIndexed', 'Indexed'], `${field}.`),
    ...oneOf(spec, 'podReplacementPolicy', ['Failed', 'TerminatingOrFailed'], `${field}.`),
    ...(indexed && at(spec, 'completions') === undefined
      ? [requiredError(`${field}.completions`, 'when completion mode is Indexed')]
      : []),
    ...errorsOf(validateJobPolicies, spec, field),
    ...validatePodTemplate(at(spec, 'template'), `${field}.template`),
    ...(policy === 'OnFailure' || policy === 'Never'
      ? []
      : [restartPolicyError(policy, `${field}.template.spec.restartPolicy`)]),
  ]
}

/** `Always` is a valid restart policy, but not for pods that must terminate. */
function restartPolicyError(policy: string, field: string): FieldError {
  if (policy !== 'Always') return notSupportedError(field, policy, ['OnFailure', 'Never'])
  return requiredError(field, 'valid values: "OnFailure", "Never"')
}

function validateSelector(job: StoredObject): FieldError[] {
  const selector = at(job, 'spec.selector')
  const podLabels = fieldsAt(job, 'spec.template.metadata.labels')
  const mismatch = invalidError(
    'spec.template.metadata.labels',
    podLabels,
    '`selector` does not match template `labels`',
  )
  if (!isFields(selector)) return [requiredError('spec.selector'), mismatch]
  return [
    ...(at(job, 'spec.manualSelector') === true ? [] : validateGenerated(job, selector, podLabels)),
    ...(selectorMatches(selector, podLabels) ? [] : [mismatch]),
  ]
}

function validateGenerated({ metadata }: StoredObject, selector: unknown, podLabels: Fields): FieldError[] {
  const expected: Record<string, string> = {
    ...Object.fromEntries(UID_LABELS.map((label) => [label, metadata.uid])),
    ...Object.fromEntries(NAME_LABELS.map((label) => [label, metadata.name])),
  }
  const wrong = Object.entries(expected).filter(([label, value]) => podLabels[label] !== value)
  return [
    ...wrong.map(([label, value]) =>
      invalidError(`spec.template.metadata.labels[${label}]`, podLabels, `must be '${value}'`),
    ),
    ...(selectorMatches(selector, expected)
      ? []
      : [invalidError('spec.selector', selector, '`selector` not auto-generated')]),
  ]
}

const FIXED = ['selector', 'completionMode', 'podFailurePolicy', 'backoffLimitPerIndex', 'managedBy', 'successPolicy']

function validateJobUpdate(job: StoredObject, old: StoredObject): FieldError[] {
  return [
    ...validateCompletions(job, old),
    ...unchanged(
      job,
      old,
      FIXED.slice(0, 1).map((name) => `spec.${name}`),
    ),
    ...comparing(validateTemplateUpdate)(job, old),
    ...unchanged(
      job,
      old,
      FIXED.slice(1).map((name) => `spec.${name}`),
    ),
  ]
}

/** An indexed Job may change completions together with parallelism. */
function validateCompletions(job: StoredObject, old: StoredObject): FieldError[] {
  const completions = at(job, 'spec.completions')
  if (textAt(job, 'spec.completionMode') !== 'Indexed') return unchanged(job, old, ['spec.completions'])
  if (completions === undefined || completions === at(old, 'spec.completions')) return []
  if (completions === numberAt(job, 'spec.parallelism')) return []
  return [invalidError('spec.completions', completions, 'can only be modified in tandem with spec.parallelism')]
}

/** Queueing systems may change where the pods of a suspended Job will run, and their resources. */
function validateTemplateUpdate(job: Field, old: Field): void {
  const isAtRest = !old.get('status.startTime').isSet || hasCondition(old, 'Suspended')
  const spec = job.get('spec.template.spec')
  if (old.get('spec.suspend').value !== true || !isAtRest || old.get('status.active').isSet)
    job.keeps(old, 'spec.template')
  else if (!equalJson(fixedWhileSuspended(spec.value), fixedWhileSuspended(old.get(spec.path).value)))
    spec.invalid(IMMUTABLE)
}

const fixedWhileSuspended = (spec: unknown): Fields => ({
  ...except(spec, 'nodeSelector', 'tolerations', 'schedulingGates'),
  affinity: except(at(spec, 'affinity'), 'nodeAffinity'),
  containers: listAt(spec, 'containers').map((container) => except(container, 'resources')),
  initContainers: listAt(spec, 'initContainers').map((container) => except(container, 'resources')),
})

export const cronJobStrategy: Strategy = {
  defaults(cronJob) {
    const spec = ensureFields(cronJob, 'spec')
    setDefault(spec, 'concurrencyPolicy', 'Allow')
    setDefault(spec, 'suspend', false)
    setDefault(spec, 'successfulJobsHistoryLimit', 3)
    setDefault(spec, 'failedJobsHistoryLimit', 1)
    defaultJobTemplate(ensureFields(ensureFields(spec, 'jobTemplate'), 'spec'))
  },
  validate: (cronJob) => [
    ...validateSchedule(textAt(cronJob, 'spec.schedule')),
    ...validateTimeZone(at(cronJob, 'spec.timeZone')),
    ...oneOf(cronJob, 'spec.concurrencyPolicy', ['Allow', 'Forbid', 'Replace']),
    ...notNegative(cronJob, [
      'spec.startingDeadlineSeconds',
      'spec.successfulJobsHistoryLimit',
      'spec.failedJobsHistoryLimit',
    ]),
    ...validateJobSpec(at(cronJob, 'spec.jobTemplate.spec'), 'spec.jobTemplate.spec'),
    ...errorsOf(validateGeneratedSelector, at(cronJob, 'spec.jobTemplate.spec'), 'spec.jobTemplate.spec'),
    // Its Jobs are named with a suffix of 11 characters.
    ...(cronJob.metadata.name.length > 52
      ? [invalidError('metadata.name', cronJob.metadata.name, 'must be no more than 52 characters')]
      : []),
  ],
}

function validateGeneratedSelector(spec: Field): void {
  spec.get('selector').ifSet((selector) => selector.invalid('`selector` will be auto-generated'))
  if (spec.get('manualSelector').value === true) spec.get('manualSelector').oneOf('nil', 'false')
}

function validateSchedule(schedule: string): FieldError[] {
  if (schedule === '') return [requiredError('spec.schedule')]
  if (schedule.includes('TZ')) {
    return [invalidError('spec.schedule', schedule, 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead')]
  }
  const fault = scheduleFault(schedule)
  return fault === undefined ? [] : [invalidError('spec.schedule', schedule, fault)]
}

const NO_ZONES = new Map([
  ['', 'timeZone must be nil or non-empty string'],
  ['local', 'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones'],
])

function validateTimeZone(zone: unknown): FieldError[] {
  if (typeof zone !== 'string' || canonicalZone(zone) !== undefined) return []
  return [invalidError('spec.timeZone', zone, NO_ZONES.get(zone.toLowerCase()) ?? `unknown time zone ${zone}`)]
}
