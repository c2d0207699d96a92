/**
 * A CEL value. An `int` is a bigint and a `double` is a number, so the two never mix. Strings, booleans and null are
 * the JavaScript values, `bytes` is a Uint8Array, and every other value is an instance of a class in this file.
 */
import { CelError } from './cel-error.ts'

export type CelValue =
  | bigint
  | number
  | string
  | boolean
  | null
  | Uint8Array
  | Uint
  | Timestamp
  | Duration
  | TypeName
  | ListValue
  | MapValue
  | ObjectValue
  | OptionalValue
  | OpaqueValue

export class Uint {
  readonly value: bigint
  constructor(value: bigint) {
    this.value = value
  }
}

/** A CEL timestamp, in nanoseconds since the Unix epoch. */
export class Timestamp {
  readonly nanos: bigint
  /** The UTC offset of the text from which the timestamp was parsed. */
  readonly offsetMinutes: number
  constructor(nanos: bigint, offsetMinutes = 0) {
    this.nanos = nanos
    this.offsetMinutes = offsetMinutes
  }
}

export class Duration {
  readonly nanos: bigint
  constructor(nanos: bigint) {
    this.nanos = nanos
  }
}

export class TypeName {
  readonly name: string
  constructor(name: string) {
    this.name = name
  }
}

/**
 * A CEL list. `kind` is its `x-kubernetes-list-type`: a `set` is compared regardless of order, and the items of a `map`
 * are matched by the fields in `keys`.
 */
export class ListValue {
  readonly items: readonly CelValue[]
  readonly kind: 'atomic' | 'set' | 'map'
  readonly keys: readonly string[]
  constructor(items: readonly CelValue[], kind: ListValue['kind'] = 'atomic', keys: readonly string[] = []) {
    this.items = items
    this.kind = kind
    this.keys = keys
  }
}

export class MapValue {
  readonly #entries: MapValue['entries']
  constructor(entries: MapValue['entries']) {
    this.#entries = entries
  }

  get entries(): ReadonlyMap<string, readonly [key: CelValue, value: CelValue]> {
    return this.#entries
  }

  static of(pairs: Iterable<readonly [CelValue, CelValue]>): MapValue {
    const entries = new Map<string, readonly [CelValue, CelValue]>()
    for (const pair of pairs) entries.set(mapKey(pair[0]), pair)
    return new MapValue(entries)
  }

  get(key: CelValue): CelValue | undefined {
    return this.entries.get(mapKey(key))?.[1]
  }
}

/** A CEL object with declared fields. Each field is converted to a CEL value when it is first read. */
export class ObjectValue {
  /** The field names as they are written in expressions. */
  readonly names: readonly string[]
  readonly #read: (name: string) => CelValue | undefined
  #fields: Map<string, CelValue> | undefined

  constructor(names: readonly string[], read: (name: string) => CelValue | undefined) {
    this.names = names
    this.#read = read
  }

  get(name: string): CelValue | undefined {
    const known = this.#fields?.get(name)
    if (known !== undefined) return known
    const value = this.#read(name)
    if (value !== undefined) {
      this.#fields ??= new Map()
      this.#fields.set(name, value)
    }
    return value
  }
}

/** The value of an object literal. */
export class ConstructedValue extends ObjectValue {
  readonly typeName: string
  constructor(typeName: string, fields: ReadonlyMap<string, CelValue>) {
    super([...fields.keys()], (name) => fields.get(name))
    this.typeName = typeName
  }
}

export class OptionalValue {
  readonly value: CelValue | undefined
  constructor(value: CelValue | undefined) {
    this.value = value
  }
}

export const NONE = new OptionalValue(undefined)

/** A value of an opaque type, such as a quantity or an address. */
export class OpaqueValue {
  readonly type: string
  readonly payload: unknown
  /** Two values of the same type are equal if their identities are equal. */
  readonly identity: string
  constructor(type: string, payload: unknown, identity: string) {
    this.type = type
    this.payload = payload
    this.identity = identity
  }
}

/** Returns a lookup string that is the same for equal keys, even of different numeric types. */
function mapKey(key: CelValue): string {
  if (typeof key === 'string') return `s${key}`
  if (typeof key === 'boolean') return `b${key}`
  if (typeof key === 'bigint') return `n${key}`
  if (key instanceof Uint) return `n${key.value}`
  if (typeof key === 'number') return Number.isInteger(key) ? `n${BigInt(key)}` : `d${key}`
  throw new CelError(`unsupported key type: ${typeNameOf(key)}`)
}

/** Returns the type name that `type()` reports. */
export function typeNameOf(value: CelValue): string {
  switch (typeof value) {
    case 'bigint':
      return 'int'
    case 'number':
      return 'double'
    case 'string':
      return 'string'
    case 'boolean':
      return 'bool'
    default:
      return value === null ? 'null_type' : nameOfInstance(value)
  }
}

function nameOfInstance(value: object): string {
  if (value instanceof OpaqueValue) return value.type
  return CLASS_NAMES.find(([ctor]) => value instanceof ctor)?.[1] ?? 'dyn'
}

const CLASS_NAMES: ReadonlyArray<readonly [new (...args: never[]) => object, string]> = [
  [ListValue, 'list'],
  [MapValue, 'map'],
  [ObjectValue, 'object'],
  [OptionalValue, 'optional_type'],
  [Timestamp, 'google.protobuf.Timestamp'],
  [Duration, 'google.protobuf.Duration'],
  [Uint, 'uint'],
  [Uint8Array, 'bytes'],
  [TypeName, 'type'],
]

const MIN_INT = -(2n ** 63n)
const MAX_INT = 2n ** 63n - 1n
const MAX_UINT = 2n ** 64n - 1n

export function toInt(value: bigint): bigint {
  if (value < MIN_INT || value > MAX_INT) throw new CelError('integer overflow')
  return value
}

export function toUint(value: bigint): Uint {
  if (value < 0n || value > MAX_UINT) throw new CelError('unsigned integer overflow')
  return new Uint(value)
}

export function toDuration(nanos: bigint): Duration {
  if (nanos < MIN_INT || nanos > MAX_INT) throw new CelError('integer overflow')
  return new Duration(nanos)
}

const SECOND = 1_000_000_000n
const MIN_TIMESTAMP = -62_135_596_800n * SECOND
const MAX_TIMESTAMP = 253_402_300_800n * SECOND

export function toTimestamp(nanos: bigint): Timestamp {
  if (nanos < MIN_TIMESTAMP || nanos >= MAX_TIMESTAMP) throw new CelError('timestamp overflow')
  return new Timestamp(nanos)
}

/** Formats a double in its shortest form, as Go prints it. */
export function formatDouble(value: number): string {
  if (Number.isNaN(value)) return 'NaN'
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf'
  const magnitude = Math.abs(value)
  const scientific = magnitude !== 0 && (magnitude < 1e-4 || magnitude >= 1e21)
  const text = scientific ? value.toExponential() : String(value)
  return text.replace(/e([+-])(\d)$/, 'e$10$2')
}
