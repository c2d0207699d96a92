/**
 * Provides the builders from which the schema of each kind is written. That one schema is the source of the TypeScript
 * type, the CRD, the defaults, input validation and the reference page. Every builder therefore requires a description,
 * and emits only what a structural schema allows.
 *
 * A field with a default is required in the TypeScript type. The API server fills in defaults on write and on read, so
 * every object that it returns has the field. `Input` gives the type of a manifest, in which such fields are optional.
 */
import {
  type ObjectOptions,
  type Static,
  type StringOptions,
  type TArray,
  type TObject,
  type TOptional,
  type TProperties,
  type TSchema,
  type TUnsafe,
  Type,
} from '@sinclair/typebox'
import { mapChildren, type StructuralSchema } from './structural.ts'

/** A CEL validation rule, which the API server checks when an object is created or updated. */
export interface Rule {
  readonly rule: string
  readonly message: string
  readonly fieldPath?: string
  readonly reason?: 'FieldValueInvalid' | 'FieldValueForbidden' | 'FieldValueRequired'
}

/** The marker key of `Defaulted`, which exists only in types. It is a symbol because a schema's type already has every string as a key. */
declare const hasDefault: unique symbol

/** Marks a schema that has a default. Its field is required in the stored object's type, and optional in `Input`. */
export interface Defaulted {
  readonly [hasDefault]?: true
}

const MAX_INT32 = 2_147_483_647

const ANY_PARTS = '([0-9]+([.][0-9]+)?[dhms])*'
const PART_ABOVE_ZERO = '(0*[1-9][0-9]*([.][0-9]+)?|0+[.]0*[1-9][0-9]*)[dhms]'

/** The pattern of a duration above zero, such as `1h30m`. It follows the grammar of `parseDuration`. */
export const DURATION = `^\\s*${ANY_PARTS}${PART_ABOVE_ZERO}${ANY_PARTS}\\s*$`

/** The pattern of a DNS label, which many Kubernetes names must match. It does not limit the length. */
export const DNS_LABEL = '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'

export const text = (description: string, options: StringOptions = {}) => Type.String({ description, ...options })

/** Declares a string field that must not be empty. */
export const name = (description: string, options: StringOptions = {}) =>
  text(description, { minLength: 1, ...options })

export const flag = (description: string) => Type.Boolean({ description })

/** Declares a field for a non-negative 32-bit integer. */
export const count = (description: string, options: { minimum?: number; maximum?: number } = {}) =>
  Type.Integer({ description, format: 'int32', minimum: 0, maximum: MAX_INT32, ...options })

/** Declares an integer field whose value may exceed 32 bits, such as a generation. */
export const longCount = (description: string, minimum = 0) => Type.Integer({ description, format: 'int64', minimum })

/** Declares a field for a duration such as `90m`, `1h30m`, `1.5h` or `7d`. */
export const duration = (description: string) => text(description, { pattern: DURATION, maxLength: 64 })

/** Declares a field for an RFC 3339 timestamp. */
export const timestamp = (description: string) => text(description, { format: 'date-time' })

/** Declares a string field that must have one of the given values. */
export const choice = <const V extends readonly string[]>(values: V, description: string): TUnsafe<V[number]> =>
  Type.Unsafe<V[number]>({ type: 'string', enum: [...values], description })

/** Declares an object with the given fields. The API server drops other fields, unless `options` tells it to keep them. */
export const object = <P extends TProperties>(description: string, properties: P, options: ObjectOptions = {}) =>
  Type.Object(properties, { description, ...options })

/** Declares an atomic list, which server-side apply replaces as a whole. */
export const list = <T extends TSchema>(description: string, items: T, options: ListLimits = {}): TArray<T> =>
  Type.Array(items, { description, 'x-kubernetes-list-type': 'atomic', ...options })

/** Declares a list whose items are identified by the fields in `keys`, so that different field managers can own different items. */
export const keyedList = <T extends TSchema>(
  description: string,
  items: T,
  keys: readonly string[],
  options: ListLimits = {},
): TArray<T> =>
  Type.Array(items, {
    description,
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': [...keys],
    ...options,
  })

/** Declares a map of strings. `Type.Record` cannot be used, because it emits `patternProperties`, which a structural schema forbids. */
export const stringMap = (description: string) =>
  Type.Unsafe<Record<string, string>>({ type: 'object', description, additionalProperties: { type: 'string' } })

export const mapOf = <T extends TSchema>(description: string, values: T, options: ObjectOptions = {}) =>
  Type.Unsafe<Record<string, Static<T>>>({ type: 'object', description, additionalProperties: values, ...options })

/** Declares a map of Kubernetes quantities, each written as a string such as `500m` or as an integer. */
export const quantityMap = (description: string) =>
  Type.Unsafe<Record<string, string | number>>({
    type: 'object',
    description,
    additionalProperties: { 'x-kubernetes-int-or-string': true, anyOf: [{ type: 'integer' }, { type: 'string' }] },
  })

/** Declares an object of any shape. The API server keeps all of its fields. */
export const anyObject = (description: string) =>
  Type.Unsafe<Record<string, unknown>>({
    type: 'object',
    description,
    'x-kubernetes-preserve-unknown-fields': true,
  })

export const optional = <T extends TSchema>(schema: T) => Type.Optional(schema)

/** Returns the schema with `value` as its default. */
export const defaulted = <T extends TSchema>(schema: T, value: unknown): T & Defaulted => ({
  ...schema,
  default: value,
})

/** The words with which `notImplemented` begins the description of a field that is accepted but has no effect. */
export const NOT_IMPLEMENTED = 'Not implemented'

/**
 * Adds "Not implemented" to the description of a field and of every field below it. Such a field is accepted only so
 * that already published manifests can still be applied. `effect` tells the user what happens instead.
 */
export function notImplemented<T extends TSchema>(schema: T, effect: string): T {
  const marked = (field: StructuralSchema, mark = NOT_IMPLEMENTED): StructuralSchema => ({
    ...mapChildren(field, (child) => marked(child)),
    description: `${mark}. ${field.description ?? ''}`.trim(),
  })
  return { ...schema, ...marked(schema as StructuralSchema, `${NOT_IMPLEMENTED}: ${effect}`) }
}

export const withRules = <T extends TSchema>(schema: T, rules: readonly Rule[]): T => ({
  ...schema,
  'x-kubernetes-validations': rules.map((rule) => ({ ...rule })),
})

interface ListLimits {
  readonly minItems?: number
  readonly maxItems?: number
}

type MayBeLeftOut<S> = typeof hasDefault extends keyof S ? true : IsOptional<S>
type IsOptional<S> = S extends TOptional<TSchema> ? true : false

/** The type of a value as it is written in a manifest, where fields with a default may be left out. */
export type Input<S extends TSchema> =
  S extends TObject<infer P>
    ? { [K in keyof P as MayBeLeftOut<P[K]> extends true ? never : K]: Input<P[K]> } & {
        [K in keyof P as MayBeLeftOut<P[K]> extends true ? K : never]?: Input<P[K]>
      }
    : S extends TArray<infer I>
      ? Array<Input<I>>
      : Static<S>

/** Declares a reference to an object by name. The UID is optional, because it may not be known yet. */
export const objectRef = (description: string) =>
  object(description, {
    name: name('Name of the object.'),
    uid: optional(name('UID of the object; distinguishes it from a recreated one with the same name.')),
  })

/** Declares a reference by name and UID, which never matches a recreated object of the same name. */
export const exactRef = (description: string) =>
  object(description, { name: name('Name of the object.'), uid: name('UID of the object.') })
