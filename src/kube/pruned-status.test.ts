import { expect, test } from 'vitest'
import { prunedFields } from './pruned-status.ts'

test.for<[string, object, object, string[]]>([
  ['zero values count', { a: 0, b: false, c: '', d: [] }, {}, ['status.a', 'status.b', 'status.c', 'status.d']],
  ['a nested field', { a: { b: 1, c: 2 } }, { a: { b: 1 } }, ['status.a.c']],
  ['a field of list items is named once', { a: [{ b: 1 }, { b: 2 }] }, { a: [{}, {}] }, ['status.a[].b']],
  ['cleared fields are not missed', { a: null, b: undefined }, {}, []],
  ['defaulted and mutated values are fine', { a: 1 }, { a: 2, b: 3 }, []],
])('%s', ([, sent, status, expected]) => {
  expect(prunedFields(sent, { metadata: { name: 'x', uid: 'x' }, status })).toEqual(expected)
})
