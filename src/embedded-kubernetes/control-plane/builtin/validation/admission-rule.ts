/** Defaults and validates the rules that select the requests to which an admission webhook or policy applies. */

import { isFields, setDefault } from '../fields.ts'
import type { Field } from './field.ts'

export function defaultRules(rules: readonly unknown[]): void {
  for (const rule of rules.filter(isFields)) setDefault(rule, 'scope', '*')
}

export function validateRule(rule: Field): void {
  for (const [name, title] of Object.entries({
    operations: 'operations',
    apiGroups: 'API groups',
    apiVersions: 'API versions',
  })) {
    const values = rule.items(name)
    rule.get(name).required()
    if (values.length > 1 && values.some(({ text }) => text === '*'))
      rule.get(name).invalid(`if '*' is present, must not specify other ${title}`)
  }
  for (const operation of rule.items('operations')) operation.oneOf('*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE')
  for (const field of [rule.get('resources'), ...rule.items('apiVersions', 'resources')]) field.required()
  validateWildcards(rule)
  rule.get('scope').oneOf('*', 'Cluster', 'Namespaced')
}

/** Rejects a resource that a wildcard in the same rule already covers, such as `pods/log` after `pods/*`. */
function validateWildcards(rule: Field): void {
  const items = rule.items('resources')
  const seen = new Set<string>()
  for (const item of items) {
    const [resource, part] = item.text.split('/')
    const covering = part === undefined ? [] : [`${resource}/*`, `*/${part}`].filter((wildcard) => seen.has(wildcard))
    for (const wildcard of covering) item.invalid(`if '${wildcard}' is present, must not specify ${item.text}`)
    seen.add(item.text)
  }
  const field = rule.get('resources')
  if (items.length > 1 && seen.has('*/*')) field.invalid("if '*/*' is present, must not specify other resources")
  // kube-apiserver checks only the last entry that has no subresource, so it accepts `["pods", "*"]` but not `["*", "pods"]`.
  if (seen.has('*') && items.findLast(({ text }) => /^[^/]+$/.test(text))?.text !== '*') {
    field.invalid("if '*' is present, must not specify other resources without subresources")
  }
}
