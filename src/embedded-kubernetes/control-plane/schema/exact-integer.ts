/**
 * Preserves 64-bit integers in JSON. Kubernetes keeps all 64 bits, but a JavaScript number is exact only to 53, so the
 * few integers that do not fit are kept as their digits.
 */
import { randomUUID } from 'node:crypto'

export const { rawJSON } = JSON as JSON & { rawJSON(text: string): unknown }
/** The largest JavaScript number that fits in an int64. */
const MAX_INT64_NUMBER = 2 ** 63 - 1024

/**
 * An int64 that a JavaScript number would round. It behaves like a scalar: it is immutable, has no enumerable fields,
 * and `JSON.stringify` writes it as a number.
 */
export class ExactInteger {
  readonly #digits: string

  constructor(value: bigint) {
    this.#digits = String(value)
  }

  get [Symbol.toStringTag](): string {
    return 'ExactInteger'
  }

  toJSON(): unknown {
    return rawJSON(this.#digits)
  }

  toString(): string {
    return this.#digits
  }

  valueOf(): number {
    return Math.min(Number(this.#digits), MAX_INT64_NUMBER)
  }
}

/**
 * Reports whether a value is an `ExactInteger`. Code that is loaded with `require` must use this instead of
 * `instanceof`, because under a test runner that code has its own copy of the class.
 */
export function isExactInteger(value: unknown): value is ExactInteger {
  return Object.prototype.toString.call(value) === '[object ExactInteger]'
}

/**
 * Returns a plain number if it prints the same digits, so that each integer has only one representation, and an
 * `ExactInteger` otherwise. A value beyond int64 is rounded to a number, as in kube-apiserver.
 */
export function exactInteger(value: bigint): number | ExactInteger {
  const number = Number(value)
  return String(number) === String(value) || BigInt.asIntN(64, value) !== value ? number : new ExactInteger(value)
}

/** Converts an `ExactInteger` to the nearest number, for checks of types and bounds. Any other value is returned unchanged. */
export function rounded(value: unknown): unknown {
  return value instanceof ExactInteger ? value.valueOf() : value
}

/**
 * Matches 16 digits in a row, which rules out most texts ten times faster than `LONG_INTEGER`. The first digits are
 * spelt out because V8 skips ahead quickly only then, and not for `\d{16}`.
 */
const MANY_DIGITS = /\d\d\d\d\d\d\d\d\d{8}/
const LONG_INTEGER = /(?:^|[\s:,[])-?\d{16}/

/** The prefix that marks a long integer while it is parsed as a string. It is random, so that no client's string can begin with it. */
const MARK = randomUUID()

/**
 * Parses JSON like `JSON.parse`, but without rounding 64-bit integers. Long integers are parsed as marked strings and
 * replaced afterwards, because a reviver is called for every value and makes parsing up to fifty times slower.
 */
export function parseExactJson(text: string): unknown {
  // The text is parsed as it is first, so that a syntax error quotes what the client sent.
  const value: unknown = JSON.parse(text)
  if (!MANY_DIGITS.test(text) || !LONG_INTEGER.test(text)) return value
  const marked = mark(text)
  return marked.length === text.length ? value : unmark(JSON.parse(marked))
}

const WHOLE_LONG_INTEGER = /(?<![\d.eE+-])-?\d{16,19}(?![\d.eE])/g

function mark(text: string): string {
  let at = 0
  let inString = false
  return text.replace(WHOLE_LONG_INTEGER, (digits, offset: number) => {
    for (; at < offset; at += text[at] === '\\' ? 2 : 1) if (text[at] === '"') inString = !inString
    return inString ? digits : `"${MARK}${digits}"`
  })
}

function unmark(value: unknown): unknown {
  if (typeof value === 'string') return value.startsWith(MARK) ? exactInteger(BigInt(value.slice(MARK.length))) : value
  if (Array.isArray(value)) return value.map(unmark)
  if (typeof value !== 'object' || value === null) return value
  const fields = value as Record<string, unknown>
  // `JSON.parse` makes `__proto__` an own field, so assigning to it is safe here.
  for (const key of Object.keys(fields)) fields[key] = unmark(fields[key])
  return fields
}
