/** Fills in a schema's default values in the same way as a Kubernetes API server. */
import type { StructuralSchema } from './structural.ts'

/**
 * Returns a copy of the value with the schema's defaults filled in at every depth. The input is not modified. A null in
 * a field that the schema knows counts as absent, as it does for an API server, because no Kobe field is nullable.
 */
export function applyDefaults(schema: StructuralSchema, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => applyDefaults(schema.items ?? {}, item))
  if (typeof value !== 'object' || value === null) return value
  return addMissing(schema, fillPresent(schema, value))
}

function fillPresent(schema: StructuralSchema, value: object): Record<string, unknown> {
  const filled: [string, unknown][] = []
  for (const [key, child] of Object.entries(value)) {
    const childSchema = schemaOf(schema, key)
    if (child === null && childSchema !== undefined) continue
    filled.push([key, applyDefaults(childSchema ?? {}, child)])
  }
  // An assignment to the key `__proto__` would set the prototype, and its fields would then pass as those of the object.
  return Object.fromEntries(filled)
}

function addMissing(schema: StructuralSchema, filled: Record<string, unknown>): Record<string, unknown> {
  for (const [key, child] of Object.entries(schema.properties ?? {})) {
    if (child.default !== undefined && filled[key] === undefined) filled[key] = applyDefaults(child, child.default)
  }
  return filled
}

function schemaOf(schema: StructuralSchema, key: string): StructuralSchema | undefined {
  if (schema.properties !== undefined && Object.hasOwn(schema.properties, key)) return schema.properties[key]
  return typeof schema.additionalProperties === 'object' ? schema.additionalProperties : undefined
}
