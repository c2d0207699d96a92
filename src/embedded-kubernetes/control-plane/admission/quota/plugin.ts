/**
 * The admission plugin ResourceQuota. It counts the stored objects instead of trusting `status.used`.
 *
 * IMPORTANT: the check runs in the `commit` hook. No other write can come between that hook and the write to the store,
 * so concurrent writes cannot exceed a quota together.
 */

import { isDeepStrictEqual } from 'node:util'
import { quantityText } from '../../../../base/quantity.ts'
import { at } from '../../builtin/fields.ts'
import { forbidden } from '../../errors.ts'
import type { WriteCore } from '../../registry/core.ts'
import { storageName } from '../../registry/kind-traits.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'
import type { AdmissionHost, Change, Plugin } from '../plugin.ts'
import { type ResourceList, wholeQuantity } from '../resource-list.ts'
import { chargeOf } from './charge.ts'
import type { Charge } from './pod-charge.ts'
import { unspecified } from './pod-charge.ts'
import { covers, QUOTAS, type Quota, quotaOf, usageOf } from './usage.ts'

export function createQuotaPlugin({ core }: AdmissionHost): Plugin {
  return {
    commit(change) {
      const { definition, object, subresource } = change
      if (object === undefined || !definition.namespaced || (subresource !== '' && subresource !== 'resize')) return
      const why = whyRefused(core, change, object)
      if (why !== undefined) throw forbidden(definition, object.metadata.name, why)
    },
  }
}

function whyRefused(
  core: WriteCore,
  { definition, namespace, oldObject }: Change,
  object: StoredObject,
): string | undefined {
  const resource = storageName(definition)
  const entries = [...core.store.collection(QUOTAS).entries(`${namespace}/`)]
  // kube-apiserver enforces a quota only once it has a status. When the controllers are off, a quota therefore applies
  // only after a client has written `status.hard`.
  const enforced = entries.filter((entry) => core.controllers !== false || at(entry.object, 'status.hard'))
  const limiting = enforced.map(quotaOf).filter(({ limits }) => limits.has(resource))
  if (limiting.length === 0) return undefined
  const next = chargeOf(resource, object)
  const old = oldObject && chargeOf(resource, oldObject)
  // A quota allows an update that does not change the object's charge. Labels and finalizers can therefore be changed
  // on an object that is older than the quota and violates it.
  if (isDeepStrictEqual(next, old)) return undefined
  const quotas = limiting.filter((quota) => covers(quota, next))
  return [
    ...(resource === 'pods' ? quotas.map((quota) => whyIncomplete(quota, object)) : []),
    ...quotas.map((quota) =>
      whyExceeded(core, quota, resource, growth(next, old && covers(quota, old) ? old : undefined)),
    ),
  ].find((why) => why !== undefined)
}

function whyIncomplete({ name, limits }: Quota, pod: StoredObject): string | undefined {
  const missing = unspecified(pod, [...(limits.get('pods')?.keys() ?? [])])
  return missing.length === 0 ? undefined : `failed quota: ${name}: must specify ${missing.join('; ')}`
}

/**
 * Returns the amounts by which `next` exceeds `old`. Only increases are checked, so that a namespace that is over its
 * quota can still reduce its usage.
 */
function growth(next: Charge, old: Charge | undefined): ResourceList {
  const grown: ResourceList = new Map()
  for (const [name, quantity] of next.amounts) {
    const amount = quantity.amount - (old?.amounts.get(name)?.amount ?? 0n)
    if (amount > 0n) grown.set(name, { ...quantity, amount })
  }
  return grown
}

function whyExceeded(core: WriteCore, quota: Quota, resource: string, requested: ResourceList): string | undefined {
  const limits: ResourceList = quota.limits.get(resource) ?? new Map()
  const { used } = usageOf(core, quota, resource)
  const of = (list: ResourceList, name: string) => list.get(name) ?? wholeQuantity(0)
  const exceeded = [...limits.keys()].filter(
    (name) => requested.has(name) && of(used, name).amount + of(requested, name).amount > of(limits, name).amount,
  )
  if (exceeded.length === 0) return undefined
  const print = (list: ResourceList): string =>
    exceeded.map((name) => `${name}=${quantityText(of(list, name))}`).join(',')
  return `exceeded quota: ${quota.name}, requested: ${print(requested)}, used: ${print(used)}, limited: ${print(limits)}`
}
