/** Parses and validates the responses that providers get from outside services. */
import type { Static, TSchema } from '@sinclair/typebox'
import { applyDefaults } from '../api/defaults.ts'
import { createValidator } from '../api/parse.ts'
import { once } from '../base/once.ts'
import type { ProviderError } from './provider.ts'

/** Returns a function that validates a response body against the schema. Unknown fields are ignored, and null counts as absent. */
export function responseParser<S extends TSchema>(
  schema: S,
  invalid: (problem: string) => ProviderError,
): (body: unknown) => Static<S> {
  const validator = once(() => createValidator(schema))
  return (body) => {
    const validate = validator()
    const value = applyDefaults(schema, body)
    if (validate(value)) return value
    const [error] = validate.errors ?? []
    const allowed: unknown = error?.params['allowedValues']
    const problem = Array.isArray(allowed) ? `must be one of ${allowed.join(', ')}` : error?.message
    throw invalid(`${error?.instancePath || 'the body'} ${problem}`)
  }
}

/** Makes text from an outside service safe for statuses and terminals: one line of at most 300 characters, without control characters. */
export const oneLine = (text: string): string =>
  text
    .replace(/[\p{Cc}\s]+/gu, ' ')
    .trim()
    .slice(0, 300)
