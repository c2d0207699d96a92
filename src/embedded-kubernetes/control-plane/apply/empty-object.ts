/**
 * Builds the empty object of a kind, with which a created object is compared to find the fields that its creator owns.
 * The empty object of a built-in kind already has its nested structures, so the creator of a Deployment does not own
 * `spec` itself. That of a custom resource has only `apiVersion` and `kind`.
 */

import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { apiVersionOf } from '../registry/resource-definition.ts'
import { isObject, type JsonObject } from '../schema/json.ts'
import { resolveSchema } from '../schema/resolve-schema.ts'
import type { ResolveRef, Schema } from '../schema/schema.ts'

const known = new WeakMap<Schema, JsonObject>()

/** Returns the empty object of a kind. The result is cached and shared, so callers must not change it. */
export function emptyObject(definition: ResourceDefinition): JsonObject {
  const { group, version, kind } = definition
  const typeMeta = { apiVersion: apiVersionOf(group, version), kind }
  if (definition.origin === 'custom') return typeMeta
  const schema = definition.schema()
  return known.getOrInsertComputed(schema, () => ({ ...zeroOf(schema, definition.resolve), ...typeMeta }))
}

function zeroOf(schema: Schema, resolve: ResolveRef): JsonObject {
  const { properties = {}, required = [] } = resolveSchema(schema, resolve)
  const zero: JsonObject = {}
  for (const [name, field] of Object.entries(properties)) {
    if (isObject(field.default)) zero[name] = zeroOf(field, resolve)
    else if (field.default !== undefined) zero[name] = field.default
    else if (required.includes(name)) zero[name] = resolveSchema(field, resolve).type === 'string' ? '' : null
  }
  return zero
}
