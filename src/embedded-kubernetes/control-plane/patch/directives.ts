/** Defines the directives of a strategic merge patch: keys such as `$patch` that are instructions and not data. */
import { isObject, type JsonObject, setOwn } from '../schema/json.ts'
import { PatchError } from './patch-error.ts'

export const PATCH = '$patch'
export const RETAIN_KEYS = '$retainKeys'
export const DELETE_FROM_LIST = '$deleteFromPrimitiveList'
export const SET_ORDER = '$setElementOrder'

export const BAD_DELETE_LIST = 'invalid patch format of primitive list'
export const BAD_RETAIN_KEYS = 'invalid patch format of retainKeys'
export const BAD_ORDER_LIST = 'invalid patch format of setElementOrder list'

/** Returns the field name in a key such as `$deleteFromPrimitiveList/field` or `$setElementOrder/field`. */
export function directiveField(key: string, directive: string, problem: string): string {
  if (!key.startsWith(`${directive}/`)) throw new PatchError('BadRequest', problem)
  return key.slice(directive.length + 1)
}

export function unknownPatchType(directive: unknown): PatchError {
  return mergeFailure(`unknown patch type: ${String(directive)} in map`)
}

/**
 * Returns the error for a patch that does not fit the object's types. Its status is 500, because kube-apiserver reports
 * these as internal errors.
 */
export function mergeFailure(message: string): PatchError {
  return new PatchError('Invalid', message, 500)
}

/**
 * Cleans a patch value that has no existing value to merge with, by removing null fields, directive keys and objects
 * that contain `$patch`. Returns undefined if the value itself is such an object.
 */
export function withoutDirectives(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDirectives).filter((item) => item !== undefined)
  if (!isObject(value)) return value
  return Object.hasOwn(value, PATCH) ? undefined : cleanObject(value)
}

/**
 * Returns a copy of a patch object without its null fields and directives, at any depth. The object is kept even if it
 * contains `$patch` itself.
 */
export function cleanObject(value: JsonObject): JsonObject {
  const kept: JsonObject = {}
  for (const [key, field] of Object.entries(value)) {
    const clean = field === null || isDirective(key) ? undefined : withoutDirectives(field)
    if (clean !== undefined) setOwn(kept, key, clean)
  }
  return kept
}

function isDirective(key: string): boolean {
  return [PATCH, RETAIN_KEYS].includes(key) || key.startsWith(`${DELETE_FROM_LIST}/`) || key.startsWith(`${SET_ORDER}/`)
}
