/** Follows the `$ref`s in the generated built-in schemas, which occur alone or as `allOf: [{$ref}]`. */
import type { ResolveRef, Schema } from './schema.ts'

/** The longest chain of references that is followed. A longer chain is treated as a cycle. */
const MAX_REFS = 32

/** Follows references until it reaches a schema that is not one, and returns that schema. Throws for an unknown or cyclic reference. */
export function resolveSchema(schema: Schema, resolve: ResolveRef): Schema {
  let current = schema
  for (let count = 0; count <= MAX_REFS; count++) {
    const ref = referenceOf(current)
    if (ref === undefined) return current
    current = resolve(ref)
  }
  throw new Error(`schema reference ${referenceOf(current)} leads back to itself; the schema is broken`)
}

export function referenceOf(schema: Schema): string | undefined {
  if (schema.$ref !== undefined) return schema.$ref
  const all = schema.allOf
  return all?.length === 1 && schema.properties === undefined ? all[0]?.$ref : undefined
}

/** The resolver for CRD schemas. It always throws, because those schemas contain no references. */
export const noReferences: ResolveRef = (ref) => {
  throw new Error(`unexpected schema reference ${ref}: custom resource schemas hold none`)
}
