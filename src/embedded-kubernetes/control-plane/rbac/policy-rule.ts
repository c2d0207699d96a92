/** Decides what one rule of a Role or ClusterRole allows `[k8s pkg/apis/rbac/v1/evaluation_helpers]`. */

import type * as k8s from '../../../api/builtin/generated/types.ts'
import { memoize } from '../../../base/memoize.ts'
import type { Attributes, ResourceAttributes } from '../auth/authorize.ts'
import { isObject } from '../schema/json.ts'

export type PolicyRule = k8s.PolicyRule

/** Returns the rules of a role. Malformed rules are skipped, because the role may not have been validated yet. */
export function readRules(role: { readonly [field: string]: unknown }): readonly PolicyRule[] {
  return Array.isArray(role['rules']) ? role['rules'].filter(isPolicyRule) : []
}

/** Returns the rules of a stored role. They are cached, because stored objects are immutable. */
export const rulesOf = memoize(readRules)

function isPolicyRule(rule: unknown): rule is PolicyRule {
  return isObject(rule) && Array.isArray(rule['verbs'])
}

export function ruleAllows(rule: PolicyRule, { verb, resource, path }: Attributes): boolean {
  if (!hasOrAll(rule.verbs, verb)) return false
  return resource === undefined ? urlAllowed(rule, path ?? '') : resourceAllowed(rule, resource)
}

function resourceAllowed(rule: PolicyRule, resource: ResourceAttributes): boolean {
  const { resourceNames = [], apiGroups = [], resources = [] } = rule
  return (
    hasOrAll(apiGroups, resource.group) &&
    matchesResource(resources, resource.plural, resource.subresource) &&
    (resourceNames.length === 0 || resourceNames.includes(resource.name ?? ''))
  )
}

function matchesResource(resources: readonly string[], plural: string, subresource: string | undefined): boolean {
  if (resources.includes('*')) return true
  if (subresource === undefined) return resources.includes(plural)
  return resources.includes(`${plural}/${subresource}`) || resources.includes(`*/${subresource}`)
}

function urlAllowed({ nonResourceURLs = [] }: PolicyRule, path: string): boolean {
  return nonResourceURLs.some((pattern) => urlCovers(pattern, path))
}

/**
 * Returns true if a `nonResourceURLs` pattern matches the path. A trailing `*` matches any suffix, including an empty
 * one. Elsewhere, `*` is literal.
 */
export function urlCovers(pattern: string, path: string): boolean {
  if (pattern === path || pattern === '*') return true
  return pattern.endsWith('*') && path.startsWith(pattern.replace(/\*+$/, ''))
}

function hasOrAll(values: readonly string[], value: string): boolean {
  return values.includes('*') || values.includes(value)
}
