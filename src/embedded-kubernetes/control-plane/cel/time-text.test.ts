import { expect, test } from 'vitest'
import { parseTimestamp } from './time-text.ts'

test('a timestamp on a day that does not exist is invalid', () => {
  expect(parseTimestamp('2028-02-29T00:00:00Z')).toBeDefined()
  expect(parseTimestamp('2027-02-29T00:00:00Z')).toBeUndefined()
})
