/** Loads the validators of admission policies, their bindings and match conditions on first use. */
import { createRequire } from 'node:module'
import { extname } from 'node:path'
import type * as Validate from './validate.ts'

const require = createRequire(import.meta.url)

/**
 * Loads `validate.ts` with `require`, because validation cannot await an import. The path takes this file's own
 * extension, because the code runs both from its `.ts` sources and from the built `.js` files.
 */
export function policyValidation(): Pick<
  typeof Validate,
  | 'validateMatchConditions'
  | 'validateMutatingPolicy'
  | 'validateMutatingBinding'
  | 'validateValidatingPolicy'
  | 'validateValidatingBinding'
> {
  return require(`./validate${extname(import.meta.url)}`)
}
