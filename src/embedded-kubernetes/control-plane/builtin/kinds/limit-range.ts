/** Defaults and validates LimitRanges [k8s core/v1]. */

import { UNIT } from '../../../../base/quantity.ts'
import type { Strategy } from '../../registry/resource-definition.ts'
import { ensureFields, type Fields, fieldsAt, isFields, listAt, setDefault } from '../fields.ts'
import { type Field, uniqueBy } from '../validation/field.ts'
import { containerResource, mayOvercommit, resourceName } from '../validation/resources.ts'
import { matching, qualifiedName } from '../validation/syntax.ts'

export const limitRangeStrategy: Strategy = {
  validate: validateLimitRange,
  defaults(range) {
    setDefault(ensureFields(range, 'spec'), 'limits', null)
    for (const item of listAt(range, 'spec.limits').filter(isFields)) {
      if (item['type'] === 'Container') defaultContainerLimits(item)
    }
  },
}

/** Fills in the `default` (limit) of each resource from `max`, and its `defaultRequest` from `default` or else from `min`. */
function defaultContainerLimits(item: Fields): void {
  const limits: Fields = { ...fieldsAt(item, 'max'), ...fieldsAt(item, 'default') }
  const requests: Fields = { ...fieldsAt(item, 'min'), ...limits, ...fieldsAt(item, 'defaultRequest') }
  if (Object.keys(limits).length > 0) item['default'] = limits
  if (Object.keys(requests).length > 0) item['defaultRequest'] = requests
}

/**
 * The ordering rules of a LimitRange item. In each row, the first field must not exceed the second. An error is
 * reported at the third field and shows the value of the fourth.
 */
const LIMIT_ORDER = [
  ['min', 'max', 'min', 'min'],
  ['min', 'defaultRequest', 'defaultRequest', 'defaultRequest'],
  ['defaultRequest', 'max', 'defaultRequest', 'defaultRequest'],
  ['defaultRequest', 'default', 'defaultRequest', 'defaultRequest'],
  ['min', 'default', 'default', 'min'],
  ['default', 'max', 'default', 'max'],
] as const
const LIMIT_WORDS = { min: 'min', max: 'max', default: 'default', defaultRequest: 'default request' }

function validateLimitRange(range: Field): void {
  const limits = range.items('spec.limits')
  for (const limit of limits) {
    validateLimitType(limit)
    validateLimitOrder(limit)
    validateRatios(limit)
    validateFixedDefaults(limit)
    const names = ['Pod', 'Container'].includes(limit.get('type').text) ? containerResource : resourceName
    for (const amounts of limit.present('max', 'min', 'default', 'defaultRequest')) {
      for (const name of amounts.keys()) amounts.entry(name).with(name).is(names)
    }
  }
  uniqueBy(limits, 'type')
}

function validateLimitType(limit: Field): void {
  const type = limit.get('type')
  if (type.text.includes('/')) type.is(qualifiedName)
  else
    type.is(matching([/^(Pod|Container|PersistentVolumeClaim)$/, 'must be a standard limit type or fully qualified']))
  if (type.text === 'Pod') {
    for (const field of limit.present('default', 'defaultRequest'))
      field.forbidden("may not be specified when `type` is 'Pod'")
  }
  if (type.text === 'PersistentVolumeClaim' && limit.present('min.storage', 'max.storage').length === 0) {
    limit.get('limits').missing('either minimum or maximum storage value is required, but neither was provided')
  }
}

function validateLimitOrder(limit: Field): void {
  for (const [lower, upper, blamed, shown] of LIMIT_ORDER) {
    const above = lower === 'defaultRequest' && upper === 'default' ? 'default limit' : LIMIT_WORDS[upper]
    for (const name of limit.get(lower).keys()) {
      const entryOf = (side: string) => limit.get(side).entry(name)
      const low = entryOf(lower)
      const high = entryOf(upper)
      const detail = `${LIMIT_WORDS[lower]} value ${low.text} is greater than ${above} value ${high.text}`
      if (low.amount > high.amount) entryOf(blamed).with(entryOf(shown).value).invalid(detail)
    }
  }
}

function validateRatios(limit: Field): void {
  const ratios = limit.get('maxLimitRequestRatio')
  for (const name of ratios.keys()) {
    const ratio = ratios.entry(name)
    const widest = Number(limit.get('max').entry(name).amount) / Number(limit.get('min').entry(name).amount)
    if (ratio.amount < UNIT) ratio.invalid(`ratio ${ratio.text} is less than 1`)
    if (Number(ratio.amount) / Number(UNIT) > widest)
      ratio.invalid(`ratio ${ratio.text} is greater than max/min = ${widest.toFixed(6)}`)
  }
}

function validateFixedDefaults(limit: Field): void {
  for (const name of limit.get('default').keys()) {
    const most = limit.get('default').entry(name)
    const least = limit.get('defaultRequest').entry(name)
    if (!mayOvercommit(name) && least.isSet && least.amount !== most.amount)
      least.invalid(`default value ${most.text} must equal to defaultRequest value ${least.text} in ${name}`)
  }
}
