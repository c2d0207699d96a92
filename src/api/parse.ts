/** Validates and defaults an object that no API server has checked, such as a manifest. CEL rules are not evaluated. */
import { Ajv, type ErrorObject, type ValidateFunction } from 'ajv'
import { once } from '../base/once.ts'
import { applyDefaults } from './defaults.ts'
import { DURATION_FORM } from './duration.ts'
import { DNS_LABEL, DURATION } from './field.ts'
import { mapChildren, type StructuralSchema } from './structural.ts'
import { parseTimestamp } from './timestamp.ts'
import { KINDS, type KindName, type KindTypes } from './v1alpha1/kinds.ts'
import { API_VERSION } from './v1alpha1/resources.ts'

export interface ParseError {
  /** The path of the field, such as `spec.readinessGates[0].name`. It is empty if the error is about the whole object. */
  readonly field: string
  /** What is wrong with the field, such as `is required`. */
  readonly message: string
}

export type ParseResult<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly errors: readonly ParseError[] }

interface ParseOptions {
  /** Whether fields that the schema does not know are kept or reported as errors. The default is `keep`. */
  readonly unknownFields?: 'keep' | 'reject'
}

export function parseObject<K extends KindName>(
  kind: K,
  value: unknown,
  options: ParseOptions = {},
): ParseResult<KindTypes[K]> {
  const identity = identityErrors(kind, value)
  if (identity.length > 0) return { ok: false, errors: identity }
  const filled: unknown = applyDefaults(KINDS[kind].schema, value)
  const validate = validatorOf(kind, options.unknownFields ?? 'keep')
  if (validate(filled)) return { ok: true, value: filled as KindTypes[K] }
  return { ok: false, errors: toParseErrors(validate.errors ?? []) }
}

/** Returns a function that validates one part of an object against `schema`, fills in its defaults, and rejects unknown fields. */
export function strictParser<T>(schema: StructuralSchema): (value: unknown) => ParseResult<T> {
  const validator = once(() => createValidator(closed(schema)))
  return (value) => {
    const filled: unknown = applyDefaults(schema, value)
    const validate = validator()
    return validate(filled)
      ? { ok: true, value: filled as T }
      : { ok: false, errors: toParseErrors(validate.errors ?? []) }
  }
}

/** Checks `apiVersion` and `kind`. Either may be omitted. */
function identityErrors(kind: KindName, value: unknown): ParseError[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    return [{ field: '', message: `must be an object of kind ${kind}` }]
  }
  const wanted = { apiVersion: API_VERSION, kind }
  const given = value as { apiVersion?: unknown; kind?: unknown }
  return (['apiVersion', 'kind'] as const)
    .filter((field) => given[field] !== undefined && given[field] !== wanted[field])
    .map((field) => ({ field, message: `must be ${wanted[field]}` }))
}

/** The cache of compiled validators. It can be global because they are derived only from constant schemas. */
const compiled = new Map<string, ValidateFunction>()

/** Returns the validator for a kind. It is compiled on first use, because most programs parse only one or two kinds. */
function validatorOf(kind: KindName, unknownFields: 'keep' | 'reject'): ValidateFunction {
  const key = `${kind}/${unknownFields}`
  const known = compiled.get(key)
  if (known !== undefined) return known
  const schema = KINDS[kind].schema
  const validate = createValidator(unknownFields === 'reject' ? closed(schema) : schema)
  compiled.set(key, validate)
  return validate
}

/** Compiles a validator for a structural schema that may use the Kubernetes formats `date-time`, `int32`, `int64` and `double`. */
export function createValidator(schema: StructuralSchema): ValidateFunction {
  const ajv = new Ajv({ strict: false, allErrors: true, meta: false, validateSchema: false })
  ajv.addFormat('date-time', (text: string) => parseTimestamp(text) !== undefined)
  for (const format of ['int32', 'int64', 'double']) ajv.addFormat(format, true)
  return ajv.compile(lengthFirst(schema))
}

