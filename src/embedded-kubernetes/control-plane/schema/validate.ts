/**
 * Validates a value against a schema. The errors and their order follow kube-apiserver `[k8s kube-openapi]`: type,
 * junctors (anyOf, oneOf, allOf, not), string, number, list, enum, object; then embedded resources, then the uniqueness
 * of sets and maps. CEL rules are evaluated in `cel/`.
 */

import { memoize } from '../../../base/memoize.ts'
import { type Steps, step } from '../../../base/steps.ts'
import { type Correlated, correlateField, isUnchanged, itemCorrelator } from './correlate.ts'
import { checkEmbeddedResources } from './embedded-resource.ts'
import { rounded } from './exact-integer.ts'
import {
  forbiddenError,
  indexPath,
  invalidError,
  notSupportedError,
  requiredError,
  tooManyError,
} from './field-error.ts'
import { equalJson, isDeeperThan, isObject, type JsonObject, MAX_DEPTH, own } from './json.ts'
import { checkListTypes } from './list-type.ts'
import { resolveSchema } from './resolve-schema.ts'
import type { FieldError, ResolveRef, Schema } from './schema.ts'
import { checkJunctors, hasJunctors } from './validate-junctors.ts'
import { checkNumber, checkString } from './validate-scalar.ts'
import { checkType } from './validate-type.ts'
import { ValidationResult } from './validation-result.ts'

/** Returns the errors in `value`, which is a whole resource or the part of one at `path`. */
export function* validateInSteps(schema: Schema, value: unknown, resolve: ResolveRef, path = ''): Steps<FieldError[]> {
  if (yield* step(isDeeperThan(value, MAX_DEPTH))) return [tooDeep(path)]
  return [
    ...(yield* step(validateNode(schema, value, { resolve, depth: 0 }, path))).errors,
    ...(yield* step(checkEmbeddedResources(schema, value, resolve, path))),
    ...(yield* step(checkListTypes(schema, value, resolve, path))),
  ]
}

/**
 * Validates a built-in object against its schema, without the checks of embedded resources and list uniqueness.
 * Built-in kinds embed no resources, and their list types serve only to merge changes. Checks for duplicates are left
 * to each kind's strategy.
 */
export function* validateBuiltinInSteps(
  schema: Schema,
  value: unknown,
  resolve: ResolveRef,
): Steps<readonly FieldError[]> {
  if (yield* step(isDeeperThan(value, MAX_DEPTH))) return [tooDeep('')]
  return (yield* step(validateNode(schema, value, { resolve, depth: 0 }, ''))).errors
}

const tooDeep = (path: string): FieldError => forbiddenError(path, `must not be nested deeper than ${MAX_DEPTH} levels`)

interface ValidationContext {
  readonly resolve: ResolveRef
  readonly depth: number
  /** On an update, the correlated old value. Errors in unchanged values are tolerated. */
  readonly old?: Correlated | undefined
}

/**
 * Validates a value and its nested values against a schema. `name` is the value's path as error messages show it, in
 * which a map entry directly below the root starts with a dot.
 */
export function validateNode(
  schema: Schema,
  value: unknown,
  context: ValidationContext,
  name: string,
): ValidationResult {
  const result = new ValidationResult()
  if (context.depth > 2 * MAX_DEPTH || isKept(value, context)) return result
  const here = schemaHere(schema, context.resolve)
  const inner: ValidationContext = { resolve: context.resolve, depth: context.depth + 1, old: context.old }
  const field = fieldOf(name)
  addChecked(result, checkType(here, rounded(value), name, field))
  if (value !== null) {
    if (hasJunctors(here)) result.merge(validateBranches(here, value, inner, name))
    checkKind(result, { schema: here, value: rounded(value), context: inner, name, field })
  }
  addChecked(result, here.enum ? checkEnum(here.enum, value, field) : undefined)
  if (isObject(value)) checkObject(result, { schema: here, value, context: inner, name, field })
  result.matchCount++
  if (!result.isValid && context.old !== undefined && isUnchanged(value, context.old)) result.forget()
  return result
}

/**
 * Validates a value against `anyOf`, `oneOf`, `allOf` and `not`. The old value is not passed on, because tolerating
 * errors in unchanged values could invert the result of `not` and `oneOf`.
 */
function validateBranches(
  schema: Schema,
  value: unknown,
  { resolve, depth }: ValidationContext,
  name: string,
): ValidationResult {
  return checkJunctors(schema, (branch) => validateNode(branch, value, { resolve, depth }, name), name)
}

/**
 * Reports whether a value near the root is unchanged by an update, so that validating it can be skipped. For example, a
 * status write keeps the spec and most of the status. Deeper than `KEPT_DEPTH`, the comparison would cost as much as it
 * saves.
 */
function isKept(value: unknown, { old, depth }: ValidationContext): boolean {
  return depth <= KEPT_DEPTH && old !== undefined && isUnchanged(value, old)
}

const KEPT_DEPTH = 3

