/** Whether two versions of a custom kind have the same fields, so that an object is the same in both but for its `apiVersion`. */
import { equalJson, isObject, type JsonObject } from '../schema/json.ts'
import { schemaOf } from './crd-spec.ts'

export function haveSameFields(left: JsonObject, right: JsonObject): boolean {
  const one = schemaOf(left)
  const other = schemaOf(right)
  // A schema without properties says nothing about the fields of its objects.
  if (!isObject(one?.['properties']) || other === undefined) return false
  return equalJson(fieldsOf(one), fieldsOf(other))
}

/** The keywords that determine the shape of a value. Rules, defaults and descriptions may differ. */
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
