/** Kubernetes keeps 64-bit integers, and a JavaScript number holds 53 bits. The few that do not fit are kept as their digits. */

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

const LONG_INTEGER = /(?:^|[\s:,[])-?\d{16}/

/** `JSON.parse` without rounding. A reviver makes parsing several times slower, so most texts go without. */
export function parseExactJson(text: string): unknown {
  return JSON.parse(text, LONG_INTEGER.test(text) ? revive : undefined)
}

function revive(_key: string, value: unknown, { source = '' } = {}): unknown {
  return typeof value === 'number' && /^-?\d{16,19}$/.test(source) ? exactInteger(BigInt(source)) : value
}
