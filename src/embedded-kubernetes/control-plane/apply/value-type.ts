/**
 * Describes, from a schema, how server-side apply merges a value and which of its parts are owned separately. A scalar,
 * an atomic list and an atomic map are owned as a whole. Other lists are owned per item, and other maps per field. If
 * the schema gives no type, all three properties are set and the value decides which one applies.
 */
import { isEmptyTextByDefault, REF_PREFIX, resolveBuiltin } from '../builtin/schemas.ts'
import { GO_BYTES } from '../schema/formats.ts'
import { isObject, own } from '../schema/json.ts'
import { resolveSchema } from '../schema/resolve-schema.ts'
import type { ResolveRef, Schema } from '../schema/schema.ts'

export interface ValueType {
  readonly scalar: ScalarKind | undefined
  readonly list: ListType | undefined
  readonly map: MapType | undefined
}

export type ScalarKind = 'number' | 'string' | 'boolean' | 'any'

export interface ListType {
  readonly atomic: boolean
  /** The names of the fields that identify an item. It is empty for a list of type `set`. */
  readonly keys: readonly string[]
  readonly items: ValueType
}

export interface MapType {
  readonly atomic: boolean
  /** Returns the type of a field that the schema declares by name. */
  declared(name: string): ValueType | undefined
  /** Returns the default value of a field that the schema declares by name. */
  defaultOf(name: string): unknown
  /** The type of the fields that the schema does not declare by name, or undefined if it allows no such fields. */
  readonly rest: ValueType | undefined
}

/** A value without a schema that is owned as a whole. */
const UNTYPED: ValueType = freeType(true, () => UNTYPED)

/** A value without a schema. Its maps are owned per field, and its lists as a whole. */
const DEDUCED: ValueType = freeType(false, () => DEDUCED)

function freeType(atomic: boolean, inner: () => ValueType): ValueType {
  return {
    scalar: 'any',
    list: {
      atomic: true,
      keys: [],
      get items() {
        return UNTYPED
      },
    },
    map: {
      atomic,
      declared: () => undefined,
      defaultOf: () => undefined,
      get rest() {
        return inner()
      },
    },
  }
}

interface Context {
  readonly resolve: ResolveRef
  /** True at and below a schema with `x-kubernetes-preserve-unknown-fields`, where every object keeps unknown fields. */
  readonly preserve: boolean
}

const types = { pruned: new WeakMap<Schema, ValueType>(), preserving: new WeakMap<Schema, ValueType>() }

/** Returns the type of the values that a schema describes. The result is cached for each schema. */
export function valueTypeOf(schema: Schema, context: Context): ValueType {
  const known = context.preserve ? types.preserving : types.pruned
  const type = known.get(schema)
  if (type !== undefined) return type
  const made = makeType(schema, context)
  known.set(schema, made)
  return made
}

/** The schema reference of a RawExtension, which may contain any object and is replaced as a whole. */
const RAW = `${REF_PREFIX}io.k8s.apimachinery.pkg.runtime.RawExtension`

function makeType(schema: Schema, context: Context): ValueType {
  if (schema.$ref === RAW || schema.allOf?.[0]?.$ref === RAW) return UNTYPED
  const resolved = resolveSchema(schema, context.resolve)
  const preserve = context.preserve || resolved['x-kubernetes-preserve-unknown-fields'] === true
  const type = typeOfResolved(resolved, { ...context, preserve })
  const override = schema === resolved ? undefined : schema['x-kubernetes-map-type']
  if (override === undefined || type.map === undefined) return type
  return { ...type, map: new SchemaMap(resolved, { ...context, preserve }, override === 'atomic') }
}

function typeOfResolved(schema: Schema, context: Context): ValueType {
  switch (schema.type) {
    case undefined:
      return { scalar: 'any', list: new SchemaList(schema, context), map: new SchemaMap(schema, context) }
    case 'object':
      return { scalar: undefined, list: undefined, map: new SchemaMap(schema, context) }
    case 'array':
      return { scalar: undefined, list: new SchemaList(schema, context), map: undefined }
    default:
      return { scalar: scalarKind(schema), list: undefined, map: undefined }
  }
}

function scalarKind({ type, format }: Schema): ScalarKind {
  if (type === 'boolean') return 'boolean'
  if (type === 'integer' || type === 'number') return 'number'
  return format === undefined || format === '' || format === 'byte' || format === GO_BYTES ? 'string' : 'any'
}

class SchemaList implements ListType {
  readonly atomic: boolean
  readonly keys: readonly string[]
  readonly #schema: Schema
  readonly #context: Context
  #items: ValueType | undefined

  constructor(schema: Schema, context: Context) {
    this.#schema = schema
    this.#context = context
    const { atomic, keys } = listKind(schema)
    this.atomic = atomic
    this.keys = keys
  }

  get items(): ValueType {
    const { items } = this.#schema
    this.#items ??= items === undefined ? UNTYPED : valueTypeOf(items, this.#context)
    return this.#items
  }
}

