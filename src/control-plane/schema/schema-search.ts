/** Lets a walk over a value skip the parts whose schema has nothing for it to check. */
import type { Schema } from './schema.ts'

/** Returns a cached test of whether a schema, or that of a field or item at any depth, matches. */
export function anywhereIn(matches: (schema: Schema) => boolean): (schema: Schema) => boolean {
  const known = new WeakMap<Schema, boolean>()
  return function search(schema): boolean {
    let found = known.get(schema)
    if (found === undefined) {
      const { items, additionalProperties: rest, properties = {} } = schema
      const parts = [items, rest, ...Object.values(properties)]
      found = matches(schema) || parts.some((part) => typeof part === 'object' && search(part))
      known.set(schema, found)
    }
    return found
  }
}

export const hasRulesBelow = anywhereIn((schema) => (schema['x-kubernetes-validations'] ?? []).length > 0)
