/** A Job's indexes and its pod failure policy. */

import { type Field, unique } from './field.ts'
import { prefixedPath, qualifiedName } from './syntax.ts'

const MAX_INDEXES = 100_000

export function validateJobPolicies(spec: Field): void {
  spec.get('managedBy').is(prefixedPath)
  const maxFailed = spec.get('maxFailedIndexes')
  if (maxFailed.isSet) spec.get('backoffLimitPerIndex').required('when maxFailedIndexes is specified')
  if (spec.get('completionMode').text === 'Indexed') {
    spec
      .get('parallelism')
      .atMost(MAX_INDEXES, `must be less than or equal to ${MAX_INDEXES} when completion mode is Indexed`)
    maxFailed.atMost(spec.get('completions').number, 'must be less than or equal to completions')
  } else {
    for (const field of spec.present('backoffLimitPerIndex', 'maxFailedIndexes', 'successPolicy'))
      field.invalid('requires indexed completion mode')
  }
  if (spec.get('podFailurePolicy').isSet) validateFailurePolicy(spec)
}

function validateFailurePolicy(spec: Field): void {
  const restart = spec.get('template.spec.restartPolicy')
  if (restart.text === 'OnFailure') restart.invalid('only "Never" is supported when podFailurePolicy is specified')
  const names = new Set(
    spec.items('template.spec.containers', 'template.spec.initContainers').map((one) => one.get('name').text),
  )
  for (const rule of spec.items('podFailurePolicy.rules')) {
    rule.get('action').oneOf('Count', 'FailIndex', 'FailJob', 'Ignore')
    rule.get('onExitCodes').ifSet((codes) => validateExitCodes(codes, names))
    for (const condition of rule.items('onPodConditions')) {
      condition.get('type').is(qualifiedName)
      condition.get('status').oneOf('False', 'True', 'Unknown')
    }
    const count = rule.present('onExitCodes', 'onPodConditions').filter(({ isEmpty }) => !isEmpty).length
    if (count === 0) rule.wrong('specifying one of OnExitCodes and OnPodConditions is required')
    if (count > 1) rule.wrong('specifying both OnExitCodes and OnPodConditions is not supported')
  }
}

function validateExitCodes(codes: Field, containers: ReadonlySet<string>): void {
  const [operator, name, values] = [codes.get('operator'), codes.get('containerName'), codes.items('values')]
  operator.oneOf('In', 'NotIn')
  if (name.isSet && !containers.has(name.text))
    name.invalid('must be one of the container or initContainer names in the pod template')
  if (values.length === 0) codes.get('values').invalid('at least one value is required')
  if (operator.text === 'In') values.find(({ value }) => value === 0)?.invalid('must not be 0 for the In operator')
  unique(values)
}