/**
 * Returns whether a list is atomic, and which fields identify its items. Without `x-kubernetes-list-type`, the strategy
 * and merge key for strategic merge patches decide.
 */
function listKind(schema: Schema): { atomic: boolean; keys: readonly string[] } {
  const type = schema['x-kubernetes-list-type']
  if (type === 'map') return { atomic: false, keys: schema['x-kubernetes-list-map-keys'] ?? [] }
  if (type !== undefined) return { atomic: type === 'atomic', keys: [] }
  const strategy = schema['x-kubernetes-patch-strategy']
  if (strategy !== 'merge' && strategy !== 'merge,retainKeys') return { atomic: true, keys: [] }
  const key = schema['x-kubernetes-patch-merge-key']
  return { atomic: false, keys: key === undefined ? [] : [key] }
}

const RESOURCE_FIELDS: Readonly<Record<string, Schema>> = {
  apiVersion: { type: 'string' },
  kind: { type: 'string' },
  metadata: { $ref: `${REF_PREFIX}io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta` },
}

class SchemaMap implements MapType {
  readonly atomic: boolean
  readonly #schema: Schema
  readonly #context: Context
  readonly #fields = new Map<string, ValueType | undefined>()
  #rest: { readonly type: ValueType | undefined } | undefined

  constructor(schema: Schema, context: Context, atomic = schema['x-kubernetes-map-type'] === 'atomic') {
    this.#schema = schema
    this.#context = context
    this.atomic = atomic
  }

  declared(name: string): ValueType | undefined {
    const known = this.#fields.get(name)
    if (known !== undefined) return known
    const made = this.#declared(name)
    // Only names that the schema declares are cached, because a client could fill the cache with any number of others.
    if (made !== undefined) this.#fields.set(name, made)
    return made
  }

  #declared(name: string): ValueType | undefined {
    const embedded = this.#schema['x-kubernetes-embedded-resource'] === true ? own(RESOURCE_FIELDS, name) : undefined
    if (embedded !== undefined) return builtinType(embedded)
    const field = own(this.#schema.properties, name)
    return field === undefined ? undefined : valueTypeOf(field, this.#context)
  }

  defaultOf(name: string): unknown {
    const field = own(this.#schema.properties, name)
    if (field === undefined || field.default !== undefined) return field?.default
    if (isEmptyTextByDefault(field)) return ''
    // kube-apiserver decodes a built-in kind into a Go struct, in which an omitted required string becomes an empty string.
    const isText = this.#context.resolve === resolveBuiltin && field.type === 'string'
    return isText && this.#schema.required?.includes(name) === true ? '' : undefined
  }

  get rest(): ValueType | undefined {
    this.#rest ??= { type: this.#restType() }
    return this.#rest.type
  }

  #restType(): ValueType | undefined {
    const { additionalProperties: rest, properties } = this.#schema
    if (isObject(rest)) return valueTypeOf(rest, this.#context)
    if (rest !== undefined) return rest ? DEDUCED : undefined
    const free = this.#context.preserve || properties === undefined || Object.keys(properties).length === 0
    return free ? DEDUCED : undefined
  }
}

function builtinType(schema: Schema): ValueType {
  return valueTypeOf(schema, { resolve: resolveBuiltin, preserve: false })
}

interface TypedKind {
  readonly origin: 'builtin' | 'custom'
  readonly prune: boolean
  readonly resolve: ResolveRef
  schema(): Schema
}

const roots = new WeakMap<Schema, ValueType>()

/**
 * Returns the type of a kind's objects. A custom resource gets the standard `apiVersion`, `kind` and `metadata`,
 * whatever its schema says about them.
 */
export function objectType(kind: TypedKind): ValueType {
  const schema = kind.schema()
  if (kind.origin === 'builtin') return valueTypeOf(schema, { resolve: kind.resolve, preserve: false })
  return roots.getOrInsertComputed(schema, () => {
    const root: Schema = { ...schema, 'x-kubernetes-embedded-resource': true }
    return valueTypeOf(root, { resolve: kind.resolve, preserve: !kind.prune })
  })
}

export type Shape = 'map' | 'scalar' | 'list'

/**
 * Returns whether a value is handled as a map, a list or a scalar. If the type does not allow the value's own shape,
 * the result is the first of map, scalar and list that it does allow.
 */
export function shapeOf(type: ValueType, value: unknown): Shape {
  if (Array.isArray(value)) {
    if (type.list !== undefined) return 'list'
  } else if (isObject(value)) {
    if (type.map !== undefined) return 'map'
  } else if (value !== null && value !== undefined && type.scalar !== undefined) {
    return 'scalar'
  }
  if (type.map !== undefined) return 'map'
  return type.scalar === undefined ? 'list' : 'scalar'
}

/** Returns the type of a map's field. If the schema does not cover the field, its type is deduced from its value. */
export function fieldType(map: MapType, name: string): ValueType {
  return map.declared(name) ?? map.rest ?? DEDUCED
}
