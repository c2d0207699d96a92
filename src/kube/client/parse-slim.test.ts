import { describe, expect, test } from 'vitest'
import { parseSlim } from './parse-slim.ts'

const managedFields = [{ manager: 'a', fieldsV1: { 'f:ports': { 'k:{"name":"}],\\"x\\\\"}': {}, 'v:"["': {} } } }]
const parse = (object: object) => parseSlim<object>(JSON.stringify(object), (it) => it)

describe('parseSlim', () => {
  test('leaves out managedFields, whatever their names contain', () => {
    const spec = { list: [{}], text: ',"managedFields":[]' }
    expect(parse({ data: spec, metadata: { name: 'a', managedFields, uid: '1' }, spec })).toStrictEqual({
      data: spec,
      metadata: { name: 'a', uid: '1' },
      spec,
    })
  })

  test.each([
    ['none', { metadata: { name: 'a' } }],
    ['only those of a template', { metadata: { name: 'a' }, spec: { metadata: { name: 'b', managedFields } } }],
    ['those of a template first', { items: [{ name: 'b', managedFields }], metadata: { name: 'a', managedFields } }],
    ['a field whose name ends like theirs', { metadata: { name: 'a' }, ',"managedFields': [1] }],
    ['a great length', { metadata: { name: 'a', managedFields }, data: 'x'.repeat(300_000) }],
  ])('returns an object with %s as it is', (_, object) => {
    expect(parse(object)).toStrictEqual(object)
  })

  test('throws for text that is cut short', () => {
    const text = JSON.stringify({ metadata: { name: 'a', managedFields } })
    for (let end = 0; end < text.length; end += 1)
      expect(() => parseSlim<object>(text.slice(0, end), (it) => it)).toThrow(SyntaxError)
  })
})
