/**
 * Validates an update with ratcheting, which means that invalid values are tolerated if they are unchanged. A schema
 * can thus become stricter while the other fields of older objects stay writable.
 */
import { checkEmbeddedResources } from './embedded-resource.ts'
import { forbiddenError } from './field-error.ts'
import { fieldIn, isDeeperThan, isObject, MAX_DEPTH } from './json.ts'
import { checkListTypes } from './list-type.ts'
import type { FieldError, ResolveRef, Schema } from './schema.ts'
import { validateNode } from './validate.ts'

/** Returns the errors in `value`, a whole resource that replaces `old`. */
export function validateUpdate(schema: Schema, value: unknown, old: unknown, resolve: ResolveRef): FieldError[] {
  const changed = changedFields(value, old)
  if (isDeeperThan(changed, MAX_DEPTH))
    return [forbiddenError('', `must not be nested deeper than ${MAX_DEPTH} levels`)]
  const { errors } = validateNode(schema, value, { resolve, depth: 0, old: { value: old, schema } }, '')
  return [...errors, ...checkEmbeddedResources(schema, value, resolve), ...newInLists(schema, changed, old, resolve)]
}

/**
 * Validates a write of the status against the schema of `status` alone. The error messages therefore name fields
 * relative to `status`, while each error's `field` is the full path.
 */
export function validateStatusUpdate(schema: Schema, value: unknown, old: unknown, resolve: ResolveRef): FieldError[] {
  const own = schema.properties?.['status']
  const status = fieldIn(value, 'status')
  const before = fieldIn(old, 'status')
  if (own === undefined || status === undefined) return []
  if (isDeeperThan(status, MAX_DEPTH - 1))
    return [forbiddenError('', `must not be nested deeper than ${MAX_DEPTH} levels`)]
  const correlated = before === undefined ? undefined : { value: before, schema: own }
  const { errors } = validateNode(own, status, { resolve, depth: 1, old: correlated }, '')
  return [
    ...errors.map((error) => ({ ...error, field: error.field === '<nil>' ? 'status' : `status.${error.field}` })),
    ...newInLists(schema, { status }, old, resolve),
  ]
}

/** Returns `value` without the top-level fields that it shares with the old object, such as the spec in a status write. */
function changedFields(value: unknown, old: unknown): unknown {
  if (!isObject(value)) return value
  return Object.fromEntries(Object.entries(value).filter(([name, field]) => field !== fieldIn(old, name)))
}

/** Returns the errors for duplicates in `set` and `map` lists, or none if the old object already had such an error in any list. */
function newInLists(schema: Schema, value: unknown, old: unknown, resolve: ResolveRef): FieldError[] {
  const found = checkListTypes(schema, value, resolve)
  return found.length > 0 && checkListTypes(schema, old, resolve).length === 0 ? found : []
}
