import { expect, test } from 'vitest'
import { parseDate } from './calendar-day.ts'

test.each(['2028-02-29T05:30Z', '2027-12-31T23:59:59+0100'])('%s is a date', (text) => {
  expect(parseDate(text)).toBe(new Date(text).getTime())
})

test.each(['2027-02-29T05:30Z', '2100-02-29T05:30Z', '2027-04-31T05:30Z', 'node 1'])('%s is no date', (text) => {
  expect(parseDate(text)).toBeNaN()
})
