/**
 * Compiles the regular expressions in schemas and validation rules with RE2, as Go does, so that matching takes linear
 * time. The engine is loaded on first use.
 */
import { createRequire } from 'node:module'
import type { RE2JS } from 're2js'

interface Re2Library {
  readonly RE2JS: { compile(pattern: string): RE2JS }
}

const require = createRequire(import.meta.url)

/** @throws the RE2 engine's error if the pattern is invalid. */
export function compileRe2(pattern: string): RE2JS {
  const { RE2JS: engine } = require('re2js') as Re2Library
  return engine.compile(pattern)
}

/** Wraps `make` in a cache of up to `limit` results. The oldest is evicted, so that the patterns of deleted CRDs do not accumulate. */
export function remembering<Result>(limit: number, make: (pattern: string) => Result): (pattern: string) => Result {
  const made = new Map<string, Result>()
  return (pattern) => {
    const known = made.get(pattern)
    if (known !== undefined) return known
    const fresh = make(pattern)
    const oldest = made.size >= limit ? made.keys().next().value : undefined
    if (oldest !== undefined) made.delete(oldest)
    made.set(pattern, fresh)
    return fresh
  }
}
