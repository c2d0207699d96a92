import { expect, test } from 'vitest'
import { fnv1a32, fnv1a64 } from './fnv.ts'

test.each([
  ['', 0x811c9dc5, 'cbf29ce484222325'],
  ['a', 0xe40c292c, 'af63dc4c8601ec8c'],
  ['foobar', 0xbf9cf968, '85944171f73967e8'],
])('hashes %j to the standard FNV-1a values', (text, short, long) => {
  expect([fnv1a32(text), fnv1a64(text)]).toEqual([short, long])
})
