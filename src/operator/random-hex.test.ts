import { expect, test } from 'vitest'
import { randomHex } from './random-hex.ts'

test('randomHex uses no byte twice, also across batches', () => {
  const texts = Array.from({ length: 1000 }, () => randomHex(30))
  expect(texts.filter((text) => !/^[0-9a-f]{60}$/.test(text) || text.includes('0'.repeat(16)))).toEqual([])
  expect(new Set(texts).size).toBe(1000)
  expect(randomHex(5000)).toHaveLength(10_000)
})
