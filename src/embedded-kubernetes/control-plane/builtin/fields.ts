/**
 * Reads and sets fields of untyped JSON objects. The readers see only own properties, and return a fallback value if a
 * field is missing or has another type.
 */

import { rounded } from '../schema/exact-integer.ts'
import { isObject } from '../schema/json.ts'

export type Fields = Record<string, unknown>

export const isFields: (value: unknown) => value is Fields = isObject

/** The cache of dotted paths split into field names. It needs no size limit, because the paths are constants in the code. */
const splitPaths = new Map<string, readonly string[]>()

function namesOf(path: string): readonly string[] {
  const known = splitPaths.get(path)
  if (known !== undefined) return known
  const names = path.split('.')
  splitPaths.set(path, names)
  return names
}

/**
 * Returns the value at a dotted path such as `spec.template.spec`, or undefined. `path` must not come from a client,
 * because every path is cached forever.
 */
export function at(value: unknown, path: string): unknown {
  // Return early to skip the lookup of the path. This case is common, because most optional parent fields are absent.
  if (!isFields(value)) return undefined
  let current: unknown = value
  for (const name of namesOf(path)) {
    if (!isFields(current) || !Object.hasOwn(current, name)) return undefined
    current = current[name]
  }
  return current
}

export function textAt(value: unknown, path: string, fallback = ''): string {
  const found = at(value, path)
  return typeof found === 'string' && found !== '' ? found : fallback
}

export function numberAt(value: unknown, path: string, fallback = 0): number {
  const found = rounded(at(value, path))
  return typeof found === 'number' ? found : fallback
}

export function listAt(value: unknown, path: string): unknown[] {
  const found = at(value, path)
  return Array.isArray(found) ? found : []
}

export function fieldsAt(value: unknown, path: string): Fields {
  const found = at(value, path)
  return isFields(found) ? found : {}
}

/** Sets a field to `value` if the field is absent or null. */
export function setDefault(fields: Fields, name: string, value: unknown): void {
  if (fields[name] === undefined || fields[name] === null) fields[name] = value
}

/**
 * Returns the object at `name`, creating it if it is missing. If the field has another type, it is left for validation
 * to report, and the result is an empty object that is not part of `fields`.
 */
export function ensureFields(fields: Fields, name: string): Fields {
  setDefault(fields, name, {})
  const found = fields[name]
  return isFields(found) ? found : {}
}

export function except(fields: unknown, ...names: readonly string[]): Fields {
  return Object.fromEntries(Object.entries(isFields(fields) ? fields : {}).filter(([name]) => !names.includes(name)))
}

export function hasCondition(object: unknown, type: string): boolean {
  return listAt(object, 'status.conditions').some(
    (condition) => textAt(condition, 'type') === type && textAt(condition, 'status') === 'True',
  )
}
