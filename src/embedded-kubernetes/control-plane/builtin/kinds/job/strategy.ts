/** Defaults and validates Jobs, generates their selector, and restricts their updates [k8s batch/v1]. */

import type { StoredObject, Strategy } from '../../../registry/resource-definition.ts'
import { equalJson } from '../../../schema/json.ts'
import { at, ensureFields, except, type Fields, isFields, listAt, setDefault } from '../../fields.ts'
import { type Field, IMMUTABLE } from '../../validation/field.ts'
import { selects, validateSelector, validateTemplateLabels } from '../../validation/labels.ts'
import { dnsLabel } from '../../validation/syntax.ts'
import { defaultPodTemplate, keepHostPorts } from '../pod/defaults.ts'
import { validateJobSpec } from './spec.ts'
import { hasCondition, validateJobProgress, validateJobStatus } from './status.ts'

/** The prefix of the labels on a Job's pods. Each label is also set without the prefix, for older clients. */
const PREFIX = 'batch.kubernetes.io/'
const UID_LABELS = ['controller-uid', `${PREFIX}controller-uid`]
const NAME_LABELS = ['job-name', `${PREFIX}job-name`]

export const jobStrategy: Strategy = {
  prepareForCreate(job) {
    generateSelector(job)
    inheritLabels(job)
  },
  prepareForUpdate(job, old) {
    keepHostPorts(job, old)
    inheritLabels(job)
  },
  prepareForStatus: inheritLabels,
  defaults(job) {
    const spec = ensureFields(job, 'spec')
    defaultJobSpec(spec)
    setDefault(spec, 'manualSelector', false)
  },
  validate(job) {
    const spec = job.get('spec')
    validateJobSpec(spec)
    validateSelector(spec.get('selector'))
    if (spec.get('selector').required() && spec.get('manualSelector').value !== true) validateGenerated(job)
    validateTemplateLabels(spec)
    validateHostnames(job.onWrite)
  },
  validateUpdate(job, old) {
    validateCompletions(job.get('spec'), old.get('spec'))
    job.keeps(old, 'spec.selector')
    validateTemplateUpdate(job, old)
    for (const name of ['completionMode', 'podFailurePolicy', 'backoffLimitPerIndex', 'managedBy', 'successPolicy'])
      job.keeps(old, `spec.${name}`)
  },
  validateStatus: validateJobStatus,
  validateStatusUpdate: validateJobProgress,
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
export function defaultJobTemplate(spec: Fields): void {
  for (const rule of listAt(spec, 'podFailurePolicy.rules')) {
    for (const condition of listAt(rule, 'onPodConditions').filter(isFields)) condition['status'] ||= 'True'
  }
  defaultPodTemplate(spec)
}

/** Adds the Job's name and UID to the labels of its pod template, and selects pods by that UID, unless `manualSelector` is true. */
function generateSelector(job: StoredObject): void {
  const spec = ensureFields(job, 'spec')
  if (spec['manualSelector'] === true) return
  const labels = ensureFields(ensureFields(ensureFields(spec, 'template'), 'metadata'), 'labels')
  for (const name of NAME_LABELS) setDefault(labels, name, job.metadata.name)
  for (const name of UID_LABELS) setDefault(labels, name, job.metadata.uid)
  const selector = ensureFields(ensureFields(spec, 'selector'), 'matchLabels')
  setDefault(selector, `${PREFIX}controller-uid`, job.metadata.uid)
}

/** Copies the labels of the pod template to a Job that has no labels. */
function inheritLabels(job: StoredObject): void {
  const labels = at(job, 'spec.template.metadata.labels')
  if (isFields(labels)) job.metadata.labels ??= { ...(labels as Record<string, string>) }
}

function validateGenerated(job: Field): void {
  const selector = job.get('spec.selector')
  const labels = job.get('spec.template.metadata.labels')
  const expected: Record<string, string> = {
    ...Object.fromEntries(UID_LABELS.map((label) => [label, job.get('metadata.uid').text])),
    ...Object.fromEntries(NAME_LABELS.map((label) => [label, job.get('metadata.name').text])),
  }
  for (const [label, value] of Object.entries(expected))
    if (labels.entry(label).value !== value) labels.entry(label).with(labels.value).invalid(`must be '${value}'`, {})
  if (!selects(selector.value, expected)) selector.invalid('`selector` not auto-generated')
}

function validateHostnames(job: Field): void {
  const spec = job.get('spec')
  const name = job.get('metadata.name')
  const last = spec.get('completions').number - 1
  if (spec.get('completionMode').text === 'Indexed' && last >= 0 && dnsLabel(`${name.text}-${last}`).length > 0)
    name.invalid(`will not able to create pod with invalid DNS label: ${name.text}-${last}`)
}

/** Checks a change of `completions`, which only an Indexed Job allows, and only if the new value equals `parallelism`. */
function validateCompletions(spec: Field, old: Field): void {
  const completions = spec.get('completions')
  if (spec.get('completionMode').text !== 'Indexed') spec.keeps(old, 'completions')
  else if (completions.isSet && spec.differs(old, 'completions') && completions.value !== spec.get('parallelism').value)
    completions.invalid('can only be modified in tandem with spec.parallelism')
}

/**
 * Checks that an update leaves the pod template unchanged. While a Job is suspended and has no active pods, its pods'
 * labels, annotations, scheduling constraints and resources may change, which queueing systems rely on.
 */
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
