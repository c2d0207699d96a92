/** Reads from a kind's schema how a strategic merge patch merges each field. */
import { own } from '../schema/json.ts'
import { resolveSchema } from '../schema/resolve-schema.ts'
import type { ResolveRef, Schema } from '../schema/schema.ts'

export interface PatchMetadata {
  /**
   * The schema of the field, or of its items if the field is a list. It is undefined if the parent's schema does not
   * describe the field.
   */
  readonly schema: Schema | undefined
  /**
   * The field's patch strategy, `merge` or `replace`. If it is undefined, maps are merged and lists are replaced.
   * `retainKeys` is left out, because it takes effect only through the `$retainKeys` directive.
   */
  readonly strategy: string | undefined
  /** The name of the field that identifies an item in a merged list of objects. */
  readonly mergeKey: string | undefined
}

/** Returns the patch metadata for one field of the objects that `schema` describes. */
export function patchMetadata(schema: Schema | undefined, field: string, resolve: ResolveRef): PatchMetadata {
  const property = propertyOf(schema, field, resolve)
  if (property === undefined) return { schema: undefined, strategy: undefined, mergeKey: undefined }
  const resolved = resolveSchema(property, resolve)
  const strategies = (property['x-kubernetes-patch-strategy'] ?? resolved['x-kubernetes-patch-strategy'] ?? '').split(
    ',',
  )
  return {
    schema: resolved.items ?? resolved,
    strategy: strategies.find((strategy) => strategy === 'merge' || strategy === 'replace'),
    mergeKey: property['x-kubernetes-patch-merge-key'] ?? resolved['x-kubernetes-patch-merge-key'],
  }
}

function propertyOf(schema: Schema | undefined, field: string, resolve: ResolveRef): Schema | undefined {
  if (schema === undefined) return undefined
  const resolved = resolveSchema(schema, resolve)
  const rest = resolved.additionalProperties
  return own(resolved.properties, field) ?? (typeof rest === 'object' ? rest : undefined)
}
