/**
 * Compares the schemas of two versions of a CRD. If they have the same fields, an object differs between the two
 * versions only in its `apiVersion`.
 */
import { equalJson, isObject, type JsonObject } from '../schema/json.ts'
import { schemaOf } from './crd-spec.ts'

export function haveSameFields(left: JsonObject, right: JsonObject): boolean {
  const one = schemaOf(left)
  const other = schemaOf(right)
  // A schema without `properties` says nothing about the fields of its objects, so the versions count as different.
  if (!isObject(one?.['properties']) || other === undefined) return false
  return equalJson(fieldsOf(one), fieldsOf(other))
}

/** The schema keywords that must be equal in both versions. Validation rules, defaults and descriptions may differ. */
const SHAPING = ['type', 'nullable', 'x-kubernetes-int-or-string', 'x-kubernetes-preserve-unknown-fields']

function fieldsOf(schema: unknown): unknown {
  if (!isObject(schema)) return schema
  const { properties, items, additionalProperties } = schema
  return {
    ...Object.fromEntries(SHAPING.map((keyword) => [keyword, schema[keyword] ?? false])),
    properties: isObject(properties)
      ? Object.fromEntries(Object.entries(properties).map(([name, field]) => [name, fieldsOf(field)]))
      : {},
    items: fieldsOf(items),
    rest: fieldsOf(additionalProperties),
  }
}
