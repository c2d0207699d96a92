/**
 * Tests quickly whether a custom resource is valid, which is the usual case. The test makes one pass over the value and
 * builds no paths or errors, whereas full validation makes four passes. A value that fails the test is not rejected: it
 * goes through full validation.
 */
import { memoize } from '../../../base/memoize.ts'
import { asObject, isDeeperThan, isObject, type JsonObject, MAX_DEPTH, own } from './json.ts'
import { checkUnique } from './list-type.ts'
import { noReferences } from './resolve-schema.ts'
import type { Schema } from './schema.ts'
import { validateNode } from './validate.ts'

/**
 * Returns true if `value` is certainly acceptable. `old` is the same field of the stored object. A scalar that equals
 * `old` need not be tested, because an update tolerates errors in unchanged values.
 */
type Test = (value: unknown, old: unknown, depth: number) => boolean

/**
 * The schema keywords that need no full validation, because they constrain nothing, or because the tests in this file
 * or other steps of a write handle them.
 */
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

/**
 * Returns true if `value` is certainly acceptable, and false if it needs full validation. `schema` must contain no
 * `$ref`, which is true of custom resources.
 */
export function conforms(schema: Schema, value: unknown, old?: JsonObject): boolean {
  // The old `apiVersion` and `kind` are hidden, because an error in these fields is reported even if they are unchanged.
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

/**
 * The limits of each scalar schema's cache of valid values: how many it keeps, and how long each may be. The cache
 * helps because values such as the type, reason and time of a condition recur in most writes.
 */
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
  // The test of each field is built on first use, because most objects set few of the fields in their schema.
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
