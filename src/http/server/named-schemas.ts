/**
 * Moves the schemas that have a `title` to the `components` of the OpenAPI document, so that a generated client has one type for each.
 * The routes keep whole schemas, because the code that reads them, such as the search for unknown fields, follows no references.
 */
import { isDeepStrictEqual } from 'node:util'
import { isRecord } from '../../base/is-record.ts'

const PREFIX = '#/components/schemas/'

type Schema = Readonly<Record<string, unknown>>

interface Document {
  readonly paths?: object
  readonly components?: { readonly schemas?: object }
}

/** @throws Error if two schemas have one title, and differ in more than their descriptions */
export function withNamedSchemas<T extends Document>(document: T): T {
  const named = new Map<string, Schema>(Object.entries(document.components?.schemas ?? {}))
  const paths = mapObjects(document.paths, (value) => {
    const { title, ...schema } = value
    // A field may be called `title` too, but its value is then a schema.
    if (typeof title !== 'string') return value
    const first = named.getOrInsert(title, schema)
    if (!isDeepStrictEqual({ ...first, description: '' }, { ...schema, description: '' }))
      throw new Error(`two different schemas have the title ${title}`)
    const { description } = schema
    return { $ref: `${PREFIX}${title}`, ...(description === first['description'] ? {} : { description }) }
  })
  const schemas = Object.fromEntries([...named].toSorted(([a], [b]) => (a < b ? -1 : 1)))
  return { ...document, paths, components: { ...document.components, schemas } }
}

/** Returns the document with each reference in its paths replaced by the schema that it names. */
export function withInlineSchemas<T extends Document>(document: T): T {
  const named = new Map<string, Schema>(Object.entries(document.components?.schemas ?? {}))
  const inline = (name: string, beside: Schema): unknown => mapReferences({ ...named.get(name), ...beside }, inline)
  return { ...document, paths: mapReferences(document.paths, inline) }
}

/** Returns a copy of a JSON value in which `change` has replaced each reference. `beside` has the reference's other fields. */
export function mapReferences(value: unknown, change: (name: string, beside: Schema) => unknown): unknown {
  return mapObjects(value, (object) => {
    const { $ref, ...beside } = object
    return typeof $ref === 'string' ? change($ref.slice(PREFIX.length), beside) : object
  })
}

/** Returns a copy of a JSON value in which `change` has replaced each object, the innermost first. */
function mapObjects(value: unknown, change: (object: Schema) => unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => mapObjects(item, change))
  if (!isRecord(value)) return value
  return change(Object.fromEntries(Object.entries(value).map(([key, child]) => [key, mapObjects(child, change)])))
}
