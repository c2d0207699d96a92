import { expect, test } from 'vitest'
import { createShares, type Shares } from './shares.ts'

const takeAll = (shares: Shares, caller: string) =>
  Array.from({ length: 1000 }, () => shares.take(caller)).filter((free) => free !== undefined)

test('each greedy caller gets half of what is left, up to twice the limit in all', () => {
  const shares = createShares(64)
  expect([...'abcdefghi'].map((caller) => takeAll(shares, caller).length)).toEqual([64, 32, 16, 8, 4, 2, 1, 1, 0])
})

test('a place that is freed twice counts once', () => {
  const shares = createShares(4)
  const [free] = takeAll(shares, 'a')
  free?.()
  free?.()
  expect(takeAll(shares, 'a')).toHaveLength(1)
})
