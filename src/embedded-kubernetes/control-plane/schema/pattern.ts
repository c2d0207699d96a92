/**
 * Compiles the `pattern` of a schema with RE2, as Go does: matching takes linear time, and backreferences and
 * look-around are not supported. The engine is loaded on first use.
 */
import { errorMessage } from '../../../base/error-message.ts'
import { compileRe2, remembering } from '../re2.ts'

const MAX_COMPILED = 2000

interface CompiledPattern {
  /** Reports whether the pattern matches anywhere in the text. */
  matches(text: string): boolean
  /** The compile error, if the pattern is invalid. An invalid pattern matches nothing. */
  readonly problem?: string
}

export const compilePattern: (pattern: string) => CompiledPattern = remembering(MAX_COMPILED, compile)

function compile(pattern: string): CompiledPattern {
  try {
    const regex = compileRe2(pattern)
    return { matches: (text) => regex.test(text) }
  } catch (error) {
    return { matches: () => false, problem: errorMessage(error) }
  }
}
