/** Resource names and amounts: of containers, quotas and limit ranges. */

import { type Field, type Syntax, uniqueBy } from './field.ts'
import { matching, qualifiedName } from './syntax.ts'

const ONE = 1_000_000_000n
const COMPUTE = /^(cpu|memory|ephemeral-storage|hugepages-.*)$/
const COUNTED =
  /^(pods|services(\.nodeports|\.loadbalancers)?|replicationcontrollers|resourcequotas|secrets|configmaps|persistentvolumeclaims)$/

export const isExtended = (name: string): boolean =>
  name.includes('/') && !name.includes('kubernetes.io/') && !name.startsWith('requests.')

export function isStandardQuotaResource(name: string): boolean {
  return COUNTED.test(name) || name === 'requests.storage' || COMPUTE.test(name.replace(/^(requests|limits)\./, ''))
}

const resourceName: Syntax = (name) => {
  const problems = qualifiedName(name)
  const isKnown = name.includes('/') || name === 'storage' || isStandardQuotaResource(name)
  return problems.length > 0 || isKnown ? problems : ['must be a standard resource type or fully qualified']
}

export const containerResource: Syntax = (name) => [
  ...resourceName(name),
  ...(name.includes('/') || COMPUTE.test(name) ? [] : ['must be a standard resource for containers']),
]

export const quotaResource: Syntax = (name) => [
  ...resourceName(name),
  ...(name.includes('/') || isStandardQuotaResource(name) ? [] : ['must be a standard resource for quota']),
]

export function validateAmounts(amounts: Field, names: Syntax): void {
  for (const name of amounts.keys()) {
    const entry = amounts.entry(name)
    entry.with(name).is(names)
    validateAmount(entry, name)
  }
}

export function validateAmount(amount: Field, name: string): void {
  amount.notNegativeAmount()
  if ((isExtended(name) || COUNTED.test(name)) && !isMultiple(amount, ONE)) amount.invalid('must be an integer')
}

function isMultiple({ amount }: Field, unit: bigint | number): boolean {
  return typeof amount === 'bigint' && typeof unit === 'bigint' && unit > 0 && amount % unit === 0n
}

export function validateResources(resources: Field): void {
  for (const amounts of resources.present('limits', 'requests')) {
    validateAmounts(amounts, containerResource)
    for (const name of amounts.keys().filter((key) => key.startsWith('hugepages-'))) {
      const pages = amounts.entry(name)
      const size = pages.with(name.slice('hugepages-'.length)).amount
      if (!isMultiple(pages, size)) pages.invalid(`${pages.text} is not positive integer multiple of ${name}`)
    }
  }
  for (const name of resources.get('requests').keys()) validateRequest(resources, name)
}

const mayOvercommit = (name: string): boolean => !isExtended(name) && !name.startsWith('hugepages-')

function validateRequest(resources: Field, name: string): void {
  const [requests, limits] = [resources.get('requests'), resources.get('limits')]
  const [request, limit] = [requests.with(requests.entry(name).value), limits.entry(name)]
  if (mayOvercommit(name)) {
    if (request.amount > limit.amount) request.invalid(`must be less than or equal to ${name} limit of ${limit.text}`)
  } else if (!limit.isSet) limits.missing('Limit must be set for non overcommitable resources')
  else if (request.amount !== limit.amount) request.invalid(`must be equal to ${name} limit of ${limit.text}`)
}

/** Each pair must be in order. The last columns are where the error is reported, and which value it shows. */
const LIMIT_ORDER = [
  ['min', 'max', 'min', 'min'],
  ['min', 'defaultRequest', 'defaultRequest', 'defaultRequest'],
  ['defaultRequest', 'max', 'defaultRequest', 'defaultRequest'],
  ['defaultRequest', 'default', 'defaultRequest', 'defaultRequest'],
  ['min', 'default', 'default', 'min'],
  ['default', 'max', 'default', 'max'],
] as const
const LIMIT_WORDS = { min: 'min', max: 'max', default: 'default', defaultRequest: 'default request' }

export function validateLimitRange(range: Field): void {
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
      const [low, high] = [entryOf(lower), entryOf(upper)]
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
    if (ratio.amount < ONE) ratio.invalid(`ratio ${ratio.text} is less than 1`)
    if (Number(ratio.amount) / Number(ONE) > widest)
      ratio.invalid(`ratio ${ratio.text} is greater than max/min = ${widest.toFixed(6)}`)
  }
}

function validateFixedDefaults(limit: Field): void {
  for (const name of limit.get('default').keys()) {
    const [most, least] = [limit.get('default').entry(name), limit.get('defaultRequest').entry(name)]
    if (!mayOvercommit(name) && least.isSet && least.amount !== most.amount)
      least.invalid(`default value ${most.text} must equal to defaultRequest value ${least.text} in ${name}`)
  }
}
