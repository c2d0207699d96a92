import { expect, test } from 'vitest'
import { parseWindow } from './window-option.ts'

test.each([
  ['03:00-06:00 Europe/Berlin', { start: '03:00', end: '06:00', timeZone: 'Europe/Berlin' }],
  [' Mon-Wed  3:00 – 6:00 UTC ', { days: ['Mon', 'Tue', 'Wed'], start: '03:00', end: '06:00', timeZone: 'UTC' }],
  [
    'sat-mon, Wed 22:00-02:00 UTC',
    { days: ['Sat', 'Sun', 'Mon', 'Wed'], start: '22:00', end: '02:00', timeZone: 'UTC' },
  ],
])('%s is a window', (text, window) => {
  expect(parseWindow(text)).toEqual(window)
})

test.each([
  ['03:00-06:00', 'a time zone'],
  ['03:00-25:00 UTC', 'a pair of times'],
  ['03:00-06:00 BST', 'an abbreviation'],
  ['Mon-Friday 03:00-06:00 UTC', 'other days'],
  ['Mon-Tue-Wed 03:00-06:00 UTC', 'other days'],
])('%s is refused', (text, flaw) => {
  expect(() => parseWindow(text)).toThrow(flaw)
})
