/**
 * The form in which a built-in object is kept. The real server decodes a body into fixed types and encodes those again, and
 * so does every client in Go that reads an object and writes it back. What that makes of a field is said here, so that such
 * a client changes nothing:
 * - null is absent; as an entry of a map or list it is the zero value;
 * - an empty text, a zero, a false, an empty list or map is absent, unless the field is a pointer or one that is always written;
 * - bytes are base64 without line ends.
 */

import { type Field, jsonFields } from '../protobuf/message-table.ts'
import { specialMessages } from '../protobuf/special-messages.ts'
import { ExactInteger } from '../schema/exact-integer.ts'
import { canonicalBase64 } from '../schema/go-base64.ts'
import { isObject, type JsonObject, setOwn } from '../schema/json.ts'

/** Changes `fields` in place. `type` is their definition, such as `io.k8s.api.core.v1.Pod`. What does not fit it is left for validation. */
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

/** Undefined: absent. */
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
/** With `OrArray`, `OrBool` and `OrStringArray` behind it: one, several, or something else. */
const SCHEMA = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps'

const ZEROS: Readonly<Record<string, unknown>> = { string: '', bytes: '', bool: false, int32: 0, int64: 0, double: 0 }

/** Of an entry that is null. */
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
