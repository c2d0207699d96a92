/** Copies the chosen fields of an object. */

import { isRecord } from '../../base/is-record.ts'

/** A tree of the fields to keep. `true` keeps a field with all of its content. An array is trimmed item by item. */
export interface Fields {
  readonly [field: string]: true | Fields
}

export const each = (fields: readonly string[], inner: true | Fields = true): Fields =>
  Object.fromEntries(fields.map((field) => [field, inner]))

export type Share = (value: unknown) => unknown

export function select(value: unknown, fields: true | Fields, finish: Share = (kept) => kept): unknown {
  if (fields === true) return value
  if (Array.isArray(value)) return value.map((item) => select(item, fields))
  if (!isRecord(value)) return value
  const kept: Record<string, unknown> = {}
  for (const field in fields) {
    const inner = value[field]
    if (inner !== undefined) kept[field] = finish(select(inner, fields[field] ?? true))
  }
  return kept
}
