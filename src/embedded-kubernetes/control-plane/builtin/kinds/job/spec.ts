/** Validates the spec of a Job, and of a CronJob's job template. */

import { quoteGo } from '../../../../../base/quote-go.ts'
import { type Field, unique } from '../../validation/field.ts'
import { prefixedPath, qualifiedName } from '../../validation/syntax.ts'
import { validatePodTemplate } from '../pod-template.ts'

const MAX_INDEXES = 100_000

const MANY_COMPLETIONS = 100_000
const MAX_WITH_MANY = 10_000

export function validateJobSpec(spec: Field): void {
  spec.notNegative('parallelism', 'completions', 'activeDeadlineSeconds', 'backoffLimit', 'ttlSecondsAfterFinished')
  spec.notNegative('backoffLimitPerIndex', 'maxFailedIndexes')
  spec.get('completionMode').oneOf('NonIndexed', 'Indexed')
  spec.get('podReplacementPolicy').oneOf('Failed', 'TerminatingOrFailed')
  spec.get('managedBy').is(prefixedPath)
  spec.onWrite.get('managedBy').atMostBytes(63)
  if (spec.get('maxFailedIndexes').isSet)
    spec.get('backoffLimitPerIndex').required('when maxFailedIndexes is specified')
  if (spec.get('completionMode').text === 'Indexed') validateIndexed(spec)
  else
    for (const field of spec.present('backoffLimitPerIndex', 'maxFailedIndexes', 'successPolicy'))
      field.invalid('requires indexed completion mode')
  if (spec.get('podFailurePolicy').isSet) validateFailurePolicy(spec)
  validatePodTemplate(spec.get('template'))
  const restart = spec.get('template.spec.restartPolicy')
  // `Always` is the default restart policy, so the user may have set nothing. It is therefore reported as a missing value.
  if (restart.text === 'Always') restart.missing('valid values: "OnFailure", "Never"')
  else restart.oneOf('OnFailure', 'Never')
}

function validateIndexed(spec: Field): void {
  const completions = spec.get('completions')
  const parallelism = spec.get('parallelism')
  const maxFailed = spec.get('maxFailedIndexes')
  completions.required('when completion mode is Indexed')
  parallelism.atMost(MAX_INDEXES, `must be less than or equal to ${MAX_INDEXES} when completion mode is Indexed`)
  maxFailed.atMost(completions.number, 'must be less than or equal to completions')
  if (spec.get('successPolicy').isSet) validateSuccessPolicy(spec.onWrite)
  if (!(completions.number > MANY_COMPLETIONS && spec.get('backoffLimitPerIndex').isSet)) return
  maxFailed.onWrite.required(`must be specified when completions is above ${MANY_COMPLETIONS}`)
  const detail = `must be less than or equal to ${MAX_WITH_MANY} when completions are above ${MANY_COMPLETIONS} and used with backoff limit per index`
  for (const count of [parallelism, maxFailed]) count.onWrite.atMost(MAX_WITH_MANY, detail)
}

function validateFailurePolicy(spec: Field): void {
  const restart = spec.get('template.spec.restartPolicy')
  if (restart.text === 'OnFailure') restart.invalid('only "Never" is supported when podFailurePolicy is specified')
  const names = new Set(
    spec.items('template.spec.containers', 'template.spec.initContainers').map((one) => one.get('name').text),
  )
  spec.onWrite.get('podReplacementPolicy').oneOf('Failed')
  spec.onWrite.get('podFailurePolicy.rules').atMostItems(20)
  for (const rule of spec.items('podFailurePolicy.rules')) validateFailureRule(rule, spec, names)
}

function validateFailureRule(rule: Field, spec: Field, containers: ReadonlySet<string>): void {
  const action = rule.get('action')
  action.oneOf('Count', 'FailIndex', 'FailJob', 'Ignore')
  if (action.text === 'FailIndex' && !spec.get('backoffLimitPerIndex').isSet)
    action.onWrite.invalid('requires the backoffLimitPerIndex to be set')
  rule.onWrite.get('onPodConditions').atMostItems(20)
  rule.get('onExitCodes').ifSet((codes) => validateExitCodes(codes, containers))
  for (const condition of rule.items('onPodConditions')) {
    condition.get('type').is(qualifiedName)
    condition.get('status').oneOf('False', 'True', 'Unknown')
  }
  const count = rule.present('onExitCodes', 'onPodConditions').filter(({ isEmpty }) => !isEmpty).length
  if (count === 0) rule.wrong('specifying one of OnExitCodes and OnPodConditions is required')
  if (count > 1) rule.wrong('specifying both OnExitCodes and OnPodConditions is not supported')
}

function validateExitCodes(codes: Field, containers: ReadonlySet<string>): void {
  const operator = codes.get('operator')
  const name = codes.get('containerName')
  const values = codes.items('values')
  operator.oneOf('In', 'NotIn')
  if (name.isSet && !containers.has(name.text))
    name.invalid('must be one of the container or initContainer names in the pod template')
  if (values.length === 0) codes.get('values').invalid('at least one value is required')
  if (operator.text === 'In') values.find(({ value }) => value === 0)?.invalid('must not be 0 for the In operator')
  unique(values)
  const list = codes.onWrite.get('values')
  list.atMostItems(255)
  if (values.some((code, index) => code.number < Number(values[index - 1]?.value))) list.invalid('must be ordered')
}

function validateSuccessPolicy(spec: Field): void {
  const completions = spec.get('completions').number
  spec
    .get('successPolicy.rules')
    .required('at least one rules must be specified when the successPolicy is specified')
    ?.atMostItems(20)
  for (const rule of spec.items('successPolicy.rules')) {
    if (rule.keys().length === 0) rule.missing('at least one of succeededCount or succeededIndexes must be specified')
    const count = rule.get('succeededCount')
    const total = countIndexes(rule, 'succeededIndexes', completions)
    count.atLeast(0)
    count.atMost(completions, `must be less than or equal to ${completions} (the number of specified completions)`)
    if (rule.get('succeededIndexes').isSet)
      count.atMost(
        total,
        `must be less than or equal to ${total} (the number of indexes in the specified succeededIndexes field)`,
      )
  }
}

/** Returns the number of indexes in a list such as `1,3-5`. If the list is invalid, reports its first error and returns 0. */
export function countIndexes(owner: Field, name: string, completions: number): number {
  const list = owner.get(name)
  let total = 0
  let previous = -1
  for (const range of list.isEmpty ? [] : list.text.split(',')) {
    const fault = rangeFault(range, previous, completions)
    if (fault !== undefined) {
      list.invalid(`error parsing ${name}: ${fault}`)
      return 0
    }
    const [first = 0, last = first] = range.split('-').map(Number)
    total += last - first + 1
    previous = last
  }
  return total
}

function rangeFault(range: string, before: number, completions: number): string | undefined {
  const bounds = range.split('-')
  if (bounds.length > 2)
    return `the fragment ${quoteGo(range)} violates the requirement that an index interval can have at most two parts separated by '-'`
  let previous = before
  for (const bound of bounds) {
    if (!/^\+?\d+$/.test(bound)) return `cannot convert string to integer for index: ${quoteGo(bound)}`
    if (Number(bound) >= completions) return `too large index: ${quoteGo(bound)}`
    if (Number(bound) <= previous) return `non-increasing order, previous: ${previous}, current: ${Number(bound)}`
    previous = Number(bound)
  }
  return undefined
}
