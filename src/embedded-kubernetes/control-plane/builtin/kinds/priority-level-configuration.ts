/** Defaults and validates PriorityLevelConfigurations [k8s flowcontrol/v1]. They are stored and served, but not enforced. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { at, isFields, numberAt, setDefault } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { validateConditionTypes } from './flow-schema.ts'

export const priorityLevelStrategy: Strategy = {
  defaults: defaultPriorityLevel,
  validate: validateLimits,
  validateStatus: validateConditionTypes,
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

function validateLimits(level: Field): void {
  const limited = level.get('spec.limited')
  const queuing = level.get('spec.limited.limitResponse.queuing')
  const response = limited.get('limitResponse.type')
  level.get('spec.type').oneOf('Exempt', 'Limited')
  response.oneOf('Queue', 'Reject')
  if (response.text === 'Queue') queuing.required('must not be empty if limited type is Queue')
  if (response.text === 'Reject') queuing.forbidden('must be nil if the type is not Limited')
  if (level.get('spec.type').text === 'Limited') limited.required('must not be empty when type is Limited')
  limited.notNegative('nominalConcurrencyShares', 'borrowingLimitPercent')
  limited.get('lendablePercent').between(0, 100)
  for (const size of queuing.present('queues', 'handSize', 'queueLengthLimit')) size.atLeast(1, 'must be positive')
  queuing.get('handSize').atMost(queuing.get('queues').number)
}
