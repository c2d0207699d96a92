import { expect, test } from 'vitest'
import { scheduleFault } from './cron-schedule.ts'

test.each([
  '* * * * *',
  '*/5 0-6 1,15 JAN-mar Mon',
  '0 0 ? * 0',
  '@daily',
  '@every 1h30m',
  '@every .5h',
  '59 23 31 12 6',
  '5/15 * * * *',
])('%s is a schedule', (schedule) => {
  expect(scheduleFault(schedule)).toBeUndefined()
})

test.each([
  '',
  '* * * *',
  '* * * * * *',
  '60 * * * *',
  '* 24 * * *',
  '* * 0 * *',
  '* * * 13 *',
  '* * * * 7',
  '*/0 * * * *',
  '5-1 * * * *',
  '1- * * * *',
  '@sometimes',
  '@every',
  'a b c d e',
])('%s is not a schedule', (schedule) => {
  expect(scheduleFault(schedule)).toBeDefined()
})
