/**
 * Correlates parts of a new value with the old one, and detects unchanged parts. Fields in the schema correlate by name, and items of
 * map-type lists by key. Items of other lists do not correlate.
 */
import { canonicalJson, equalJson, isObject, type JsonObject, MAX_DEPTH, own } from './json.ts'
import type { Schema } from './schema.ts'

/**
 * A value in the old object, and the schema that applies to both it and the new value. The schema is never one from
 * inside `allOf`, `anyOf`, `oneOf` or `not`.
 */
export interface Correlated {
  readonly value: unknown
  readonly schema: Schema
}

export function correlateField(old: Correlated | undefined, key: string): Correlated | undefined {
  if (old === undefined || !isObject(old.value) || !Object.hasOwn(old.value, key)) return undefined
  const rest = old.schema.additionalProperties
  const schema = own(old.schema.properties, key) ?? (typeof rest === 'object' ? rest : undefined)
  return schema === undefined ? undefined : { value: old.value[key], schema }
}

type CorrelateItem = (item: unknown) => Correlated | undefined

/**
 * Returns a function that finds the item of the old list that has the same keys as a new item. It finds nothing unless
 * the list has `x-kubernetes-list-type: map`.
 */
export function itemCorrelator(old: Correlated | undefined): CorrelateItem {
  const items = old?.schema.items
  if (old === undefined || items === undefined || !isListMap(old.schema) || !Array.isArray(old.value)) {
    return () => undefined
  }
  const keys = old.schema['x-kubernetes-list-map-keys'] ?? []
  const byKey = new Map<string, Correlated>()
  for (const item of old.value) {
    const text = keyText(item, keys)
    if (text !== undefined && !byKey.has(text)) byKey.set(text, { value: item, schema: items })
  }
  return (item) => byKey.get(keyText(item, keys) ?? '')
}

function isListMap(schema: Schema): boolean {
  return schema['x-kubernetes-list-type'] === 'map' && (schema['x-kubernetes-list-map-keys'] ?? []).length > 0
}

/** Returns the values of a list item's key fields as one string, or undefined if the item lacks one of them. */
function keyText(item: unknown, keys: readonly string[]): string | undefined {
  if (!isObject(item) || !keys.every((key) => Object.hasOwn(item, key))) return undefined
  return keys.map((key) => canonicalJson(item[key])).join()
}

/**
 * Reports whether `value` equals the old value, ignoring the order of items in map-type lists. An object with a field
 * that is not in its schema never counts as unchanged, because the field's meaning is unknown.
 */
export function isUnchanged(value: unknown, old: Correlated, depth = 0): boolean {
  if (depth > MAX_DEPTH) return false
  if (typeof value !== 'object') return equalJson(value, old.value)
  if (isObject(value)) return isObject(old.value) && areFieldsUnchanged(value, old.value, old, depth)
  if (!Array.isArray(value) || !Array.isArray(old.value) || !isListMap(old.schema)) return equalJson(value, old.value)
  const correlate = itemCorrelator(old)
  return (
    value.length === old.value.length &&
    value.every((item) => {
      const oldItem = correlate(item)
      return oldItem !== undefined && isUnchanged(item, oldItem, depth + 1)
    })
  )
}

function areFieldsUnchanged(value: JsonObject, old: JsonObject, parent: Correlated, depth: number): boolean {
  const keys = Object.keys(value)
  return (
    keys.length === Object.keys(old).length &&
    keys.every((key) => {
      const field = correlateField(parent, key)
      return field !== undefined && isUnchanged(value[key], field, depth + 1)
    })
  )
}
