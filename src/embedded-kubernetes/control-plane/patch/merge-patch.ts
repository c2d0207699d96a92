/**
 * Applies a JSON merge patch (RFC 7396). Keys such as `__proto__` are data like any other. As in kube-apiserver, null
 * fields are also dropped from objects inside lists, where the RFC would keep them.
 */
import { fieldIn, isDeeperThan, isObject, type JsonObject, MAX_DEPTH, setOwn } from '../schema/json.ts'
import { PatchError } from './patch-error.ts'

/** Returns the patched document, which shares the untouched parts with `doc`. Throws `PatchError` for a patch nested too deeply. */
export function applyMergePatch(doc: unknown, patch: unknown): unknown {
  if (isDeeperThan(patch, MAX_DEPTH)) {
    throw new PatchError('BadRequest', `a merge patch must not be nested deeper than ${MAX_DEPTH} levels`)
  }
  return merge(doc, patch)
}

function merge(doc: unknown, patch: unknown): unknown {
  if (Array.isArray(patch)) return withoutNullFields(patch)
  if (!isObject(patch)) return patch
  const merged: JsonObject = isObject(doc) ? { ...doc } : {}
  for (const key in patch) {
    const value = patch[key]
    if (value === null) delete merged[key]
    else setOwn(merged, key, merge(fieldIn(doc, key), value))
  }
  return merged
}

function withoutNullFields(list: readonly unknown[]): unknown[] {
  return list.map((item) => (item === null ? null : merge(undefined, item)))
}
