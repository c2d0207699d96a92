/** Adds up what the stored objects of a namespace use of a quota. */

import { selectorMatches } from '../../../../base/label-selector.ts'
import { memoize } from '../../../../base/memoize.ts'
import { listAt, textAt } from '../../builtin/fields.ts'
import type { WriteCore } from '../../registry/core.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'
import { own } from '../../schema/json.ts'
import type { Entry } from '../../store/entry.ts'
import { plus, type ResourceList, resourcesAt, wholeQuantity } from '../resource-list.ts'
import { chargeOf, isOnlyCounted, sourceOf } from './charge.ts'
import type { Charge } from './pod-charge.ts'

export const QUOTAS = 'resourcequotas'

export interface Quota {
  readonly name: string
  readonly namespace: string
  /** The limits of `spec.hard`, grouped by the stored resource that they apply to, such as `pods` for `requests.cpu`. */
  readonly limits: ReadonlyMap<string, ResourceList>
  readonly scopes: readonly ScopeRequirement[]
}

interface ScopeRequirement {
  readonly key: string
  readonly operator: string
  readonly values: readonly string[]
}

export const quotaOf = memoize((entry: Entry): Quota => readQuota(entry.object))

const charges = new WeakMap<Entry, Charge>()

export function storedCharge(resource: string, entry: Entry): Charge {
  const charge = charges.get(entry) ?? chargeOf(resource, entry.object)
  charges.set(entry, charge)
  return charge
}

function readQuota(object: StoredObject): Quota {
  const limits = new Map<string, ResourceList>()
  for (const [name, limit] of resourcesAt(object, 'spec.hard')) {
    const resource = sourceOf(name)
    // kube-apiserver exempts Events from quotas.
    if (resource === undefined || resource === 'events') continue
    limits.set(resource, (limits.get(resource) ?? new Map()).set(name, limit))
  }
  const scopes = [
    ...listAt(object, 'spec.scopes').map((scope) => ({ key: String(scope), operator: 'Exists', values: [] })),
    ...listAt(object, 'spec.scopeSelector.matchExpressions').map((one) => ({
      key: textAt(one, 'scopeName'),
      operator: textAt(one, 'operator'),
      values: listAt(one, 'values').map(String),
    })),
  ]
  return { name: object.metadata.name, namespace: object.metadata.namespace ?? '', limits, scopes }
}

export function covers({ scopes }: Quota, charge: Charge): boolean {
  return scopes.every((requirement) => {
    const values = own(charge.scopes, requirement.key)
    if (values === undefined) return false
    const labels = values.length === 0 ? [{}] : values.map((value) => ({ [requirement.key]: value }))
    return labels.some((one) => selectorMatches({ matchExpressions: [requirement] }, one))
  })
}

interface Usage {
  /** The amounts in use, with one entry for each of the quota's limits on the resource. */
  readonly used: ResourceList
  /** The next time at which a terminating pod stops counting in `used`, in epoch milliseconds. It is Infinity if there is no such pod. */
  readonly fallsAt: number
}

export function usageOf({ store, now }: WriteCore, quota: Quota, resource: string): Usage {
  const names = [...(quota.limits.get(resource)?.keys() ?? [])]
  const objects = store.collection(resource)
  const prefix = `${quota.namespace}/`
  const each = (count: number): ResourceList => new Map(names.map((name) => [name, wholeQuantity(count)]))
  let fallsAt = Number.POSITIVE_INFINITY
  if (isOnlyCounted(resource)) return { used: each(quota.scopes.length === 0 ? objects.count(prefix) : 0), fallsAt }
  const used = each(0)
  const time = now()
  const counts = names.filter((name) => name.startsWith('count/'))
  for (const entry of objects.entries(prefix)) {
    const charge = storedCharge(resource, entry)
    if (!covers(quota, charge)) continue
    const { amounts, releasedAt = Number.POSITIVE_INFINITY } = charge
    if (releasedAt <= time) add(used, amounts, counts)
    else {
      add(used, amounts, names)
      fallsAt = Math.min(fallsAt, releasedAt)
    }
  }
  return { used, fallsAt }
}

function add(used: ResourceList, amounts: ResourceList, names: readonly string[]): void {
  for (const name of names) {
    const amount = amounts.get(name)
    if (amount !== undefined) used.set(name, plus(used.get(name), amount))
  }
}
