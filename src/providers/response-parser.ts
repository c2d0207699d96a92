/** Parses what outside services answer to providers. */
import type { Static, TSchema } from '@sinclair/typebox'
import { applyDefaults } from '../api/defaults.ts'
import { createValidator } from '../api/parse.ts'
import { once } from '../base/once.ts'
import type { ProviderError } from './provider.ts'

/** Unknown fields are ignored, and null counts as absent. */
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

/** For outside text, which ends up in statuses and on terminals. */
export const oneLine = (text: string): string =>
  text
    .replace(/[\p{Cc}\s]+/gu, ' ')
    .trim()
    .slice(0, 300)
