/** Kubernetes keeps 64-bit integers, and a JavaScript number holds 53 bits. The few that do not fit are kept as their digits. */
import { randomUUID } from 'node:crypto'

export const { rawJSON } = JSON as JSON & { rawJSON(text: string): unknown }
/** The largest number that is still an int64. */
const MAX_INT64_NUMBER = 2 ** 63 - 1024

/** A scalar: immutable and without enumerable fields. `JSON.stringify` writes it as a number. */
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

/** For code that is loaded with `require`: under a test runner it has a copy of the class, and `instanceof` fails. */
export function isExactInteger(value: unknown): value is ExactInteger {
  return Object.prototype.toString.call(value) === '[object ExactInteger]'
}

/** A plain number if that prints the same, so that each value has one form. Beyond int64 the real server rounds too. */
export function exactInteger(value: bigint): number | ExactInteger {
  const number = Number(value)
  return String(number) === String(value) || BigInt.asIntN(64, value) !== value ? number : new ExactInteger(value)
}

/** For checks of types and bounds. Any other value is returned as it is. */
export function rounded(value: unknown): unknown {
  return value instanceof ExactInteger ? value.valueOf() : value
}

/** Rules out most texts ten times faster than `LONG_INTEGER`. V8 skips ahead only if the first digits are spelt out. */
const MANY_DIGITS = /\d\d\d\d\d\d\d\d\d{8}/
const LONG_INTEGER = /(?:^|[\s:,[])-?\d{16}/

/** Random, so that no client can send it. */
const MARK = randomUUID()

/**
 * `JSON.parse` without rounding. Long integers are parsed as marked strings and replaced afterwards, because a reviver is called
 * for every value and makes parsing up to fifty times slower.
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