/**
 * Returns the context for validating the field `key`, with that field's old value. The root's `apiVersion` and `kind`
 * get no old value, so their errors are reported even if they are unchanged.
 */
function fieldContext(context: ValidationContext, key: string, name: string): ValidationContext {
  if (context.old === undefined) return context
  const isTypeMeta = name === '' && (key === 'apiVersion' || key === 'kind')
  return {
    resolve: context.resolve,
    depth: context.depth,
    old: isTypeMeta ? undefined : correlateField(context.old, key),
  }
}

/** Resolves a schema's `$ref`, keeping a `nullable: true` that is written beside the reference. */
function schemaHere(schema: Schema, resolve: ResolveRef): Schema {
  const resolved = resolveSchema(schema, resolve)
  return schema.nullable === true && resolved.nullable !== true ? { ...resolved, nullable: true } : resolved
}

function fieldOf(name: string): string {
  const field = name.startsWith('.') ? name.slice(1) : name
  return field === '' ? '<nil>' : field
}

function addChecked(result: ValidationResult, error: FieldError | undefined): void {
  if (error !== undefined) result.add(error)
  result.matchCount++
}

interface Node {
  readonly schema: Schema
  readonly value: unknown
  readonly context: ValidationContext
  readonly name: string
  readonly field: string
}

interface ObjectNode extends Node {
  readonly value: JsonObject
}

function checkKind(result: ValidationResult, node: Node): void {
  const { schema, value, name, field } = node
  if (typeof value === 'string') result.add(...checkString(schema, value, name, field))
  else if (typeof value === 'number') result.add(...checkNumber(schema, value, name, field))
  else if (Array.isArray(value)) checkList(result, value, node)
  result.matchCount++
}

function checkEnum(allowed: readonly unknown[], value: unknown, field: string): FieldError | undefined {
  if (allowed.length === 0 || allowed.some((item) => equalsEnum(item, value))) return undefined
  return notSupportedError(field, value, allowed)
}

/** Reports whether a value equals one entry of an `enum`. As in kube-apiserver, a number is truncated first if the entry is an integer. */
function equalsEnum(allowed: unknown, value: unknown): boolean {
  if (typeof allowed !== 'number' || typeof value !== 'number') return equalJson(allowed, value)
  return (Number.isInteger(allowed) ? Math.trunc(value) : value) === allowed
}

function checkList(result: ValidationResult, value: readonly unknown[], node: Node): void {
  const { schema, context, name, field } = node
  if (schema.items !== undefined) {
    const correlate = itemCorrelator(context.old)
    for (const [index, item] of value.entries()) {
      result.merge(validateNode(schema.items, item, { ...context, old: correlate(item) }, indexPath(name, index)))
    }
  }
  const { minItems, maxItems } = schema
  if (minItems !== undefined && value.length < minItems) {
    result.add(invalidError(field, value.length, `${name} in body should have at least ${minItems} items`))
  }
  if (maxItems !== undefined && value.length > maxItems) result.add(tooManyError(field, value.length, maxItems))
}

const propertiesOf = memoize(({ properties = {} }: Schema) =>
  Object.entries(properties).map(([key, property]) => ({ key, property })),
)

function checkObject(result: ValidationResult, node: ObjectNode): void {
  const { schema, value, context, name } = node
  result.add(...checkSize(schema, value, name))
  checkAdditional(result, node)
  // Fields are validated in the schema's order, so that the order of errors does not depend on the order of the value's fields.
  for (const { key, property } of propertiesOf(schema)) {
    if (!Object.hasOwn(value, key)) continue
    const inner = fieldContext(context, key, name)
    result.merge(validateNode(property, value[key], inner, name === '' ? key : `${name}.${key}`))
  }
  for (const key of schema.required ?? []) {
    if (!Object.hasOwn(value, key)) result.add(requiredError(fieldOf(`${name}.${key}`)))
  }
  result.matchCount++
}

function checkSize(schema: Schema, value: JsonObject, name: string): FieldError[] {
  const { minProperties, maxProperties } = schema
  if (minProperties === undefined && maxProperties === undefined) return []
  const size = Object.keys(value).length
  const errors: FieldError[] = []
  if (minProperties !== undefined && size < minProperties) {
    errors.push(invalidError(fieldOf(name), size, `${name} in body should have at least ${minProperties} properties`))
  }
  if (maxProperties !== undefined && size > maxProperties) errors.push(tooManyError(fieldOf(name), size, maxProperties))
  return errors
}

function checkAdditional(result: ValidationResult, node: ObjectNode): void {
  const { additionalProperties: rest, properties } = node.schema
  if (rest === undefined || rest === true) return
  for (const key of Object.keys(node.value)) {
    if (own(properties, key) !== undefined) continue
    const name = `${node.name}.${key}`
    if (rest === false) result.add(invalidError(node.field, key, `${name} in body is a forbidden property`))
    else result.merge(validateNode(rest, node.value[key], fieldContext(node.context, key, node.name), name))
  }
}
