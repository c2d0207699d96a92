/** Defines `Field`, a cursor into an object that is being validated. A `Field` tracks its path and collects errors. */

import { quantityInBillionths } from '../../../../base/quantity.ts'
import { quoteGo } from '../../../../base/quote-go.ts'
import { MAX_CAUSES } from '../../errors.ts'
import {
  childPath,
  duplicateError,
  forbiddenError,
  goStruct,
  indexPath,
  invalidError,
  keyPath,
  notSupportedError,
  requiredError,
  tooLongError,
  tooManyError,
} from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import type { FieldError } from '../../schema/schema.ts'
import { at, isFields } from '../fields.ts'

/** Returns the syntax errors of a string, or an empty list if it is valid. */
export type Syntax = (text: string) => readonly string[]
export type Rule = (field: Field) => void

export type UpdateRule = (next: Field, old: Field) => void

interface Findings {
  readonly errors: FieldError[]
  /** Collects the errors of rules that apply only when an object is written, and not when it is loaded from a file. */
  readonly onWrite?: Findings
}

/** Validates an object that is being written. */
export function errorsOf(rule: Rule | undefined, object: unknown): FieldError[] {
  const findings = { errors: [], onWrite: { errors: [] } }
  rule?.(new Field(object, '', findings))
  return [...findings.errors, ...findings.onWrite.errors]
}

/** Validates an object that is loaded from a file, ignoring the errors of rules that use `Field.onWrite`. */
export function errorsOnLoad(rule: Rule | undefined, object: unknown): FieldError[] {
  const errors: FieldError[] = []
  rule?.(new Field(object, '', { errors, onWrite: { errors: [] } }))
  return errors
}

export const immutable =
  (...paths: readonly string[]): UpdateRule =>
  (next, old) => {
    for (const path of paths) next.keeps(old, path)
  }

export const IMMUTABLE = 'field is immutable'

/**
 * A value in the object that is being validated, with its path. The checks accept an absent value unless they say
 * otherwise, and assume that schema validation has already checked the types.
 */
export class Field {
  readonly value: unknown
  readonly path: string
  readonly #findings: Findings

  constructor(value: unknown, path: string, findings: Findings) {
    this.value = value ?? undefined
    this.path = path
    this.#findings = findings
  }

