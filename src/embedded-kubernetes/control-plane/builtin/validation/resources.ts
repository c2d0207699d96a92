/** Validates the resource names and quantities in containers, ResourceQuotas and LimitRanges. */

import { isExtended, UNIT } from '../../../../base/quantity.ts'
import type { Field, Syntax } from './field.ts'
import { qualifiedName } from './syntax.ts'

const COMPUTE = /^(cpu|memory|ephemeral-storage|hugepages-.*)$/
const COUNTED =
  /^(pods|services(\.nodeports|\.loadbalancers)?|replicationcontrollers|resourcequotas|secrets|configmaps|persistentvolumeclaims)$/

export function isStandardQuotaResource(name: string): boolean {
  return COUNTED.test(name) || name === 'requests.storage' || COMPUTE.test(name.replace(/^(requests|limits)\./, ''))
}

export const resourceName: Syntax = (name) => {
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
  if ((isExtended(name) || COUNTED.test(name)) && !isMultiple(amount, UNIT)) amount.invalid('must be an integer')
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

export const mayOvercommit = (name: string): boolean => !isExtended(name) && !name.startsWith('hugepages-')

function validateRequest(resources: Field, name: string): void {
  const requests = resources.get('requests')
  const limits = resources.get('limits')
  const request = requests.with(requests.entry(name).value)
  const limit = limits.entry(name)
  if (mayOvercommit(name)) {
    if (request.amount > limit.amount) request.invalid(`must be less than or equal to ${name} limit of ${limit.text}`)
  } else if (!limit.isSet) limits.missing('Limit must be set for non overcommitable resources')
  else if (request.amount !== limit.amount) request.invalid(`must be equal to ${name} limit of ${limit.text}`)
}
