/**
 * Drops the fields that a schema does not specify. The root and every embedded resource keep `apiVersion`, `kind` and
 * `metadata`, but an embedded resource's `metadata` keeps only the fields of ObjectMeta. An object with
 * `x-kubernetes-preserve-unknown-fields` keeps its unknown fields, while its specified fields are still pruned.
 */
import { atOnce, type Steps } from '../../../base/steps.ts'
import { childPath, indexPath } from './field-error.ts'
import { fieldIn, isObject, type JsonObject, MAX_DEPTH, own } from './json.ts'
import { resolveSchema } from './resolve-schema.ts'
import type { ResolveRef, Schema } from './schema.ts'

export const RESOURCE_FIELDS: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata'])

interface Walk {
  readonly resolve: ResolveRef
  readonly removed: string[]
  /** The number of fields and items that may still be visited before the walk yields. */
  budget: number
  /** The work that is deferred until after the next yield. Its order does not matter, because each field is pruned independently. */
  readonly later: (() => void)[]
}

const VISITS_PER_STEP = 2000

interface Here {
  readonly path: string
  readonly depth: number
  /** The corresponding part of an object that is already pruned. */
  readonly pruned?: unknown
}

/** Prunes a whole resource in place. Returns the sorted paths of the removed fields, such as `spec.foo` and `spec.items[0].bar`. */
export function pruneUnknown(schema: Schema, value: unknown, resolve: ResolveRef): string[] {
  return atOnce(pruneInSteps(schema, value, resolve))
}

/**
 * Prunes a whole resource like `pruneUnknown`, but yields regularly. `pruned` is an object that is already pruned, and
 * the parts that `value` shares with it are skipped.
 */
export function pruneInSteps(schema: Schema, value: unknown, resolve: ResolveRef, pruned?: unknown): Steps<string[]> {
  const root = resolveSchema(schema, resolve)
  return walkAll({ ...root, 'x-kubernetes-embedded-resource': true }, value, resolve, pruned)
}

/** Prunes a part of a resource in place, such as the default of a field, and returns the sorted paths of the removed fields. */
export function prunePart(schema: Schema, value: unknown, resolve: ResolveRef): string[] {
  return atOnce(walkAll(schema, value, resolve))
}

function* walkAll(schema: Schema, value: unknown, resolve: ResolveRef, pruned?: unknown): Steps<string[]> {
  const walk: Walk = { resolve, removed: [], budget: VISITS_PER_STEP, later: [] }
  prune(schema, value, walk, { path: '', depth: 0, pruned })
  for (let next = walk.later.pop(); next !== undefined; next = walk.later.pop()) {
    yield
    walk.budget = VISITS_PER_STEP
    next()
  }
  return walk.removed.sort()
}

/**
 * Visits items until the walk's budget runs out, and defers the rest. This is a plain loop, because a generator for
 * each object would slow down every ordinary request.
 */
function visitEach<T>(items: readonly T[], walk: Walk, visit: (item: T, index: number) => void, from = 0): void {
  for (let index = from; index < items.length; index += 1) {
    if (walk.budget <= 0) {
      walk.later.push(() => visitEach(items, walk, visit, index))
      return
    }
    walk.budget -= 1
    visit(items[index] as T, index)
  }
}

function prune(schema: Schema | undefined, value: unknown, walk: Walk, here: Here): void {
  if (typeof value !== 'object' || value === null || here.depth > MAX_DEPTH) return
  const resolved = schema === undefined ? undefined : resolveSchema(schema, walk.resolve)
  if (resolved !== undefined && resolved !== schema && isOpaque(resolved)) return
  if (Array.isArray(value)) pruneItems(resolved, value, walk, here)
  else if (isObject(value)) pruneFields(resolved ?? {}, value, walk, here)
}

/** Reports whether a referenced built-in type declares no structure, as RawExtension, FieldsV1 and JSON do. Its values are not pruned. */
function isOpaque(schema: Schema): boolean {
  return schema.properties === undefined && schema.additionalProperties === undefined && schema.items === undefined
}

function pruneItems(schema: Schema | undefined, value: unknown[], walk: Walk, here: Here): void {
  const preserve = schema?.['x-kubernetes-preserve-unknown-fields'] === true
  if (preserve && schema?.items === undefined) return
  visitEach(value, walk, (item, index) => {
    prune(schema?.items, item, walk, { path: indexPath(here.path, index), depth: here.depth + 1 })
  })
}

function pruneFields(schema: Schema, value: JsonObject, walk: Walk, here: Here): void {
  const isResource = schema['x-kubernetes-embedded-resource'] === true
  visitEach(Object.keys(value), walk, (key) => {
    if (isResource && key === 'metadata' && here.depth > 0) pruneMetadata(value[key], walk, here)
    if (!(isResource && RESOURCE_FIELDS.has(key))) pruneField(schema, value, key, { walk, here })
  })
}

const METADATA_FIELDS: ReadonlySet<string> = new Set([
  'name',
  'generateName',
  'namespace',
  'selfLink',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'labels',
  'annotations',
  'ownerReferences',
  'finalizers',
  'managedFields',
])

function pruneMetadata(metadata: unknown, walk: Walk, owner: Here): void {
  if (!isObject(metadata)) return
  const here = { ...owner, path: childPath(owner.path, 'metadata') }
  for (const key of Object.keys(metadata)) if (!METADATA_FIELDS.has(key)) removeField(metadata, key, walk, here)
}

function pruneField(schema: Schema, value: JsonObject, key: string, at: { walk: Walk; here: Here }): void {
  const property = own(schema.properties, key)
  if (property !== undefined && typeof value[key] !== 'object') return
  const pruned = fieldIn(at.here.pruned, key)
  if (pruned !== undefined && pruned === value[key]) return
  const inner = { path: childPath(at.here.path, key), depth: at.here.depth + 1, pruned }
  const rest = schema.additionalProperties
  if (property !== undefined) prune(property, value[key], at.walk, inner)
  else if (typeof rest === 'object') prune(rest, value[key], at.walk, inner)
  else if (rest === true) prune(undefined, value[key], at.walk, inner)
  else if (schema['x-kubernetes-preserve-unknown-fields'] !== true) removeField(value, key, at.walk, at.here)
}

function removeField(object: JsonObject, key: string, walk: Walk, here: Here): void {
  delete object[key]
  walk.removed.push(childPath(here.path, key))
}
