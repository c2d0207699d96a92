/**
 * Checks that the schema of a CRD is structural and uses only supported keywords.
 *
 * Errors come in this order: violations of the structural rules, sorted; invalid defaults, if there are no such
 * violations; then misplaced keywords. If the schema has unsupported keywords, only keyword errors are reported.
 */
import { forbiddenError, invalidError } from './field-error.ts'
import { isDeeperThan, isObject } from './json.ts'
import type { FieldError } from './schema.ts'
import { checkDefaults } from './structural-defaults.ts'
import { checkInvariants } from './structural-invariants.ts'
import { checkKeywords, hasForeignKeywords } from './structural-keywords.ts'
import { checkCompleteness } from './structural-nested.ts'

/** The maximum depth of a CRD schema's JSON, including `allOf`, `anyOf`, `oneOf` and `not`. */
const MAX_SCHEMA_DEPTH = 200

/**
 * Returns the errors in a CRD schema, or an empty list if it is structural and valid. `path` is the schema's location,
 * such as `spec.versions[0].schema.openAPIV3Schema`.
 */
export function checkStructural(schema: unknown, path: string): FieldError[] {
  if (!isObject(schema)) return [forbiddenError(path, 'must be a schema object')]
  if (isDeeperThan(schema, MAX_SCHEMA_DEPTH)) {
    return [forbiddenError(path, `must not be nested deeper than ${MAX_SCHEMA_DEPTH} levels`)]
  }
  if (hasForeignKeywords(schema)) {
    const keywords = checkKeywords(schema, path)
    return keywords.length > 0 ? keywords : [invalidError(path, '', "OpenAPIV3Schema 'schema' is not supported")]
  }
  const structure = [...checkInvariants(schema, path), ...checkCompleteness(schema, path)].sort(byText)
  const defaults =
    structure.length === 0 ? checkDefaults({ ...schema, 'x-kubernetes-embedded-resource': true }, path) : []
  return [...structure, ...defaults, ...checkKeywords(schema, path)]
}

function byText(left: FieldError, right: FieldError): number {
  const a = `${left.field}: ${left.message}`
  const b = `${right.field}: ${right.message}`
  if (a === b) return 0
  return a < b ? -1 : 1
}
