import { describe, expect, test } from 'vitest'
import { isOpenOnWallClock } from '../../../../test/support/checks/wall-clock.ts'
import { aManagedCluster } from '../../../../test/support/fixtures/node-builders.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { NODE_TIMEOUT_SETTING } from '../../../api/v1alpha1/cloudstack-settings.ts'
import type { RotationPolicy } from '../../../api/v1alpha1/rotation-policy.ts'
import type { WeeklyWindow } from '../../../api/v1alpha1/weekly-window.ts'
import { describeOpening, earliestStart, windowHold } from './windows.ts'

const MINUTE = 60_000

function next(policy: RotationPolicy, now: string, minutes = 30): string {
  const start = earliestStart(policy, Date.parse(now), minutes * MINUTE)
  if (start === undefined) return 'never'
  return start === Date.parse(now) ? 'now' : formatTimestamp(start)
}

const berlin = (start: string, end: string, day: 'Sat' | 'Sun' = 'Sun'): WeeklyWindow => ({
  days: [day],
  start,
  end,
  timeZone: 'Europe/Berlin',
})

describe('an overnight window', () => {
  test.each([
    ['a millisecond before it opens', '2027-01-02T20:59:59.999Z', '2027-01-02T21:00:00Z'],
    ['at the opening instant', '2027-01-02T21:00:00Z', 'now'],
    ['after midnight, by the weekday of its start', '2027-01-03T01:00:00Z', 'now'],
    ['on the morning of its weekday', '2027-01-02T01:00:00Z', '2027-01-02T21:00:00Z'],
    ['while a batch still fits', '2027-01-03T02:29:59Z', 'now'],
    ['once a batch no longer fits', '2027-01-03T02:30:00Z', '2027-01-09T21:00:00Z'],
    ['in summer', '2027-07-01T00:00:00Z', '2027-07-03T20:00:00Z'],
  ])('%s', (_, now, expected) => {
    expect(next({ windows: [berlin('22:00', '04:00', 'Sat')] }, now)).toBe(expected)
  })
})

describe('daylight saving', () => {
  test.each([
    [
      'a window inside the skipped hour waits a week',
      berlin('02:00', '03:00'),
      '2027-03-27',
      30,
      '2027-04-04T00:00:00Z',
    ],
    ['a skipped opening time opens at the jump', berlin('02:30', '04:00'), '2027-03-27', 30, '2027-03-28T01:00:00Z'],
    ['a shortened window may be too short', berlin('01:00', '04:00'), '2027-03-27', 150, '2027-04-03T23:00:00Z'],
    ['the repeated hour lengthens a window', berlin('01:00', '04:00'), '2027-10-30', 200, '2027-10-30T23:00:00Z'],
  ])('%s', (_, ...[window, now, minutes, expected]) => {
    expect(next({ windows: [window] }, now, minutes)).toBe(expected)
  })

  test.each([
    ['that opens in the repeated hour stays open through it', berlin('02:30', '03:30'), ['00:30', '02:29']],
    ['that closes in the repeated hour does not open again', berlin('02:00', '02:30'), ['00:00', '00:29']],
  ])('a window %s', (_, window, [first, last]) => {
    const night = Array.from({ length: 240 }, (_, minute) => Date.parse('2027-10-31T00:00Z') + minute * MINUTE)
    const open = night.filter((at) => earliestStart({ windows: [window] }, at, 0) === at)
    const [from = 0, to = 0] = [first, last].map((time) => Date.parse(`2027-10-31T${time}Z`))
    expect(open).toEqual(night.filter((at) => from <= at && at <= to))
  })

  test('an opening is shown in the zone of its window too', () => {
    const windows = [{ start: '12:00', end: '13:00' }, berlin('02:30', '03:30')]
    expect(describeOpening({ windows }, Date.parse('2027-10-31T00:30Z'))).toBe(
      '2027-10-31T00:30:00Z (Sun 02:30 in Europe/Berlin)',
    )
    expect(describeOpening({ windows }, Date.parse('2027-10-31T12:00Z'))).toBe('2027-10-31T12:00:00Z')
  })

  test.each([
    ['America/New_York', '2027-03-13T22:00Z'],
    ['America/St_Johns', '2027-03-13T22:00Z'],
    ['Australia/Lord_Howe', '2027-10-02T10:00Z'],
    ['America/Santiago', '2027-09-04T22:00Z'],
    ['Asia/Kathmandu', '2027-01-02T14:00Z'],
  ])('agrees with the wall clock in %s', (timeZone, from) => {
    const policy: RotationPolicy = {
      windows: [
        { days: ['Sat'], start: '23:30', end: '00:30', timeZone },
        { start: '01:45', end: '02:30', timeZone },
      ],
    }
    const instants = Array.from({ length: 48 }, (_, step) => Date.parse(from) + step * 15 * MINUTE)
    const open = instants.filter((at) => earliestStart(policy, at, 0) === at)
    expect(open).toEqual(instants.filter((at) => isOpenOnWallClock(policy, at)))
    expect(open).not.toEqual([])
  })
})

test('adjacent windows in different time zones form one', () => {
  const windows = [berlin('10:00', '10:20'), { start: '09:20', end: '09:40' }]
  expect(next({ windows }, '2027-01-01')).toBe('2027-01-03T09:00:00Z')
  expect(next({ windows }, '2027-01-01', 40)).toBe('never')
})

test('an abbreviation in place of a time zone opens no window', () => {
  const cluster = aManagedCluster({ policy: { windows: [{ start: '00:00', end: '00:00', timeZone: 'BST' }] } })
  expect(windowHold(cluster, Date.parse('2027-01-01'))).toMatchObject({ reason: 'PolicyInvalid' })
})

test('a window that is too short names the timeout that applies', () => {
  const policy = { windows: [{ start: '12:00', end: '12:45' }] }
  const cloudstack = { configuration: { [NODE_TIMEOUT_SETTING]: 3600 } }
  const cluster = aManagedCluster({ policy, provider: { type: 'cloudstack', cloudstack } } as never)
  expect(windowHold(cluster, Date.parse('2027-01-01'))?.message).toContain(`3600s (${NODE_TIMEOUT_SETTING})`)
})

test('equal start and end mean 24 hours', () => {
  expect(next({ windows: [{ start: '00:00', end: '00:00' }] }, '2027-01-01T23:59Z', 60 * 24 * 40)).toBe('now')
})

test('exceptions close every window, however long they last', () => {
  const exceptions = [
    { start: '2027-06-01T00:00:00Z', end: '2030-01-01T00:00:00+01:00' },
    { start: '2027-01-03T09:20:00Z', end: '2027-07-01T00:00:00Z' },
    { start: '2020-01-01T00:00:00Z', end: '2020-02-01T00:00:00Z' },
  ]
  expect(next({ exceptions }, '2027-01-03T08:00Z')).toBe('now')
  expect(next({ exceptions }, '2027-01-03T09:00Z')).toBe('2029-12-31T23:00:00Z')
  expect(next({ exceptions, windows: [berlin('10:00', '12:00')] }, '2027-01-01')).toBe('2030-01-06T09:00:00Z')
})
