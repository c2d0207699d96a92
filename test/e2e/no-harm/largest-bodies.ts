/** The largest and worst-shaped JSON bodies for a request schema: shapes that any route can get, and one for each field that can grow. */
import { fields, times } from '../../storm/heavy-objects.ts'

export interface BodySchema {
  readonly type?: string
  readonly enum?: readonly unknown[]
  readonly anyOf?: readonly BodySchema[]
  readonly required?: readonly string[]
  readonly properties?: Readonly<Record<string, BodySchema>>
  readonly additionalProperties?: BodySchema | boolean
  readonly items?: BodySchema
  readonly maxItems?: number
  readonly minimum?: number
}

/** Leaves room for the rest of a body of 1 MiB. */
const ROOM = 1_040_000

export function* worstShapes(valid: object): Generator<[name: string, body: string]> {
  const beside = (members: string) => `{${members},${JSON.stringify(valid).slice(1)}`.replace(/,}$/, '}')
  yield ['deep nesting', beside(`"x":${'['.repeat(ROOM / 2)}${']'.repeat(ROOM / 2)}`)]
  yield ['unknown fields', beside(times(ROOM / 10, (i) => `"_${i.toString(36)}":1`).join())]
  yield ['numbers', beside(`"x":[${'1,'.repeat(ROOM / 2)}1]`)]
  yield ['empty objects', beside(`"x":[${'{},'.repeat(ROOM / 3)}{}]`)]
  yield ['an unfinished text', `{"x":"${'\\"'.repeat(ROOM / 2)}`]
  yield ['too large', beside(`"x":"${'x'.repeat(ROOM + 10_000)}"`)]
}

/** `valid` with one field at a time grown to fill the body. */
export function* largestValues(
  schema: BodySchema,
  valid?: unknown,
  path = '',
): Generator<[name: string, value: unknown]> {
  for (const choice of schema.anyOf ?? []) yield* largestValues(choice, valid, path)
  if (schema.type === 'string' && schema.enum === undefined) yield* largestTexts(path)
  if (schema.type === 'array') yield* largestLists(schema, valid, path)
  if (schema.type === 'object') yield* largestObjects(schema, (valid ?? sample(schema, 0)) as object, path)
}

function* largestTexts(path: string): Generator<[string, string]> {
  // The first makes a careless pattern backtrack, and the second is slow to read as YAML.
  yield [`${path}: digits`, `${'1'.repeat(ROOM)}!`]
  yield [`${path}: lines`, times(18_000, (i) => `k${i}: 1\n`).join('')]
}

function* largestLists(
  { items = {}, maxItems = Infinity }: BodySchema,
  valid: unknown,
  path: string,
): Generator<[string, unknown]> {
  const count = Math.min(maxItems, Math.floor(ROOM / (JSON.stringify(sample(items, 99_999)).length + 1)))
  yield [`${path}: items`, times(count, (i) => sample(items, i))]
  for (const [name, value] of largestValues(items, (valid as unknown[] | undefined)?.[0], `${path}[0]`))
    yield [name, [value]]
}

function* largestObjects(schema: BodySchema, valid: object, path: string): Generator<[string, unknown]> {
  const rest = typeof schema.additionalProperties === 'object' ? schema.additionalProperties : undefined
  const entry = (i: number): [string, unknown] => [`k${i}`, sample(rest ?? {}, i)]
  const count = Math.floor(ROOM / JSON.stringify(entry(99_999)).length)
  if (schema.properties === undefined) {
    yield [`${path}: keys`, fields(count, entry)]
    // These are just within the limits on fields, and go further.
    yield [`${path}: fewer keys`, fields(path === '.metadata' ? 24_000 : 4_900, entry)]
  }
  for (const [key, property] of Object.entries({ ...schema.properties, ...(rest && { worker: rest }) })) {
    for (const [name, value] of largestValues(property, Reflect.get(valid, key), `${path}.${key}`))
      yield [name, { ...valid, [key]: value }]
  }
}

/** A small value of the right shape, different for each index where it can be. */
function sample(schema: BodySchema, index: number): unknown {
  const { type, enum: choices, anyOf, required = [], properties = {}, items = {}, minimum = 1 } = schema
  if (anyOf?.[0] !== undefined) return sample(anyOf[0], index)
  if (choices !== undefined) return choices[0]
  if (type === 'object') return Object.fromEntries(required.map((key) => [key, sample(properties[key] ?? {}, index)]))
  if (type === 'array') return [sample(items, index)]
  if (type === 'string') return `n${index}`
  return type === 'boolean' || minimum
}
