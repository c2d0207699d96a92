/** Compiles the regular expressions in CEL with RE2, so that matching takes linear time for any pattern. */

import type { RE2JS } from 're2js'
import { errorMessage } from '../../../../base/error-message.ts'
import { compileRe2, remembering } from '../../re2.ts'
import { CelError } from '../cel-error.ts'

const MAX_COMPILED = 500

/**
 * Compiles a pattern, and caches the result.
 * @throws CelError if the pattern is invalid
 */
export const compileRegex: (pattern: string) => RE2JS = remembering(MAX_COMPILED, compile)

function compile(pattern: string): RE2JS {
  try {
    return compileRe2(pattern)
  } catch (error) {
    throw new CelError(errorMessage(error))
  }
}
