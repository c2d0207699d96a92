/**
 * Applies the defaults of a structural schema in two passes. The first drops null fields that are not nullable and have
 * no default. The second copies the default into each absent field, and into each remaining null that is not nullable.
 * It works from the outside in, so that a default object also gets the defaults of its own fields.
 */
import { memoize } from '../../../base/memoize.ts'
import { ExactInteger } from './exact-integer.ts'
import { cloneJson, fieldIn, isObject, type JsonObject, MAX_DEPTH, own, setOwn } from './json.ts'
import { resolveSchema } from './resolve-schema.ts'
import type { ResolveRef, Schema } from './schema.ts'

/**
 * Applies the schema's defaults to `value` in place. `defaulted` is an object that already has its defaults, and the
 * nested objects that `value` shares with it are skipped.
 */
export function applyDefaults(schema: Schema, value: unknown, resolve: ResolveRef, defaulted?: unknown): void {
  dropNulls(schema, value, { resolve, depth: 0, defaulted })
  fillDefaults(schema, value, { resolve, depth: 0, defaulted })
}

interface Walk {
  readonly resolve: ResolveRef
  readonly depth: number
  /** The corresponding part of an object that already has its defaults. */
  readonly defaulted?: unknown
}

type Visit = (schema: Schema, value: unknown, walk: Walk) => void

function dropNulls(schema: Schema, value: unknown, walk: Walk): void {
  const here = resolveSchema(schema, walk.resolve)
  if (isObject(value)) {
    for (const key of Object.keys(value)) {
      const field = value[key] === null ? fieldSchema(here, key) : undefined
      if (field !== undefined && !isNullable(field, walk) && field.default === undefined) delete value[key]
    }
  }
  descend(here, value, walk, dropNulls)
}

function fillDefaults(schema: Schema, value: unknown, walk: Walk): void {
  const here = resolveSchema(schema, walk.resolve)
  if (isObject(value)) {
    fillAbsent(here, value)
    fillNullFields(here, value, walk)
  } else if (Array.isArray(value)) {
    fillNullItems(here, value, walk)
  }
  descend(here, value, walk, fillDefaults)
}

function fillAbsent(schema: Schema, value: JsonObject): void {
  for (const [name, content] of defaultsOf(schema)) {
    if (!Object.hasOwn(value, name)) setOwn(value, name, cloneJson(content))
  }
}

/** Returns the defaults of a schema's direct fields. The result is cached; most schemas have none. */
const defaultsOf = memoize(({ properties = {} }: Schema): ReadonlyArray<[name: string, content: unknown]> => {
  return Object.entries(properties).flatMap(([name, field]) =>
    field.default === undefined ? [] : [[name, field.default]],
  )
})

function fillNullFields(schema: Schema, value: JsonObject, walk: Walk): void {
  for (const key of Object.keys(value)) {
    if (value[key] !== null) continue
    const field = fieldSchema(schema, key)
    if (field?.default !== undefined && !isNullable(field, walk)) setOwn(value, key, cloneJson(field.default))
  }
}

function fillNullItems(schema: Schema, value: unknown[], walk: Walk): void {
  const { items } = schema
  if (items?.default === undefined || isNullable(items, walk)) return
  for (const [index, item] of value.entries()) {
    if (item === null) value[index] = cloneJson(items.default)
  }
}

/** Visits the parts of a value that have a schema. */
function descend(schema: Schema, value: unknown, walk: Walk, visit: Visit): void {
  if (typeof value !== 'object' || value === null || value instanceof ExactInteger || walk.depth >= MAX_DEPTH) return
  if (Array.isArray(value)) descendItems(schema.items, value, inside(walk), visit)
  else if (schema.properties !== undefined || typeof schema.additionalProperties === 'object') {
    descendFields(schema, value as JsonObject, walk, visit)
  }
}

function inside({ resolve, depth }: Walk, defaulted?: unknown): Walk {
  return { resolve, depth: depth + 1, defaulted }
}

function descendItems(items: Schema | undefined, value: readonly unknown[], walk: Walk, visit: Visit): void {
  if (items === undefined) return
  for (const item of value) if (isContainer(item)) visit(items, item, walk)
}

function descendFields(schema: Schema, value: JsonObject, walk: Walk, visit: Visit): void {
  for (const key of Object.keys(value)) {
    const field = isContainer(value[key]) ? fieldSchema(schema, key) : undefined
    if (field === undefined) continue
    const defaulted = fieldIn(walk.defaulted, key)
    if (defaulted !== value[key]) visit(field, value[key], inside(walk, defaulted))
  }
}

function isContainer(value: unknown): boolean {
  return typeof value === 'object' && value !== null
}

function isNullable(field: Schema, walk: Walk): boolean {
  return field.nullable === true || resolveSchema(field, walk.resolve).nullable === true
}

export function fieldSchema(schema: Schema, key: string): Schema | undefined {
  const property = own(schema.properties, key)
  if (property !== undefined) return property
  return typeof schema.additionalProperties === 'object' ? schema.additionalProperties : undefined
}
