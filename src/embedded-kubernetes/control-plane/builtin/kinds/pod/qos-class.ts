/** Computes the quality of service (QoS) class of a pod from its CPU and memory requests and limits. */

import { quantityInBillionths } from '../../../../../base/quantity.ts'
import { at, fieldsAt, isFields, listAt } from '../../fields.ts'

const COUNTED = ['cpu', 'memory']

/**
 * Returns Guaranteed if every container has CPU and memory limits that equal its requests, BestEffort if no container
 * has a request or limit for either, and Burstable otherwise. Pod-level `resources`, if set, are used instead of the
 * containers'.
 */
export function qosClass(pod: unknown): 'BestEffort' | 'Burstable' | 'Guaranteed' {
  const spec = at(pod, 'spec')
  const containers = isFields(at(spec, 'resources'))
    ? [{ resources: at(spec, 'resources') }]
    : [...listAt(spec, 'initContainers'), ...listAt(spec, 'containers')]
  const amounts = containers.flatMap((container) =>
    COUNTED.map((name) => ({
      request: positive(fieldsAt(container, 'resources.requests')[name]),
      limit: positive(fieldsAt(container, 'resources.limits')[name]),
    })),
  )
  if (amounts.every(({ request, limit }) => request === undefined && limit === undefined)) return 'BestEffort'
  const isFixed = amounts.every(({ request, limit }) => limit !== undefined && (request ?? limit) === limit)
  return isFixed ? 'Guaranteed' : 'Burstable'
}

function positive(quantity: unknown): bigint | undefined {
  if (typeof quantity !== 'string' && typeof quantity !== 'number') return undefined
  const amount = quantityInBillionths(String(quantity))
  return amount !== undefined && amount > 0n ? amount : undefined
}
