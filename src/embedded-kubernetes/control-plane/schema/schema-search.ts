/** Traverses a value, skipping the parts whose schema has nothing to check. */
import { memoize } from '../../../base/memoize.ts'
import { childPath, indexPath, keyPath } from './field-error.ts'
import { type JsonObject, MAX_DEPTH, own } from './json.ts'
import { referenceOf, resolveSchema } from './resolve-schema.ts'
import type { FieldError, ResolveRef, Schema } from './schema.ts'

/** Returns a cached predicate that is true if `matches` accepts a schema, or the schema of any field or item nested in it. */
function anywhereIn(matches: (schema: Schema) => boolean): (schema: Schema) => boolean {
  const search = memoize((schema: Schema): boolean => {
    const { items, additionalProperties: rest, properties = {} } = schema
    const parts = [items, rest, ...Object.values(properties)]
    return matches(schema) || parts.some((part) => typeof part === 'object' && search(part))
  })
  return search
}

export const hasRulesBelow = anywhereIn((schema) => (schema['x-kubernetes-validations'] ?? []).length > 0)

type Check = (schema: Schema, value: object, path: string) => FieldError[]

/** Returns a function that walks a value from the outside in, and runs `check` on each list or object whose schema satisfies `applies`. */
export function checkWhere(applies: (schema: Schema) => boolean, check: Check) {
  const mayApply = anywhereIn((schema) => applies(schema) || referenceOf(schema) !== undefined)
  return (root: Schema, whole: unknown, resolve: ResolveRef, rootPath = ''): FieldError[] => {
    const found: FieldError[][] = []
    const visit = (schema: Schema, value: unknown, path: string, depth: number): void => {
      if (typeof value !== 'object' || value === null || depth > MAX_DEPTH || !mayApply(schema)) return
      const here = resolveSchema(schema, resolve)
      if (applies(here)) found.push(check(here, value, path))
      forEachPart(here, value, path, (...part) => visit(...part, depth + 1))
    }
    visit(root, whole, rootPath, 0)
    return found.flat()
  }
}

const ANYTHING: Schema = {}

type VisitPart = (schema: Schema, value: unknown, path: string) => void

function forEachPart(
  { items, properties, additionalProperties: rest }: Schema,
  value: object,
  path: string,
  visit: VisitPart,
): void {
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) visit(items ?? ANYTHING, item, indexPath(path, index))
    return
  }
  const fields = value as JsonObject
  for (const key of Object.keys(fields).filter((name) => typeof fields[name] === 'object')) {
    const field = fields[key]
    const property = own(properties, key)
    if (property !== undefined) visit(property, field, childPath(path, key))
    else if (typeof rest === 'object') visit(rest, field, keyPath(path, key))
  }
}
