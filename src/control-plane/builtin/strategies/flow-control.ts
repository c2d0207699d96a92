/** Flow schemas and priority levels [k8s flowcontrol/v1]. They are stored and served, but not enforced. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { forbiddenError, requiredError } from '../../schema/field-error.ts'
import type { FieldError } from '../../schema/schema.ts'
import { at, ensureFields, isFields, numberAt, setDefault, textAt } from '../fields.ts'
import { checking, errorsOf, type Field } from '../validation/field.ts'
import { matching } from '../validation/syntax.ts'
import { oneOf } from './checks.ts'

const validateStatus = checking((object) => {
  for (const condition of object.items('status.conditions')) condition.get('type').required('must not be empty')
})

export const flowSchemaStrategy: Strategy = {
  validateStatus,
  validate: checking((schema) => {
    schema.get('spec.matchingPrecedence').between(1, 10_000)
    schema.get('spec.distinguisherMethod.type').oneOf('ByNamespace', 'ByUser')
    schema.items('spec.rules').forEach(validateRule)
  }),
  defaults(schema) {
    const spec = ensureFields(schema, 'spec')
    if (numberAt(spec, 'matchingPrecedence') === 0) spec['matchingPrecedence'] = 1000
  },
}

const SUBJECTS = new Map([
  ['Group', 'group'],
  ['ServiceAccount', 'serviceAccount'],
  ['User', 'user'],
])
const VERBS = ['*', 'create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'proxy', 'update', 'watch']

function validateRule(rule: Field): void {
  for (const subject of rule.items('subjects')) {
    const field = SUBJECTS.get(subject.get('kind').text)
    if (field === undefined) subject.get('kind').oneOf(...SUBJECTS.keys())
    else subject.get(field).required()
  }
  for (const part of rule.items('resourceRules', 'nonResourceRules')) validateRequests(part)
}

function validateRequests(part: Field): void {
  for (const { value } of part.items('verbs'))
    part
      .get('verbs')
      .with(value)
      .oneOf(...VERBS)
  for (const url of part.items('nonResourceURLs')) url.is(matching([/^(\/|\*$)/, 'must start with slash']))
  if (part.get('resources').isSet && !part.get('clusterScope').isSet)
    part.get('namespaces').required('unless clusterScope is true')
}

function validateLimits(level: Field): void {
  const [limited, queuing] = [level.get('spec.limited'), level.get('spec.limited.limitResponse.queuing')]
  if (level.get('spec.type').text === 'Limited') limited.required('must not be empty when type is Limited')
  for (const share of limited.present('nominalConcurrencyShares', 'borrowingLimitPercent')) share.atLeast(0)
  limited.get('lendablePercent').between(0, 100)
  for (const size of queuing.present('queues', 'handSize', 'queueLengthLimit')) size.atLeast(1, 'must be positive')
  queuing.get('handSize').atMost(queuing.get('queues').number)
}

export const priorityLevelStrategy: Strategy = {
  validateStatus,
  defaults: defaultPriorityLevel,
  validate: (level) => [
    ...oneOf(level, 'spec.type', ['Exempt', 'Limited']),
    ...oneOf(level, 'spec.limited.limitResponse.type', ['Queue', 'Reject']),
    ...validateQueuing(level),
    ...errorsOf(validateLimits, level),
  ],
}

function defaultPriorityLevel(level: StoredObject): void {
  const exempt = at(level, 'spec.exempt')
  if (isFields(exempt)) {
    setDefault(exempt, 'nominalConcurrencyShares', 0)
    setDefault(exempt, 'lendablePercent', 0)
  }
  const limited = at(level, 'spec.limited')
  if (isFields(limited)) {
    setDefault(limited, 'nominalConcurrencyShares', 30)
    setDefault(limited, 'lendablePercent', 0)
  }
  const queuing = at(limited, 'limitResponse.queuing')
  if (!isFields(queuing)) return
  for (const [name, value] of [
    ['queues', 64],
    ['handSize', 8],
    ['queueLengthLimit', 50],
  ] as const) {
    if (numberAt(queuing, name) === 0) queuing[name] = value
  }
}

function validateQueuing(level: StoredObject): FieldError[] {
  const field = 'spec.limited.limitResponse.queuing'
  const type = textAt(level, 'spec.limited.limitResponse.type')
  const hasQueuing = at(level, field) !== undefined
  if (type === 'Queue' && !hasQueuing) return [requiredError(field, 'must not be empty if limited type is Queue')]
  return type === 'Reject' && hasQueuing ? [forbiddenError(field, 'must be nil if the type is not Limited')] : []
}