  /**
   * Returns this field for a rule that applies to writes but not to objects loaded from a file, so other code must not
   * assume that stored objects obey the rule. Every new rule in a strategy's `validate` must use `onWrite`, because
   * files from earlier releases may contain objects that break it.
   */
  get onWrite(): Field {
    return new Field(this.value, this.path, this.#findings.onWrite ?? this.#findings)
  }

  get isSet(): boolean {
    return this.value !== undefined
  }

  get isEmpty(): boolean {
    return !this.isSet || this.value === '' || (Array.isArray(this.value) && this.value.length === 0)
  }

  get text(): string {
    return typeof this.value === 'string' ? this.value : ''
  }

  /** The value as a number. It is NaN if the field is absent, so that range checks report no error. */
  get number(): number {
    return Number(this.value)
  }

  /** The quantity in billionths, or NaN if the field is missing or is not a quantity. */
  get amount(): bigint | number {
    return quantityInBillionths(this.text) ?? Number.NaN
  }

  /** Returns the field at a dotted path below this one. `path` must not come from a client, because every path is cached forever. */
  get(path: string): Field {
    return new Field(at(this.value, path), childPath(this.path, path), this.#findings)
  }

  /** Returns the fields at these paths that are set. */
  present(...paths: readonly string[]): Field[] {
    const found: Field[] = []
    for (const path of paths) {
      const value = at(this.value, path)
      if (value !== undefined) found.push(new Field(value, childPath(this.path, path), this.#findings))
    }
    return found
  }

  /** Returns the items of the lists at these paths. */
  items(...paths: readonly string[]): Field[] {
    const found: Field[] = []
    for (const path of paths) {
      const list = at(this.value, path)
      if (!Array.isArray(list)) continue
      const listPath = childPath(this.path, path)
      for (let index = 0; index < list.length; index += 1)
        found.push(new Field(list[index], indexPath(listPath, index), this.#findings))
    }
    return found
  }

  texts(path: string): string[] {
    return this.items(path).map(({ text }) => text)
  }

  keys(): string[] {
    return isFields(this.value) ? Object.keys(this.value) : []
  }

  entry(key: string): Field {
    const value = isFields(this.value) && Object.hasOwn(this.value, key) ? this.value[key] : undefined
    return new Field(value, keyPath(this.path, key), this.#findings)
  }

  /** Returns a map entry like `entry`, but errors show its path as `map.key` instead of `map[key]`, as some of kube-apiserver's do. */
  child(key: string): Field {
    return new Field(this.entry(key).value, childPath(this.path, key), this.#findings)
  }

  /** Returns this field with a value that errors print as a Go struct with the fields `names`, to match kube-apiserver's messages. */
  asStruct(...names: readonly string[]): Field {
    const values = new Map(this.keys().map((key) => [key.toLowerCase(), this.entry(key).value]))
    return this.with(goStruct(Object.fromEntries(names.map((name) => [name, values.get(name.toLowerCase())]))))
  }

  /**
   * Returns a field with the same path and another value. Use it where kube-apiserver reports an error at another path
   * than the value's own, such as its parent's.
   */
  with(value: unknown): Field {
    return new Field(value, this.path, this.#findings)
  }

  /** Returns this field with Go's zero value if it is absent, so that checks apply to it. */
  or(zero: unknown): Field {
    return this.with(this.value ?? zero)
  }

  ifSet(rule: Rule): void {
    if (this.isSet) rule(this)
  }

  /**
   * Applies `rule` to this field, and returns true if that added no errors. Errors that the rule adds by switching to
   * `onWrite` do not count.
   */
  passes(rule: Rule): boolean {
    const before = this.#findings.errors.length
    rule(this)
    return this.#findings.errors.length === before
  }

  add(error: FieldError): void {
    if (this.#findings.errors.length <= MAX_CAUSES) this.#findings.errors.push(error)
  }

  /** Runs a check that returns a list of errors, as the CRD validators do, and adds those errors. An absent field is not checked. */
  check(check: (value: unknown, path: string) => readonly FieldError[]): void {
    if (this.isSet) for (const error of check(this.value, this.path)) this.add(error)
  }

  /** Adds an "Invalid value" error. If the field is absent, the error shows `ifAbsent` as its value. */
  invalid(detail: string, ifAbsent: unknown = ''): void {
    this.add(invalidError(this.path, this.value ?? ifAbsent, detail))
  }

  missing(detail = ''): void {
    this.add(requiredError(this.path, detail))
  }

  /** Adds an "Invalid value" error that does not show the value. */
  wrong(detail: string): void {
    this.add({ reason: 'FieldValueInvalid', field: this.path, message: `Invalid value: ${detail}` })
  }

  duplicate(detail = ''): void {
    this.add(duplicateError(this.path, this.value, detail))
  }

  notFound(detail = ''): void {
    const message = `Not found: ${quoteGo(this.text)}${detail && ': '}${detail}`
    this.add({ reason: 'FieldValueNotFound', field: this.path, message })
  }

  forbidden(detail: string): void {
    if (this.isSet) this.refuse(detail)
  }

  /** Adds a "Forbidden" error. Unlike `forbidden`, it does so even if the field is absent. */
  refuse(detail: string): void {
    this.add(forbiddenError(this.path, detail))
  }

  differs(old: Field, path: string): boolean {
    return !equalJson(this.get(path).value, old.get(path).value)
  }

  /**
   * Adds a "field is immutable" error if the value at `path` differs from the one in `old`. The error names the path
   * `reportedAs`, because kube-apiserver reports some fields under another name.
   */
  keeps(old: Field, path: string, reportedAs = path): void {
    if (this.differs(old, path)) this.get(reportedAs).with(this.get(path).value).invalid(IMMUTABLE, null)
  }

  /**
   * Returns this field, or adds a "Required value" error and returns undefined if it is empty. Undefined skips further
   * checks, as in `field.required()?.is(subdomain)`.
   */
  required(detail = ''): Field | undefined {
    if (!this.isEmpty) return this
    this.missing(detail)
    return undefined
  }

  is(syntax: Syntax): void {
    if (this.isSet) for (const problem of syntax(this.text)) this.invalid(problem)
  }

  oneOf(...supported: readonly string[]): void {
    if (this.isSet && !supported.includes(this.text)) this.add(notSupportedError(this.path, this.value, supported))
  }

  between(min: number, max: number, detail = `must be between ${min} and ${max}, inclusive`): void {
    if (this.number < min || this.number > max) this.invalid(detail)
  }

  atLeast(min: number, detail = `must be greater than or equal to ${min}`): void {
    if (this.number < min) this.invalid(detail)
  }

  atMost(max: number, detail = `must be less than or equal to ${max}`): void {
    if (this.number > max) this.invalid(detail)
  }

  notNegative(...paths: readonly string[]): void {
    for (const count of this.present(...paths)) count.atLeast(0)
  }

  notNegativeAmount(): void {
    if (this.amount < 0) this.invalid('must be greater than or equal to 0')
  }

  atMostItems(max: number): void {
    if (Array.isArray(this.value) && this.value.length > max) this.add(tooManyError(this.path, this.value.length, max))
  }

  /** Adds a "Too long" error if a string, or all keys and values of a map together, exceed `max` bytes. */
  atMostBytes(max: number): void {
    const text = isFields(this.value) ? Object.entries(this.value).flat().join('') : this.text
    if (Buffer.byteLength(text) > max) this.add(tooLongError(this.path, max))
  }
}

/** Reports each repeated value as a duplicate, or as invalid if `detail` is given. Empty values are ignored. */
export function unique(fields: readonly Field[], detail?: string): void {
  if (fields.length < 2) return
  const seen = new Set<string>()
  for (const field of fields.filter(({ isEmpty }) => !isEmpty)) {
    const key = JSON.stringify(field.value)
    if (!seen.has(key)) seen.add(key)
    else if (detail === undefined) field.duplicate()
    else field.invalid(detail)
  }
}

export function uniqueBy(items: readonly Field[], path: string, detail?: string): void {
  unique(
    items.map((item) => item.get(path)),
    detail,
  )
}

/** Checks that exactly one of the fields in `members` is set. */
export function exactlyOne(field: Field, members: readonly string[], noun: string): void {
  const [first, ...others] = field.present(...members)
  if (first === undefined) field.missing(`must specify a ${noun} type`)
  for (const other of others) other.forbidden(`may not specify more than 1 ${noun} type`)
}
