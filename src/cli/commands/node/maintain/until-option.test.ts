import { expect, test } from 'vitest'
import { parseUntil } from './until-option.ts'

const now = new Date(2030, 0, 10, 22, 0).getTime()

test.each([
  ['90m', new Date(2030, 0, 10, 23, 30)],
  ['23:15', new Date(2030, 0, 10, 23, 15)],
  ['5:30', new Date(2030, 0, 11, 5, 30)],
  ['2030-01-12 05:30', new Date(2030, 0, 12, 5, 30)],
  ['2030-01-13T05:30+02:00', new Date('2030-01-13T03:30:00Z')],
])('--until %s', (text, moment) => {
  expect(parseUntil(text, now)).toBe(moment.getTime())
})

test.each([
  ['21:55', 'has passed'],
  ['2029-01-01T00:00Z', 'has passed'],
  ['25:00', 'neither a time nor a duration'],
  ['2030-02-30T05:30Z', 'does not exist'],
  ['2030-04-31 05:30', 'does not exist'],
  ['0530', 'neither a time nor a duration'],
])('--until %s is refused', (text, why) => {
  expect(() => parseUntil(text, now)).toThrow(why)
})
