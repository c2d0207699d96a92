/** Derives CEL types from schemas. Rules cannot access a field that has no type. */
import { memoize } from '../../../base/memoize.ts'
import type { Schema } from '../schema/schema.ts'
import { BOOL, BYTES, type CelType, DOUBLE, DURATION, DYN, INT, listOf, mapOf, STRING, TIMESTAMP } from './cel-type.ts'
import { escapeFieldName } from './field-names.ts'

const declared = new WeakMap<Schema, CelType | typeof UNTYPED>()
const UNTYPED = Symbol('untyped')

/**
 * Returns the CEL type of a schema, or undefined if it has none. With `isResource`, rules can read `apiVersion`,
 * `kind`, `metadata.name` and `metadata.generateName` even if the schema does not declare them.
 */
export function declareType(schema: Schema, isResource = isEmbedded(schema)): CelType | undefined {
  const known = isResource === isEmbedded(schema) ? declared.get(schema) : undefined
  if (known !== undefined) return known === UNTYPED ? undefined : known
  const type = declare(schema, isResource)
  if (isResource === isEmbedded(schema)) declared.set(schema, type ?? UNTYPED)
  return type
}

export function isEmbedded(schema: Schema): boolean {
  return schema['x-kubernetes-embedded-resource'] === true
}

function declare(schema: Schema, isResource: boolean): CelType | undefined {
  if (schema['x-kubernetes-int-or-string'] === true) return DYN
  switch (schema.type) {
    case 'array': {
      const item = schema.items && declareType(schema.items)
      return item && listOf(item)
    }
    case 'object':
      return declareObject(isResource ? withResourceFields(schema) : schema)
    case 'string':
      return STRING_FORMATS[schema.format ?? ''] ?? STRING
    case 'boolean':
      return BOOL
    case 'number':
      return DOUBLE
    case 'integer':
      return INT
    default:
      return undefined
  }
}

const STRING_FORMATS: Readonly<Record<string, CelType>> = {
  byte: BYTES,
  duration: DURATION,
  date: TIMESTAMP,
  'date-time': TIMESTAMP,
}

function declareObject(schema: Schema): CelType | undefined {
  const rest = schema.additionalProperties
  if (typeof rest === 'object') {
    const item = declareType(rest)
    return item && mapOf(STRING, item)
  }
  const fields = new Map<string, CelType>()
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    const type = declareType(property)
    const escaped = escapeFieldName(name)
    if (type !== undefined && escaped !== undefined) fields.set(escaped, type)
  }
  nextName += 1
  return { kind: 'object', name: `object${nextName}`, fields }
}

/**
 * The counter that gives each object type a unique name. Two objects therefore have the same type only if they come
 * from the same schema object.
 */
let nextName = 0

const TEXT: Schema = { type: 'string' }

/** Returns the schema of a resource as rules see it. Only the name fields of its metadata are visible. */
export const withResourceFields = memoize((schema: Schema): Schema => {
  const metadata: Schema = { type: 'object', properties: { name: TEXT, generateName: TEXT } }
  return { ...schema, properties: { ...schema.properties, apiVersion: TEXT, kind: TEXT, metadata } }
})
