/** Computes what a pod counts against a quota, and which requests and limits a quota requires it to state `[k8s pod evaluator]`. */

import { isExtended } from '../../../../base/quantity.ts'
import { at, fieldsAt, listAt, textAt } from '../../builtin/fields.ts'
import { qosClass } from '../../builtin/kinds/pod/qos-class.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'
import {
  maxOf,
  podResources,
  type ResourceList,
  resourcesAt,
  type Side,
  sumOf,
  wholeQuantity,
} from '../resource-list.ts'

/** What an object of any kind counts against quotas. */
export interface Charge {
  /** The amounts that the object uses, keyed like a ResourceQuota's `spec.hard`. */
  readonly amounts: ResourceList
  /**
   * The object's values for each quota scope that can apply to its kind, such as its class name for `PriorityClass`.
   * The list is empty if the object is outside the scope.
   */
  readonly scopes?: Readonly<Record<string, readonly string[]>>
  /** The time, in epoch milliseconds, from which the object counts only against `count/` quotas. */
  readonly releasedAt?: number
}

export function isPodResource(name: string): boolean {
  if (/^(pods|((requests|limits)\.)?(cpu|memory|ephemeral-storage)|(requests\.)?hugepages-.*)$/.test(name)) return true
  return name.startsWith('requests.') && isExtended(name.slice('requests.'.length))
}

export function podCharge(pod: StoredObject): Charge {
  const scopes = scopesOf(pod)
  const amounts: ResourceList = new Map()
  if (['Succeeded', 'Failed'].includes(textAt(pod, 'status.phase'))) return { amounts, scopes }
  amounts.set('pods', wholeQuantity(1))
  const overhead = resourcesAt(pod, 'spec.overhead')
  for (const [name, quantity] of sumOf([heldBy(pod, 'requests'), overhead])) {
    amounts.set(name, quantity).set(`requests.${name}`, quantity)
  }
  const limits = heldBy(pod, 'limits')
  const overheadOfLimited = new Map([...overhead].filter(([name]) => limits.get(name)?.amount))
  for (const [name, quantity] of sumOf([limits, overheadOfLimited])) amounts.set(`limits.${name}`, quantity)
  // A terminating pod stops using quota, except for `count/pods`, one grace period after its `deletionTimestamp`.
  // Otherwise a pod that is stuck on a lost node would keep its replacement from being created.
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata
  if (deletionTimestamp === undefined) return { amounts, scopes }
  return { amounts, scopes, releasedAt: Date.parse(deletionTimestamp) + deletionGracePeriodSeconds * 1000 }
}

/**
 * Returns the pod's total requests or limits. A container that is being resized counts with the larger of its old and
 * its new resources.
 */
function heldBy(pod: StoredObject, side: Side): ResourceList {
  const statuses = [...listAt(pod, 'status.containerStatuses'), ...listAt(pod, 'status.initContainerStatuses')]
  const byName = new Map(statuses.map((status) => [textAt(status, 'name'), status]))
  return podResources(pod, side, (container) =>
    maxOf([container, byName.get(textAt(container, 'name'))].map((one) => resourcesAt(one, `resources.${side}`))),
  )
}

function scopesOf(pod: StoredObject): Record<string, string[]> {
  const flag = (isSet: boolean): string[] => (isSet ? [''] : [])
  const hasDeadline = at(pod, 'spec.activeDeadlineSeconds') !== undefined
  const isBestEffort = qosClass(pod) === 'BestEffort'
  return {
    Terminating: flag(hasDeadline),
    NotTerminating: flag(!hasDeadline),
    BestEffort: flag(isBestEffort),
    NotBestEffort: flag(!isBestEffort),
    CrossNamespacePodAffinity: flag(affinityTerms(pod).some(namesNamespaces)),
    PriorityClass: [textAt(pod, 'spec.priorityClassName')].filter(Boolean),
  }
}

function affinityTerms(pod: StoredObject): unknown[] {
  return [at(pod, 'spec.affinity.podAffinity'), at(pod, 'spec.affinity.podAntiAffinity')].flatMap((affinity) => [
    ...listAt(affinity, 'requiredDuringSchedulingIgnoredDuringExecution'),
    ...listAt(affinity, 'preferredDuringSchedulingIgnoredDuringExecution').map((one) => at(one, 'podAffinityTerm')),
  ])
}

function namesNamespaces(term: unknown): boolean {
  return listAt(term, 'namespaces').length > 0 || at(term, 'namespaceSelector') !== undefined
}

/**
 * Returns the CPU and memory values that a quota requires and the pod's containers lack, such as `limits.cpu for: a,b`.
 * If a quota limits CPU or memory, every container must state a value, unless the pod has pod-level resources.
 */
export function unspecified(pod: StoredObject, limited: readonly string[]): string[] {
  if (['requests', 'limits'].some((side) => resourcesAt(at(pod, 'spec.resources'), side).size > 0)) return []
  const containers = [...listAt(pod, 'spec.containers'), ...listAt(pod, 'spec.initContainers')]
  return limited.flatMap((name) => {
    const [, side = 'requests', resource] = /^(?:(requests|limits)\.)?(cpu|memory)$/.exec(name) ?? []
    if (resource === undefined) return []
    const without = containers.filter((container) => fieldsAt(container, `resources.${side}`)[resource] === undefined)
    const names = without.map((container) => textAt(container, 'name')).sort()
    return names.length === 0 ? [] : [`${name} for: ${names.join(',')}`]
  })
}
