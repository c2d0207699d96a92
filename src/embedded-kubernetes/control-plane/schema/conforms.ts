/**
 * A quick test for the usual case, a valid value. It makes one pass and builds no paths or results, where the full validation makes
 * four. It never decides that a value is invalid: whatever it does not accept goes through the full validation.
 */
import { memoize } from '../../../base/memoize.ts'
import { asObject, isDeeperThan, isObject, type JsonObject, MAX_DEPTH, own } from './json.ts'
import { checkUnique } from './list-type.ts'
import { noReferences } from './resolve-schema.ts'
import type { Schema } from './schema.ts'
import { validateNode } from './validate.ts'

/** `old` is the same place in the stored object. A scalar that equals it is not tested, because its errors would be tolerated. */
type Test = (value: unknown, old: unknown, depth: number) => boolean

/** The keywords that constrain nothing, or that the tests below or other steps of a write take care of. */
const HANDLED: ReadonlySet<string> = new Set<keyof Schema>([
  'type',
  'title',
  'description',
  'default',
  'example',
  'nullable',
  'properties',
  'required',
  'items',
  'x-kubernetes-preserve-unknown-fields',
  'x-kubernetes-list-type',
  'x-kubernetes-list-map-keys',
  'x-kubernetes-map-type',
  'x-kubernetes-validations',
])

/** For the schema of a custom resource, which has no references. */
export function conforms(schema: Schema, value: unknown, old?: JsonObject): boolean {
  // Errors in these two fields are never tolerated.
  return testOf(schema)(value, old && { ...old, apiVersion: undefined, kind: undefined }, 0)
}

const ANYTHING: Test = (value, old, depth) => value === old || !isDeeperThan(value, MAX_DEPTH - depth)

const testOf = memoize((schema: Schema): Test => {
  const others = Object.keys(schema).filter((keyword) => !HANDLED.has(keyword))
  const hasOnly = (...keywords: string[]): boolean => others.every((keyword) => keywords.includes(keyword))
  const { type } = schema
  if (type === 'object' && hasOnly('additionalProperties')) return objectTest(schema)
  if (type === 'array' && hasOnly('maxItems')) return listTest(schema)
  if ((type === 'string' || type === 'boolean') && hasOnly()) return (value) => typeof value === type
  return scalarTest(schema)
})

/** Values such as the type, reason and time of a condition recur in most writes. */
const RECENT = { values: 16, length: 64 }

function scalarTest(schema: Schema): Test {
  const recent = new Set<unknown>()
  const validate = (value: unknown): boolean => {
    const { isValid } = validateNode(schema, value, { resolve: noReferences, depth: 0 }, '')
    if (recent.size >= RECENT.values) recent.clear()
    if (isValid && String(value).length <= RECENT.length) recent.add(value)
    return isValid
  }
  return (value, old) => typeof value !== 'object' && (value === old || recent.has(value) || validate(value))
}

function objectTest({ properties = {}, additionalProperties: rest, required = [] }: Schema): Test {
  const tests = new Map<string, Test>()
  // The tests of fields are made on first use, because most objects have few of the fields of their schema.
  const testFor = (name: string): Test => {
    const field = own(properties, name)
    if (field === undefined) return typeof rest === 'object' ? testOf(rest) : rest === false ? () => false : ANYTHING
    tests.set(name, testOf(field))
    return testOf(field)
  }
  return (value, old, depth) => {
    if (!isObject(value) || depth >= MAX_DEPTH) return false
    const before = asObject(old)
    for (const name in value) {
      if (!(tests.get(name) ?? testFor(name))(value[name], before[name], depth + 1)) return false
    }
    return required.every((name) => Object.hasOwn(value, name))
  }
}

function listTest(schema: Schema): Test {
  const { items, maxItems = Number.POSITIVE_INFINITY } = schema
  const test = items === undefined ? ANYTHING : testOf(items)
  return (value, old, depth) =>
    Array.isArray(value) &&
    depth < MAX_DEPTH &&
    value.length <= maxItems &&
    value.every((item) => test(item, value === old ? item : undefined, depth + 1)) &&
    checkUnique(schema, value, '').length === 0
}
