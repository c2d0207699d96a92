/**
 * Normalizes a built-in object to its stored form. kube-apiserver decodes a body into Go types and encodes them again, as does
 * every Go client that reads an object and writes it back. The same rules apply here, so that such a round trip changes nothing:
 * - a null field is omitted; a null map entry or list item becomes the zero value;
 * - an empty string, zero, false, or an empty list or map is omitted, unless the field is a pointer or is always serialized;
 * - bytes are base64 without line breaks.
 */

import { type Field, jsonFields } from '../protobuf/message-table.ts'
import { specialMessages } from '../protobuf/special-messages.ts'
import { ExactInteger } from '../schema/exact-integer.ts'
import { canonicalBase64 } from '../schema/go-base64.ts'
import { isObject, type JsonObject, setOwn } from '../schema/json.ts'

/**
 * Normalizes `fields` in place as a round trip through the Go type would. `type` is an OpenAPI definition such as
 * `io.k8s.api.core.v1.Pod`. Values of the wrong type are left for validation to report.
 */
export function toTypedForm(type: string, fields: JsonObject): void {
  const known = jsonFields(type)
  for (const name of Object.keys(fields)) {
    const field = known.get(name)
    if (field === undefined) continue
    const before = fields[name]
    const after = typedField(field, before)
    if (after === undefined) delete fields[name]
    else if (after !== before) fields[name] = after
  }
}

/** Returns the normalized value of a field, or undefined if Go would omit the field. */
function typedField(field: Field, value: unknown): unknown {
  if (value === null) return undefined
  if (field.repeated || field.map) return typedContainer(field, value)
  const typed = typedValue(field.type, value)
  return typed === ZEROS[field.type] && !field.keepsZero && !field.alwaysWritten ? undefined : typed
}

function typedContainer({ type, repeated, alwaysWritten }: Field, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value) !== repeated) return value
  let isEmpty = true
  for (const [key, before] of Object.entries(value)) {
    isEmpty = false
    const after = before === null ? zeroOf(type) : typedValue(type, before)
    if (after !== before) setOwn(value as JsonObject, key, after)
  }
  return isEmpty && !alwaysWritten ? undefined : value
}

const QUANTITY = 'io.k8s.apimachinery.pkg.api.resource.Quantity'
/** The type of a CRD's schema. It is also the prefix of the union types that end in `OrArray`, `OrBool` and `OrStringArray`. */
const SCHEMA = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps'

const ZEROS: Readonly<Record<string, unknown>> = { string: '', bytes: '', bool: false, int32: 0, int64: 0, double: 0 }

/** Returns the zero value that replaces a null list item or map entry. */
function zeroOf(type: string): unknown {
  if (Object.hasOwn(ZEROS, type)) return ZEROS[type]
  if (type === QUANTITY) return '0'
  return specialMessages.has(type) ? null : {}
}

function typedValue(type: string, value: unknown): unknown {
  if (value instanceof ExactInteger) return typedInteger(type, value)
  if (type === 'bytes') return typeof value === 'string' ? canonicalBase64(value) : value
  if (typeof value !== 'object' || value === null || Object.hasOwn(ZEROS, type)) return value
  return typedMessage(type, value)
}

function typedMessage(type: string, value: object): unknown {
  if (type.startsWith(`${SCHEMA}Or`)) for (const one of [value].flat()) typedValue(SCHEMA, one)
  else if (isObject(value) && !specialMessages.has(type)) toTypedForm(type, value)
  return value
}

function typedInteger(type: string, value: ExactInteger): unknown {
  if (type === 'double') return Number(String(value))
  return type === QUANTITY ? String(value) : value
}
