/** The entry point to the validation of policies, bindings and match conditions. It is loaded with the first of them. */
import { createRequire } from 'node:module'
import { extname } from 'node:path'
import type * as Validate from './validate.ts'

const require = createRequire(import.meta.url)

/** Loads synchronously, because validation is synchronous. Uses this file's extension, because sources run unbuilt. */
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
