import { expect, test } from 'vitest'
import { runsOf } from './schedule.ts'

test.each([
  ['60000000us', 60_000],
  ['1.m', 60_000],
  ['.5m1500ms', 31_000],
  ['5ns', 1000],
  ['-1h', 1000],
])('@every %s first runs after %i ms', (duration, next) => {
  expect(runsOf({ schedule: `@every ${duration}` }, 0, 0)).toEqual({ due: undefined, next })
})
