/** Reads own properties of untyped objects. A field that is missing or has another type yields the fallback. */

import { rounded } from '../schema/exact-integer.ts'
import { isObject } from '../schema/json.ts'

export type Fields = Record<string, unknown>

export const isFields: (value: unknown) => value is Fields = isObject

/** Caches split paths. They are constants in the code, so there are few, and every write reads them. */
const splitPaths = new Map<string, readonly string[]>()

function namesOf(path: string): readonly string[] {
  const known = splitPaths.get(path)
  if (known !== undefined) return known
  const names = path.split('.')
  splitPaths.set(path, names)
  return names
}

/** Returns the value at a dotted path such as `spec.template.spec`, or undefined. `path` must not come from a client. */
export function at(value: unknown, path: string): unknown {
  // Most optional parents are absent, which spares the lookup of the path.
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

/** Sets a field that is absent or null. */
export function setDefault(fields: Fields, name: string, value: unknown): void {
  if (fields[name] === undefined || fields[name] === null) fields[name] = value
}

/**
 * Returns the object at `name`, creating it if missing. A value of another type is left for validation, and a detached object is returned.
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
