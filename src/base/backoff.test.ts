import { describe, expect, test } from 'vitest'
import { backoffMs, createBackoff } from './backoff.ts'

describe('backoffMs', () => {
  test.each([
    [0, 0],
    [1, 5_000],
    [2, 10_000],
    [3, 20_000],
    [4, 40_000],
    [5, 80_000],
    [6, 120_000],
    [7, 120_000],
    [5_000, 120_000],
  ])('after %i failures in a row it waits %i ms', (failures, delay) => {
    expect(backoffMs(failures)).toBe(delay)
  })

  test('a huge multiplier saturates at the maximum', () => {
    expect(backoffMs(400, { baseMs: 1_000, multiplier: 1e9, maxMs: 7_000 })).toBe(7_000)
  })

  test('doubles from the base to the limit, and jitter takes off up to half', () => {
    const all = { baseMs: 100, maxMs: 1_000, random: () => 1 }
    expect([1, 2, 3, 4, 5, 99].map((failures) => backoffMs(failures, all))).toEqual([100, 200, 400, 800, 1000, 1000])
    expect(backoffMs(4, { ...all, random: () => 0 })).toBe(400)
  })

  test('a base of 0 never waits', () => {
    expect(backoffMs(5_000, { baseMs: 0, maxMs: 1_000 })).toBe(0)
  })
})

test('createBackoff starts again after a reset', () => {
  const backoff = createBackoff({ baseMs: 100, maxMs: 1_000, random: () => 1 })
  expect([backoff.next(), backoff.next()]).toEqual([100, 200])
  backoff.reset()
  expect(backoff.next()).toBe(100)
})
