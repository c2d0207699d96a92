/** Checks the minimums, maximums and ratios of a LimitRange, with the messages of kube-apiserver `[k8s LimitRanger]`. */
import { type Quantity, quantityText, UNIT } from '../../../../base/quantity.ts'
import { listAt, textAt } from '../../builtin/fields.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'
import { podResources, type ResourceList, resourcesAt } from '../resource-list.ts'

/** The requests and limits of the container, pod or PersistentVolumeClaim that is checked. */
interface Subject {
  readonly requests: ResourceList
  readonly limits: ResourceList
}

interface Asked {
  readonly request: Quantity | undefined
  readonly limit: Quantity | undefined
}

/** Checks a request and a limit against one bound. If they violate it, returns the end of the error message, such as `, but limit is 2`. */
type Check = (bound: Quantity, asked: Asked) => string | undefined

/** Returns each distinct violation of `range` by a pod or a claim. */
export function violationsOf(range: StoredObject, object: StoredObject): string[] {
  const found = listAt(range, 'spec.limits').flatMap((item) =>
    subjectsOf(textAt(item, 'type'), object).flatMap((subject) => violationsOfItem(item, subject)),
  )
  return [...new Set(found)]
}

function subjectsOf(type: string, object: StoredObject): Subject[] {
  if (object.kind === 'PersistentVolumeClaim') {
    return type === object.kind ? [{ requests: resourcesAt(object, 'spec.resources.requests'), limits: new Map() }] : []
  }
  if (type === 'Pod') return [{ requests: podResources(object, 'requests'), limits: podResources(object, 'limits') }]
  if (type !== 'Container') return []
  return [...listAt(object, 'spec.containers'), ...listAt(object, 'spec.initContainers')].map((container) => ({
    requests: resourcesAt(container, 'resources.requests'),
    limits: resourcesAt(container, 'resources.limits'),
  }))
}

function violationsOfItem(item: unknown, { requests, limits }: Subject): string[] {
  const type = textAt(item, 'type')
  const run = (field: string, check: Check, what: (name: string) => string): string[] =>
    [...resourcesAt(item, field)].flatMap(([name, bound]) => {
      const end = check(bound, { request: requests.get(name), limit: limits.get(name) })
      return end === undefined ? [] : [`${what(name)} per ${type} is ${quantityText(bound)}${end}`]
    })
  const isClaim = type === 'PersistentVolumeClaim'
  return [
    ...run('min', checkMinimum, (name) => `minimum ${name} usage`),
    ...run('max', isClaim ? checkMaximumRequest : checkMaximum, (name) => `maximum ${name} usage`),
    ...(isClaim ? [] : run('maxLimitRequestRatio', checkRatio, (name) => `${name} max limit to request ratio`)),
  ]
}

const but = (noun: string, quantity: Quantity): string => `, but ${noun} is ${quantityText(quantity)}`
const unset = (noun: string): string => `.  No ${noun} is specified`

const checkMinimum: Check = ({ amount }, { request, limit }) => {
  if (request === undefined) return unset('request')
  if (request.amount < amount) return but('request', request)
  return limit !== undefined && limit.amount < amount ? but('limit', limit) : undefined
}

const checkMaximumRequest: Check = ({ amount }, { request }) => {
  if (request === undefined) return unset('request')
  return request.amount > amount ? but('request', request) : undefined
}

const checkMaximum: Check = (bound, asked) => {
  if (asked.limit === undefined) return unset('limit')
  if (asked.limit.amount > bound.amount) return but('limit', asked.limit)
  return asked.request && checkMaximumRequest(bound, asked)
}

const checkRatio: Check = ({ amount }, { request, limit }) => {
  if (!request?.amount) return ', but no request is specified or request is 0'
  if (!limit?.amount) return ', but no limit is specified or limit is 0'
  if (limit.amount * UNIT <= request.amount * amount) return undefined
  return `, but provided ratio is ${(Number(limit.amount) / Number(request.amount)).toFixed(6)}`
}