/**
 * Rewrites a schema so that `pattern` is checked only for strings within `maxLength`. Some patterns take quadratic
 * time, so a very long string would otherwise stall the process.
 */
function lengthFirst(schema: StructuralSchema): StructuralSchema {
  const below = mapChildren(schema, lengthFirst)
  const { pattern, ...rest } = below
  if (pattern === undefined || rest.maxLength === undefined) return below
  return Object.assign(rest, { if: { not: { maxLength: rest.maxLength } }, else: { pattern } })
}

/** Returns the schema with unknown fields forbidden in each object that lists its properties. Maps and free-form objects stay open. */
function closed(schema: StructuralSchema): StructuralSchema {
  const below = mapChildren(schema, closed)
  return below.properties !== undefined && below.additionalProperties === undefined
    ? { ...below, additionalProperties: false }
    : below
}

const ALTERNATIVE = /^(.*\/anyOf\/\d+)\//

/**
 * Converts Ajv's errors into one error for each problem. It drops the errors of `anyOf` branches that are meant for
 * another value of the `type` field, because they would mislead the user.
 */
function toParseErrors(errors: readonly ErrorObject[]): ParseError[] {
  const foreign = new Set(errors.filter((error) => error.keyword === 'enum').flatMap((error) => alternativeOf(error)))
  const relevant = errors.filter(
    (error) => error.keyword !== 'if' && alternativeOf(error).every((alternative) => !foreign.has(alternative)),
  )
  const specific = relevant.filter((error) => error.keyword !== 'anyOf')
  const shown = relevant.filter(
    (error) => error.keyword !== 'anyOf' || !specific.some((other) => isBelow(other, error)),
  )
  return shown.map((error) => ({ field: fieldOf(error), message: messageOf(error) }))
}

/**
 * Returns a key for the `anyOf` branch that an error comes from, or an empty list if it comes from none. The key
 * includes the path in the value as well as in the schema, because all items of a list are checked against the same
 * branches.
 */
function alternativeOf(error: ErrorObject): string[] {
  const schemaPath = ALTERNATIVE.exec(error.schemaPath)?.[1]
  if (schemaPath === undefined) return []
  const owner = error.keyword === 'enum' ? error.instancePath.replace(/\/[^/]*$/, '') : error.instancePath
  return [`${schemaPath} ${owner}`]
}

const isBelow = (error: ErrorObject, above: ErrorObject): boolean => error.instancePath.startsWith(above.instancePath)

function fieldOf(error: ErrorObject): string {
  const missing: unknown = error.params['missingProperty'] ?? error.params['additionalProperty']
  const segments = error.instancePath.split('/').slice(1).map(unescapePointer)
  return [...segments, ...(typeof missing === 'string' ? [missing] : [])].reduce(joinPath, '')
}

const unescapePointer = (segment: string): string => segment.replaceAll('~1', '/').replaceAll('~0', '~')

function joinPath(path: string, segment: string): string {
  if (/^\d+$/.test(segment)) return `${path}[${segment}]`
  return path === '' ? segment : `${path}.${segment}`
}

function messageOf(error: ErrorObject): string {
  switch (error.keyword) {
    case 'required':
      return 'is required'
    case 'additionalProperties':
      return 'is not a known field'
    case 'enum':
      return `must be one of ${(error.params['allowedValues'] as unknown[]).join(', ')}`
    case 'format':
      return error.params['format'] === 'date-time'
        ? 'must be a moment in RFC 3339, such as 2026-01-31T12:00:00Z'
        : `must be of format ${String(error.params['format'])}`
    case 'pattern':
      return patternMessage(String(error.params['pattern']))
    default:
      return error.message ?? 'is invalid'
  }
}

/** Returns the error message for a string that does not match `pattern`. The most common patterns are described in words. */
function patternMessage(pattern: string): string {
  switch (pattern) {
    case DURATION:
      return `must be ${DURATION_FORM}`
    case DNS_LABEL:
      return 'must consist of lower case letters, digits and dashes, and begin and end with a letter or digit'
    default:
      return `must match ${pattern}`
  }
}
