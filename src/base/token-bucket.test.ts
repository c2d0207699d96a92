import { expect, test } from 'vitest'
import { createKeyedLimit, createTokenBucket } from './token-bucket.ts'

test('a token bucket spaces out the calls after its burst', () => {
  let now = 0
  const reserve = createTokenBucket(2, 2, () => now)
  expect([reserve(), reserve(), reserve(), reserve()]).toEqual([0, 0, 500, 1_000])
  now = 60_000
  expect([reserve(), reserve(), reserve()]).toEqual([0, 0, 500])
})

test('a keyed limit does not charge for refusals, and evicts only the least recently used key', () => {
  let now = 0
  const take = createKeyedLimit({ perSecond: 1, burst: 1, maxKeys: 2 }, () => now)
  expect(['a', 'b', 'a', 'c', 'a', 'b'].map((key) => take(key))).toEqual([0, 0, 1_000, 0, 1_000, 0])
  now = 1_000
  expect(take('a')).toBe(0)
})
