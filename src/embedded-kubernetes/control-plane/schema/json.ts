/** Reads, copies and compares plain JSON values. The functions are safe for keys such as `__proto__`, and limit their own recursion. */
import { ExactInteger } from './exact-integer.ts'

export type JsonObject = Record<string, unknown>

/**
 * The nesting depth at which recursive functions over JSON values stop descending. Real objects stay under 50 levels;
 * the limit keeps a hostile request body from overflowing the stack.
 */
export const MAX_DEPTH = 400

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof ExactInteger)
}

/** Returns `value` if it is an object, and an empty object otherwise. */
export function asObject(value: unknown): JsonObject {
  return isObject(value) ? value : {}
}

/** Returns an object's own field, never one inherited from `Object.prototype`. */
export function own<T>(object: Readonly<Record<string, T>> | undefined, key: string): T | undefined {
  return object !== undefined && Object.hasOwn(object, key) ? object[key] : undefined
}

/** Returns an own field of a value of unknown type. */
export function fieldIn(value: unknown, key: string): unknown {
  return isObject(value) ? own(value, key) : undefined
}

/** Sets an own field, even one named `__proto__`, for which plain assignment would change the prototype. */
export function setOwn(object: JsonObject, key: string, value: unknown): void {
  if (key === '__proto__') {
    Object.defineProperty(object, key, { value, writable: true, enumerable: true, configurable: true })
  } else {
    object[key] = value
  }
}

/** Returns a deep copy. Values nested deeper than `MAX_DEPTH` are shared, not copied, so callers must reject such request bodies first. */
export function cloneJson<T>(value: T): T {
  return cloneAt(value, 0) as T
}

function cloneAt(value: unknown, depth: number): unknown {
  if (depth > MAX_DEPTH || typeof value !== 'object' || value === null || value instanceof ExactInteger) return value
  if (Array.isArray(value)) return value.map((item) => cloneAt(item, depth + 1))
  const copy: JsonObject = {}
  for (const key of Object.keys(value)) setOwn(copy, key, cloneAt((value as JsonObject)[key], depth + 1))
  return copy
}

/**
 * Returns `value` with the keys of all its objects sorted. Parts that are already sorted are reused, not copied.
 * `known` is a value whose keys are sorted, and the parts that `value` shares with it are skipped.
 */
export function sortedKeys(value: unknown, known?: unknown, depth = 0): unknown {
  if (value === known || typeof value !== 'object' || depth > MAX_DEPTH) return value
  if (Array.isArray(value)) {
    const items = value.map((item) => sortedKeys(item, undefined, depth + 1))
    return items.every((item, index) => item === value[index]) ? value : items
  }
  return isObject(value) ? sortedFields(value, known, depth + 1) : value
}

function sortedFields(value: JsonObject, known: unknown, depth: number): JsonObject {
  const keys = Object.keys(value)
  const isSorted = keys.every((key, index) => (keys[index - 1] ?? '') <= key)
  const parts = (isSorted ? keys : keys.sort()).map((key) => sortedKeys(value[key], fieldIn(known, key), depth))
  if (isSorted && keys.every((key, index) => parts[index] === value[key])) return value
  const sorted: JsonObject = {}
  for (const [index, key] of keys.entries()) setOwn(sorted, key, parts[index])
  return sorted
}

/** Reports whether two JSON values are deeply equal, ignoring the order of object keys. */
export function equalJson(left: unknown, right: unknown, depth = 0): boolean {
  if (left === right) return true
  if (typeof left !== 'object') return Object.is(left, right)
  if (depth > MAX_DEPTH) return false
  if (Array.isArray(left)) return Array.isArray(right) && equalItems(left, right, depth + 1)
  if (isObject(left) && isObject(right)) return equalFields(left, right, depth + 1)
  return left instanceof ExactInteger && right instanceof ExactInteger && String(left) === String(right)
}

function equalItems(left: readonly unknown[], right: readonly unknown[], depth: number): boolean {
  return left.length === right.length && left.every((item, index) => equalJson(item, right[index], depth))
}

function equalFields(left: JsonObject, right: JsonObject, depth: number): boolean {
  const keys = Object.keys(left)
  if (keys.length !== Object.keys(right).length) return false
  for (const key of keys) if (!Object.hasOwn(right, key) || !equalJson(left[key], right[key], depth)) return false
  return true
}

/**
 * Reports whether a value nests more than `limit` objects or arrays deep. It recurses no deeper than `limit`, so it is
 * safe on any input.
 */
export function isDeeperThan(value: unknown, limit: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (limit <= 0) return true
  if (Array.isArray(value)) return hasDeeperItem(value, limit - 1)
  // This uses `Object.keys`, because `Object.values` and `for...in` are slower for an object with very many fields.
  for (const key of Object.keys(value)) if (isDeeperThan((value as JsonObject)[key], limit - 1)) return true
  return false
}

function hasDeeperItem(items: readonly unknown[], limit: number): boolean {
  for (const item of items) if (isDeeperThan(item, limit)) return true
  return false
}

/** Returns JSON text with sorted keys, so that two values have the same text exactly if they are equal. Use it as a map key. */
export function canonicalJson(value: unknown, depth = 0): string {
  if (Array.isArray(value) && depth <= MAX_DEPTH) {
    return `[${value.map((item) => canonicalJson(item, depth + 1)).join(',')}]`
  }
  if (isObject(value) && depth <= MAX_DEPTH) {
    const fields = Object.keys(value)
      .sort()
      .map((key) => `${JSON.stringify(key)}:${canonicalJson(value[key], depth + 1)}`)
    return `{${fields.join(',')}}`
  }
  return JSON.stringify(value) ?? 'null'
}
