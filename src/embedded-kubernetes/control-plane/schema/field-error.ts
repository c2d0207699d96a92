/** Builds the causes of an `Invalid` Status, with the wording of kube-apiserver `[k8s field errors]`. */

import { quoteGo } from '../../../base/quote-go.ts'
import { canonicalJson } from './json.ts'
import type { FieldError } from './schema.ts'

export function requiredError(field: string, detail = ''): FieldError {
  return { reason: 'FieldValueRequired', field, message: withDetail('Required value', detail) }
}

export function invalidError(field: string, value: unknown, detail: string): FieldError {
  return { reason: 'FieldValueInvalid', field, message: withDetail(`Invalid value: ${printValue(value)}`, detail) }
}

export function typeInvalidError(field: string, value: unknown, detail: string): FieldError {
  return { reason: 'FieldValueTypeInvalid', field, message: withDetail(`Invalid value: ${printValue(value)}`, detail) }
}

export function notSupportedError(field: string, value: unknown, supported: readonly unknown[]): FieldError {
  const texts = supported.map((item) => quoteGo(typeof item === 'string' ? item : printJson(item)))
  const detail = texts.length > 0 ? `supported values: ${texts.join(', ')}` : ''
  return {
    reason: 'FieldValueNotSupported',
    field,
    message: withDetail(`Unsupported value: ${printValue(value)}`, detail),
  }
}

export function duplicateError(field: string, value: unknown, detail = ''): FieldError {
  return { reason: 'FieldValueDuplicate', field, message: withDetail(`Duplicate value: ${printValue(value)}`, detail) }
}

export function forbiddenError(field: string, detail: string): FieldError {
  return { reason: 'FieldValueForbidden', field, message: withDetail('Forbidden', detail) }
}

export function tooLongError(field: string, max: number): FieldError {
  const unit = max === 1 ? 'byte' : 'bytes'
  return { reason: 'FieldValueTooLong', field, message: `Too long: may not be more than ${max} ${unit}` }
}

export function tooManyError(field: string, actual: number, max: number): FieldError {
  const unit = max === 1 ? 'item' : 'items'
  return { reason: 'FieldValueTooMany', field, message: `Too many: ${actual}: must have at most ${max} ${unit}` }
}

/** Returns the path `parent.name`, or `name` if `parent` is the root. */
export function childPath(parent: string, name: string): string {
  return parent === '' ? name : `${parent}.${name}`
}

export function indexPath(parent: string, index: number): string {
  return `${parent}[${index}]`
}

/** Returns the path of a map entry, `parent[key]`. */
export function keyPath(parent: string, key: string): string {
  return `${parent}[${key}]`
}

/** Formats a number for an error message. Very small and very large numbers get Go's exponent form, such as `1e-05` and `1e+21`. */
export function printNumber(value: number): string {
  const magnitude = Math.abs(value)
  const text = magnitude !== 0 && magnitude < 1e-4 ? value.toExponential() : String(value)
  return text.replace(/e([+-])(\d)$/, 'e$10$2')
}

/** A value that is already formatted, and that error messages show verbatim. */
class Printed {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** Wraps a value so that error messages print it like a Go struct: with its fields in their given order, and null for those unset. */
export const goStruct = (value: object): object => new Printed(JSON.stringify(value, (_key, part) => part ?? null))

function printValue(value: unknown): string {
  if (value instanceof Printed) return value.text
  if (typeof value === 'string') return quoteGo(value)
  if (typeof value === 'number') return printNumber(value)
  return printJson(value)
}

/** Formats a value as Go's JSON encoder does, with sorted keys and with `<`, `>` and `&` escaped. */
function printJson(value: unknown): string {
  return canonicalJson(value).replace(
    /[<>&\u2028\u2029]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

function withDetail(text: string, detail: string): string {
  return detail === '' ? text : `${text}: ${detail}`
}
