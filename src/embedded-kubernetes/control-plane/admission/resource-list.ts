/** Adds up resource quantities and computes the totals of a pod. */
import { parseQuantity, type Quantity, UNIT } from '../../../base/quantity.ts'
import { at, fieldsAt, listAt, textAt } from '../builtin/fields.ts'

export type ResourceList = Map<string, Quantity>
export type Side = 'requests' | 'limits'

export function wholeQuantity(count: number): Quantity {
  return { amount: BigInt(count) * UNIT, form: 'decimal' }
}

/** Returns the quantities in the map at `path`, sorted by resource name. */
export function resourcesAt(value: unknown, path: string): ResourceList {
  const fields = fieldsAt(value, path)
  const list: ResourceList = new Map()
  for (const name of Object.keys(fields).sort()) {
    const quantity = parseQuantity(String(fields[name]))
    if (quantity !== undefined) list.set(name, quantity)
  }
  return list
}

/** Adds two quantities. The sum keeps the format, such as binary or decimal, of the first term that is not zero `[k8s]`. */
export function plus(left: Quantity | undefined, right: Quantity): Quantity {
  return left === undefined || left.amount === 0n ? right : { ...left, amount: left.amount + right.amount }
}

const larger = (left: Quantity | undefined, right: Quantity): Quantity =>
  left === undefined || right.amount > left.amount ? right : left

function combine(lists: readonly ResourceList[], merge: typeof plus): ResourceList {
  const result: ResourceList = new Map()
  for (const list of lists) for (const [name, quantity] of list) result.set(name, merge(result.get(name), quantity))
  return result
}

export const sumOf = (lists: readonly ResourceList[]): ResourceList => combine(lists, plus)
export const maxOf = (lists: readonly ResourceList[]): ResourceList => combine(lists, larger)

/**
 * Returns the largest total of requests or limits that a pod needs at one time, without its overhead. An init container
 * runs together with the sidecars that are listed before it. Pod-level resources replace the containers' total.
 */
export function podResources(
  pod: unknown,
  side: Side,
  resourcesOf = (container: unknown): ResourceList => resourcesAt(container, `resources.${side}`),
): ResourceList {
  const sidecars: ResourceList[] = []
  const initPeaks = listAt(pod, 'spec.initContainers').map((container) => {
    const peak = sumOf([resourcesOf(container), ...sidecars])
    if (textAt(container, 'restartPolicy') === 'Always') sidecars.push(resourcesOf(container))
    return peak
  })
  const running = sumOf([...listAt(pod, 'spec.containers').map(resourcesOf), ...sidecars])
  return new Map([...maxOf([running, ...initPeaks]), ...resourcesAt(at(pod, 'spec.resources'), side)])
}
