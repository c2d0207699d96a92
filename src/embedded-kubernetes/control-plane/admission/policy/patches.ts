/** Applies the value of a mutation's expression to an object. */
import { misfitsOf } from '../../apply/check-applied.ts'
import { FieldsError } from '../../apply/item-element.ts'
import { mergeObjects } from '../../apply/merge-objects.ts'
import type { ValueType } from '../../apply/value-type.ts'
import { CelCostError, CelError } from '../../cel/cel-error.ts'
import { type CelValue, ConstructedValue, ListValue, MapValue } from '../../cel/cel-value.ts'
import { CALL_COST_LIMIT, CostMeter } from '../../cel/cost.ts'
import { pairsOf, toJson } from '../../cel/json-values.ts'
import { applyJsonPatch } from '../../patch/json-patch.ts'
import { PatchError } from '../../patch/patch-error.ts'
import { cloneJson, isDeeperThan, isObject, MAX_DEPTH } from '../../schema/json.ts'
import { PolicyFailure } from './evaluation.ts'

/**
 * Applies the JSON Patch in `value`. Returns the patched copy, or `object` itself if a `test` operation fails.
 * @throws PolicyFailure if `value` is not a JSON Patch or cannot be applied
 */
export function patchWithOperations(object: unknown, value: CelValue): unknown {
  const items = value instanceof ListValue ? value.items : [value]
  if (
    !items.every((item): item is ConstructedValue => item instanceof ConstructedValue && item.typeName === 'JSONPatch')
  ) {
    throw new PolicyFailure('type mismatch: JSONPatchType.expression should evaluate to array of JSONPatch')
  }
  const operations = asJson(value)
  for (const item of items) requireTypeNames(item.get('value'))
  try {
    return applyJsonPatch(object, operations)
  } catch (error) {
    if (!(error instanceof PatchError)) throw error
    if (error.code === 'TestFailed') return object
    throw new PolicyFailure(`JSON Patch: ${error.message}`, { cause: error })
  }
}

/**
 * Merges the ApplyConfiguration in `value` into a copy of `object`. It merges as server-side apply does, but without
 * field managers, so a field that `value` leaves out is kept.
 * @throws PolicyFailure if `value` does not fit `type`, or sets an atomic list or map
 */
export function patchWithConfiguration(object: unknown, value: CelValue, type: ValueType): unknown {
  const patch = asJson(value)
  requireTypeNames(value)
  const misfits = misfitsOf(type, patch)
  if (misfits !== undefined) throw notMerged(misfits)
  const atomics = atomicsIn(type, patch, '')
  if (atomics.length > 0) {
    throw notApplied(`invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${atomics.join(', ')}`)
  }
  try {
    return cloneJson(mergeObjects(type, object, patch))
  } catch (error) {
    if (!(error instanceof FieldsError)) throw error
    throw notApplied(`failed to convert original object to typed object: ${error.message}`)
  }
}

const notApplied = (why: string): PolicyFailure => new PolicyFailure(`error applying patch: ${why}`)

export const notMerged = (why: string): PolicyFailure =>
  notApplied(`failed to convert patch object to typed object: ${why}`)

function asJson(value: CelValue): unknown {
  try {
    const json = toJson(value, new CostMeter(CALL_COST_LIMIT))
    if (isDeeperThan(json, MAX_DEPTH)) throw new CelError(`it is nested deeper than ${MAX_DEPTH} levels`)
    return json
  } catch (error) {
    if (!(error instanceof CelError || error instanceof CelCostError)) throw error
    throw new PolicyFailure(`the result of the mutation cannot be converted to JSON: ${error.message}`, {
      cause: error,
    })
  }
}

/** Throws a PolicyFailure unless the CEL type of each nested object is named after its path, as in `Object{spec: Object.spec{}}`. */
function requireTypeNames(value: CelValue | undefined): void {
  const problems = value instanceof ConstructedValue ? misnamedIn(value, value.typeName) : []
  if (problems.length > 0) throw new PolicyFailure(`type mismatch: ${problems.join('\n')}`)
}

function misnamedIn(value: CelValue, path: string): string[] {
  if (value instanceof ListValue) return value.items.flatMap((item) => misnamedIn(item, path))
  if (value instanceof MapValue) return [...pairsOf(value)].flatMap(([, item]) => misnamedIn(item, path))
  if (!(value instanceof ConstructedValue)) return []
  const problem = `unexpected type name "${value.typeName}", expected "${path}", which matches field name path from root Object type`
  const below = [...pairsOf(value)].flatMap(([name, field]) => misnamedIn(field, `${path}.${String(name)}`))
  return value.typeName === path ? below : [problem, ...below]
}

/**
 * Returns the paths of the atomic lists and maps in `value`. A merge would replace them as a whole, and so drop what
 * the object already has there.
 */
function atomicsIn({ list, map }: ValueType, value: unknown, path: string): string[] {
  if (Array.isArray(value) && list !== undefined) {
    return [
      ...(list.atomic ? [path] : []),
      ...value.flatMap((item, index) => atomicsIn(list.items, item, `${path}[${index}]`)),
    ]
  }
  if (!isObject(value) || map === undefined) return []
  const below = Object.entries(value).flatMap(([name, field]) => {
    const type = map.declared(name)
    return type === undefined ? [] : atomicsIn(type, field, `${path}.${name}`)
  })
  return map.atomic ? [path, ...below] : below
}
