/**
 * Validates values marked `x-kubernetes-embedded-resource`. Each needs an `apiVersion` and a `kind`, and its `metadata`
 * must be an object.
 */
import { childPath, invalidError, requiredError } from './field-error.ts'
import { isObject, type JsonObject, own } from './json.ts'
import { DNS_1035_LABEL, hasFormat } from './name-formats.ts'
import type { FieldError } from './schema.ts'
import { checkWhere } from './schema-search.ts'

/** Returns the errors of the embedded resources anywhere in a value. */
export const checkEmbeddedResources = checkWhere(
  (schema) => schema['x-kubernetes-embedded-resource'] === true,
  (_schema, value, path) => (Array.isArray(value) ? [] : checkResource(value as JsonObject, path)),
)

function checkResource(value: JsonObject, path: string): FieldError[] {
  const missing = ['apiVersion', 'kind']
    .filter((name) => !Object.hasOwn(value, name))
    .map((name) => requiredError(childPath(path, name)))
  return [...missing, ...checkNames(value, path), ...checkMetadata(value, path)]
}

function checkNames(value: JsonObject, path: string): FieldError[] {
  return ['apiVersion', 'kind']
    .filter((name) => Object.hasOwn(value, name))
    .flatMap((name) => {
      const text = value[name]
      const field = childPath(path, name)
      if (typeof text !== 'string') return [invalidError(field, text, 'must be a string')]
      if (text === '') return [invalidError(field, text, 'must not be empty')]
      const problem = name === 'kind' ? kindProblem(text) : apiVersionProblem(text)
      return problem === undefined ? [] : [invalidError(field, text, problem)]
    })
}

function apiVersionProblem(text: string): string | undefined {
  return text.split('/').length > 2 ? `unexpected GroupVersion string: ${text}` : undefined
}

function kindProblem(text: string): string | undefined {
  if (hasFormat(DNS_1035_LABEL, text.toLowerCase())) return undefined
  return `may have mixed case, but should otherwise match: ${DNS_1035_LABEL.rule}`
}

function checkMetadata(value: JsonObject, path: string): FieldError[] {
  const metadata = own(value, 'metadata')
  if (metadata === undefined || metadata === null || isObject(metadata)) return []
  return [invalidError(childPath(path, 'metadata'), metadata, 'must be an object')]
}
