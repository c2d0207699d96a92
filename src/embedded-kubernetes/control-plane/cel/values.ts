/** Converts JSON to CEL values according to its schema. The fields of an object are converted when they are first read. */

import { memoize } from '../../../base/memoize.ts'
import { type ExactInteger, isExactInteger } from '../schema/exact-integer.ts'
import { looseDuration } from '../schema/formats.ts'
import { isObject, type JsonObject, own } from '../schema/json.ts'
import type { Schema } from '../schema/schema.ts'
import { type CelValue, Duration, ListValue, MapValue, ObjectValue } from './cel-value.ts'
import { isEmbedded, withResourceFields } from './declare.ts'
import { escapeFieldName } from './field-names.ts'
import { parseDuration, parseTimestamp } from './time-text.ts'

/**
 * Converts a JSON value to a CEL value. `isResource` means that it is a whole Kubernetes object, whose metadata then
 * exposes only `name` and `generateName`.
 */
export function toCelValue(value: unknown, schema: Schema, isResource = isEmbedded(schema)): CelValue {
  if (Array.isArray(value)) return toList(value, schema)
  if (typeof value === 'string') return toTextValue(value, schema)
  if (typeof value === 'number' || isExactInteger(value)) return toNumber(value, schema)
  if (isObject(value)) return toContainer(value, schema, isResource)
  return typeof value === 'boolean' ? value : null
}

function toNumber(value: number | ExactInteger, schema: Schema): CelValue {
  const digits = String(value)
  return schema.type !== 'number' && /^-?\d+$/.test(digits) ? BigInt(digits) : Number(value)
}

function toTextValue(value: string, schema: Schema): CelValue {
  if (schema.type !== 'string') return value
  switch (schema.format) {
    case 'byte':
      return new Uint8Array(Buffer.from(value, 'base64'))
    case 'duration':
      return toDuration(value) ?? value
    case 'date':
      return parseTimestamp(`${value}T00:00:00Z`) ?? value
    case 'date-time':
      return parseTimestamp(value) ?? value
    default:
      return value
  }
}

function toDuration(text: string): Duration | undefined {
  const nanos = parseDuration(text)?.nanos ?? looseDuration(text)
  return nanos === undefined ? undefined : new Duration(nanos)
}

function toList(value: readonly unknown[], schema: Schema): ListValue {
  const items = schema.items ?? {}
  const keys = (schema['x-kubernetes-list-map-keys'] ?? []).map((key) => escapeFieldName(key) ?? key)
  return new ListValue(
    value.map((item) => toCelValue(item, items)),
    schema['x-kubernetes-list-type'] ?? 'atomic',
    keys,
  )
}

function toContainer(value: JsonObject, schema: Schema, isResource: boolean): CelValue {
  const rest = schema.additionalProperties
  if (typeof rest === 'object') return toMap(value, rest)
  if (schema.type !== 'object') return toMap(value, {})
  return toObject(value, isResource ? withResourceFields(schema) : schema)
}

function toMap(value: JsonObject, items: Schema): MapValue {
  return MapValue.of(Object.keys(value).map((key) => [key, toCelValue(value[key], items)]))
}

function toObject(value: JsonObject, schema: Schema): ObjectValue {
  const fields = fieldsOf(schema)
  const names: string[] = []
  for (const [escaped, { name }] of fields) if (isPresent(value, name)) names.push(escaped)
  return new ObjectValue(names, (escaped) => {
    const field = fields.get(escaped)
    if (field === undefined || !isPresent(value, field.name)) return undefined
    return toCelValue(own(value, field.name), field.schema)
  })
}

/** Reports whether the object has the field. A field that is null counts as absent. */
function isPresent(value: JsonObject, name: string): boolean {
  return (own(value, name) ?? null) !== null
}

interface Field {
  readonly name: string
  readonly schema: Schema
}

/** Returns the fields keyed by their escaped CEL names. */
const fieldsOf = memoize(({ properties = {} }: Schema): ReadonlyMap<string, Field> => {
  return new Map(Object.entries(properties).map(([name, schema]) => [escapeFieldName(name) ?? name, { name, schema }]))
})
