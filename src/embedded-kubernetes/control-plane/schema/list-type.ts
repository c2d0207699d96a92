/**
 * Checks that the items of an `x-kubernetes-list-type: set` list, and the keys of a `map` list, are unique. This takes
 * linear time, because values are looked up by their canonical JSON.
 */
import { duplicateError, indexPath, invalidError } from './field-error.ts'
import { canonicalJson, isObject, type JsonObject } from './json.ts'
import type { FieldError, Schema } from './schema.ts'
import { checkWhere } from './schema-search.ts'

/** Returns the errors of all `set` and `map` lists anywhere in a value. */
export const checkListTypes = checkWhere(
  (schema) => (schema['x-kubernetes-list-type'] ?? 'atomic') !== 'atomic',
  (schema, value, path) => (Array.isArray(value) ? checkUnique(schema, value, path) : []),
)

export function checkUnique(schema: Schema, value: readonly unknown[], path: string): FieldError[] {
  if (schema['x-kubernetes-list-type'] === 'set') return duplicates(value, path)
  if (schema['x-kubernetes-list-type'] !== 'map') return []
  const misfit = value.findIndex((item) => item !== null && !isObject(item))
  if (misfit >= 0) {
    return [invalidError(indexPath(path, misfit), value[misfit], 'must be an object for an array of list-type map')]
  }
  const keys = schema['x-kubernetes-list-map-keys'] ?? []
  return duplicates(
    value.map((item) => pick(item, keys)),
    path,
  )
}

function pick(item: unknown, keys: readonly string[]): JsonObject {
  if (!isObject(item)) return {}
  return Object.fromEntries(keys.filter((key) => Object.hasOwn(item, key)).map((key) => [key, item[key]]))
}

/** Returns one error for each repeated value, at the index of its second occurrence. */
function duplicates(values: readonly unknown[], path: string): FieldError[] {
  const counts = new Map<string, number>()
  const errors: FieldError[] = []
  for (const [index, value] of values.entries()) {
    const text = canonicalJson(value)
    const count = (counts.get(text) ?? 0) + 1
    counts.set(text, count)
    if (count === 2) errors.push(duplicateError(indexPath(path, index), value))
  }
  return errors
}
