/** Converts JSON to CEL values without a schema, as admission policies see it, and back. */
import { exactInteger } from '../schema/exact-integer.ts'
import { isObject, type JsonObject, own, setOwn } from '../schema/json.ts'
import { CelError } from './cel-error.ts'
import { type CelValue, Duration, ListValue, MapValue, ObjectValue, Timestamp, typeNameOf, Uint } from './cel-value.ts'
import type { CostMeter } from './cost.ts'
import { formatDuration, formatTimestamp } from './time-text.ts'
import { toCelValue } from './values.ts'

export function fromJson(value: unknown): CelValue {
  if (Array.isArray(value)) return new ListValue(value.map(fromJson))
  return isObject(value) ? new JsonMap(value) : toCelValue(value, {})
}

/**
 * A CEL map that wraps a JSON object. It converts each field when the field is first read, because a policy reads few
 * fields of an object.
 */
class JsonMap extends MapValue {
  readonly #object: JsonObject
  readonly #read = new Map<string, CelValue>()
  #whole: MapValue | undefined

  constructor(object: JsonObject) {
    super(NO_ENTRIES)
    this.#object = object
  }

  override get entries(): MapValue['entries'] {
    this.#whole ??= MapValue.of(
      Object.keys(this.#object).flatMap((key) => {
        const value = this.get(key)
        return value === undefined ? [] : [[key, value] as const]
      }),
    )
    return this.#whole.entries
  }

  override get(key: CelValue): CelValue | undefined {
    if (typeof key !== 'string') return undefined
    const field = own(this.#object, key)
    if (field !== undefined && !this.#read.has(key)) this.#read.set(key, fromJson(field))
    return this.#read.get(key)
  }
}

const NO_ENTRIES: MapValue['entries'] = new Map()

/**
 * Converts a CEL value to JSON. It charges `meter` for the size of the result, because a cheap expression can refer to
 * a large value many times.
 * @throws CelError if the value has no JSON form, or CelCostError if the result is too large
 */
export function toJson(value: CelValue, meter: CostMeter): unknown {
  meter.spend(typeof value === 'string' || value instanceof Uint8Array ? 1 + value.length / 10 : 1)
  if (value instanceof ListValue) return value.items.map((item) => toJson(item, meter))
  if (!(value instanceof MapValue || value instanceof ObjectValue)) return toScalar(value)
  const object: JsonObject = {}
  for (const [key, item] of pairsOf(value)) {
    if (typeof key !== 'string') throw new CelError(`map key is of type ${typeNameOf(key)}, not string`)
    meter.spend(key.length / 10)
    setOwn(object, key, toJson(item, meter))
  }
  return object
}

export function pairsOf(value: MapValue | ObjectValue): Iterable<readonly [CelValue, CelValue]> {
  return value instanceof MapValue ? value.entries.values() : value.names.map((name) => [name, value.get(name) ?? null])
}

function toScalar(value: CelValue): unknown {
  if (typeof value === 'bigint') return exactInteger(value)
  if (value instanceof Uint) return exactInteger(value.value)
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  if (value instanceof Timestamp) return formatTimestamp(value)
  if (value instanceof Duration) return formatDuration(value)
  const isPlain = typeof value === 'number' ? Number.isFinite(value) : typeof value !== 'object' || value === null
  if (isPlain) return value
  throw new CelError(`a value of type ${typeNameOf(value)} has no JSON form`)
}
