/**
 * Explains why a value does not match the types of a built-in kind. The wording matches kube-apiserver's JSON decoder, because users search
 * for these messages, for example after quoting a number in a manifest.
 */
import { GO_BYTES } from '../schema/formats.ts'
import { base64FaultAt } from '../schema/go-base64.ts'
import { isObject, own } from '../schema/json.ts'
import { resolveSchema } from '../schema/resolve-schema.ts'
import type { ResolveRef, Schema } from '../schema/schema.ts'
import type { ResourceDefinition } from './resource-definition.ts'

interface Place {
  readonly schema: Schema
  /** The innermost Go struct on the path to the value. */
  readonly struct: string
  /** The names of the fields on the path from the root to the value. */
  readonly fields: readonly string[]
  readonly value: unknown
}

/** Returns the message for a value of the wrong type. `path` is the value's field path, as written in validation errors. */
export function decodeProblem(definition: ResourceDefinition, path: string, root: unknown): string {
  const { resolve, kind } = definition
  let place: Place = { schema: definition.schema(), struct: kind, fields: [], value: root }
  for (const step of stepsOf(path)) place = enter(place, step, resolve)
  const { schema, struct, fields, value } = place
  const { format } = resolveSchema(schema, resolve)
  if (typeof value === 'string' && format === GO_BYTES)
    return `illegal base64 data at input byte ${base64FaultAt(value)}`
  if (typeof value === 'string' && format === 'date-time') return timeProblem(value)
  const type = goType(schema, resolve)
  return `json: cannot unmarshal ${foundType(value)} into Go struct field ${[struct, ...fields].join('.')} of type ${type}`
}

export function timeProblem(text: string): string {
  return `parsing time ${JSON.stringify(text)} as "2006-01-02T15:04:05Z07:00": cannot parse ${JSON.stringify(text)} as "2006"`
}

/** Splits a path such as `a.b[0].c` or `a[key]`. */
function stepsOf(path: string): string[] {
  return [...path.matchAll(/\[([^\]]*)\]|[^.[]+/g)].map(([step]) => step)
}

function enter(place: Place, step: string, resolve: ResolveRef): Place {
  const schema = resolveSchema(place.schema, resolve)
  if (step.startsWith('[')) return enterElement(place, schema, step.slice(1, -1))
  const property = own(schema.properties, step)
  // A step that the schema does not declare is taken as a map key, because a path may write it as `.key` as well as `[key]`.
  if (property === undefined) return enterElement(place, schema, step)
  const struct = place.schema.$ref === undefined ? place.struct : structName(place.schema.$ref)
  const value = isObject(place.value) ? own(place.value, step) : undefined
  return { schema: unwrapped(property), struct, fields: [...place.fields, step], value }
}

function enterElement(place: Place, schema: Schema, key: string): Place {
  const rest = typeof schema.additionalProperties === 'object' ? schema.additionalProperties : undefined
  const element = schema.items ?? rest ?? {}
  const { value } = place
  const inner = Array.isArray(value) ? value[Number(key)] : isObject(value) ? own(value, key) : undefined
  return { ...place, schema: unwrapped(element), value: inner }
}

/** Returns the reference inside an `allOf`. OpenAPI wraps a `$ref` in an `allOf` with one item if the schema has other keywords too. */
function unwrapped(schema: Schema): Schema {
  const [only] = schema.allOf ?? []
  return schema.$ref === undefined && only?.$ref !== undefined ? only : schema
}

function structName(ref: string): string {
  return ref.slice(ref.lastIndexOf('.') + 1)
}

const SCALARS: Readonly<Record<string, string>> = { number: 'float64', boolean: 'bool' }

function goType(schema: Schema, resolve: ResolveRef): string {
  const { type, format, items } = resolveSchema(schema, resolve)
  if (type === 'array') return `[]${items === undefined ? 'interface {}' : goType(unwrapped(items), resolve)}`
  if (type === 'integer') return format === 'int64' ? 'int64' : 'int32'
  if (format === GO_BYTES) return '[]uint8'
  return type === 'object' ? goObjectType(schema, resolve) : (SCALARS[type ?? ''] ?? 'string')
}

function goObjectType(schema: Schema, resolve: ResolveRef): string {
  const { additionalProperties } = resolveSchema(schema, resolve)
  if (typeof additionalProperties === 'object') return `map[string]${goType(unwrapped(additionalProperties), resolve)}`
  return schema.$ref === undefined ? 'map[string]interface {}' : `v1.${structName(schema.$ref)}`
}

function foundType(value: unknown): string {
  if (Array.isArray(value)) return 'array'
  if (typeof value === 'boolean') return 'bool'
  return typeof value
}
