import { describe, expect, test } from 'vitest'
import { atOnce } from '../../../base/steps.ts'
import { conforms } from './conforms.ts'
import { type JsonObject, MAX_DEPTH } from './json.ts'
import { noReferences } from './resolve-schema.ts'
import type { Schema } from './schema.ts'
import { validateInSteps } from './validate.ts'
import { validateUpdate } from './validate-update.ts'

const text: Schema = { type: 'string' }
const item: Schema = { type: 'object', required: ['name'], properties: { name: { type: 'string', maxLength: 2 } } }
const SCHEMAS: Schema[] = [
  text,
  item,
  { type: 'boolean' },
  { type: 'integer', minimum: 1 },
  { type: 'string', nullable: true },
  { type: 'string', enum: ['a'] },
  { type: 'string', format: 'date-time' },
  { type: 'string', not: { pattern: '^a' } },
  { 'x-kubernetes-int-or-string': true },
  { type: 'array', items: text, maxItems: 1 },
  { type: 'array', items: text, minItems: 1 },
  { type: 'array', items: text, 'x-kubernetes-list-type': 'set' },
  { type: 'array', items: item, 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] },
  { type: 'object', additionalProperties: text },
  { type: 'object', additionalProperties: false },
  { type: 'object', maxProperties: 0 },
  { ...item, 'x-kubernetes-preserve-unknown-fields': true },
  { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, 'x-kubernetes-embedded-resource': true },
]
const deep = JSON.parse(`${'{"a":'.repeat(MAX_DEPTH)}1${'}'.repeat(MAX_DEPTH)}`)
const SCALARS = [null, true, 0, 1, 1.5, '', 'a', '2026-02-30T00:00:00Z', '2026-02-28T00:00:00Z']
const OBJECTS = [{}, { name: 'a' }, { name: 'long' }, { name: 1 }, { other: 1 }, { name: 'a', deep }]
const VALUES = [...SCALARS, ...OBJECTS, [], ['a'], ['a', 'a'], [1], ...OBJECTS.flatMap((one) => [[one], [one, one]])]

describe.each(SCHEMAS.map((field) => [JSON.stringify(field), field] as const))('%s', (_, field) => {
  test.each(['spec', 'kind'])('as %s conforms only if the full validation finds nothing', (name) => {
    const schema: Schema = { type: 'object', properties: { [name]: field } }
    const objects: JsonObject[] = VALUES.map((value) => ({ [name]: value }))
    const errorsOf = (value: JsonObject, old?: JsonObject) =>
      old ? validateUpdate(schema, value, old, noReferences) : atOnce(validateInSteps(schema, value, noReferences))
    const accepted = objects.flatMap((value) =>
      [undefined, ...objects].filter((old) => conforms(schema, value, old)).map((old) => errorsOf(value, old)),
    )
    expect(accepted.flat()).toEqual([])
  })
})

test('a valid object of the usual kinds of fields conforms', () => {
  const properties = { a: item, b: SCHEMAS[12]!, c: SCHEMAS[6]!, d: SCHEMAS[13]! }
  const value = { a: { name: 'a' }, b: [{ name: 'a' }, { name: 'b' }], c: '2026-01-31T00:00:00Z', d: { x: 'y' } }
  expect(conforms({ type: 'object', properties }, value)).toBe(true)
})
