/** Validates the status fields that several kinds share: counters, conditions and load balancer addresses. */

import { type Field, uniqueBy } from './field.ts'
import { ipAddress, matching, qualifiedName, subdomain } from './syntax.ts'

export function validateCounters(object: Field, exempt?: string): void {
  const status = object.get('status')
  for (const field of status.present(...status.keys().filter((key) => key !== exempt)))
    if (typeof field.value === 'number') field.atLeast(0)
}

/**
 * Checks that no count in the status is negative. Also checks that `readyReplicas`, `availableReplicas` and the counts
 * named in `parts`, such as `updatedReplicas`, do not exceed `status.replicas`.
 */
export function validateReplicaCounts(object: Field, parts: readonly string[]): void {
  validateCounters(object)
  const count = (name: string) => object.get('status').get(name).or(0)
  for (const name of [...parts, 'readyReplicas', 'availableReplicas'])
    count(name).atMost(count('replicas').number, 'cannot be greater than status.replicas')
  count('availableReplicas').atMost(count('readyReplicas').number, 'cannot be greater than readyReplicas')
}

export function validateCollisions(next: Field, old: Field): void {
  next.get('status.collisionCount').or(0).atLeast(old.get('status.collisionCount').number, 'cannot be decremented')
}

export const CONDITION_STATES = ['False', 'True', 'Unknown']

const reason = matching([
  /^[A-Za-z]([\w,:]*\w)?$/,
  "must start with a letter, and consist of alphanumeric characters or '_,:'",
])

/** Validates `status.conditions` of a kind that uses the standard `metav1.Condition` type. */
export function validateConditions(object: Field): void {
  const conditions = object.items('status.conditions')
  uniqueBy(conditions, 'type')
  for (const condition of conditions) {
    condition.get('type').is(qualifiedName)
    condition.get('status').oneOf(...CONDITION_STATES)
    condition.get('observedGeneration').atLeast(0)
    condition.get('lastTransitionTime').required()
    condition.get('reason').required()?.is(reason)
  }
}

export function validateLoadBalancer(object: Field): void {
  for (const ingress of object.items('status.loadBalancer.ingress')) {
    const ip = ingress.get('ip')
    const mode = ingress.get('ipMode')
    const hostname = ingress.get('hostname')
    ip.is(ipAddress)
    if (ip.isSet) mode.oneOf('Proxy', 'VIP')
    else mode.forbidden('may not be specified when `ip` is not set')
    hostname.is(subdomain)
    if (ipAddress(hostname.text).length === 0) hostname.invalid('must be a DNS name, not an IP address')
  }
}
