import { expect, test } from 'vitest'
import { binsOf, DAY_SECONDS, MAX_DAYS, withHistory } from './history.ts'
import { intactRecord, type LeaseEntry, mergeUsage, trimUsage, type UsageRecord } from './record.ts'

const recordOf = (...leases: LeaseEntry[]): UsageRecord => ({ since: 0, leases, members: [] })
const heldIn = ({ history }: UsageRecord) =>
  history?.days.map(({ day, heldSeconds }) => [day, Object.fromEntries(heldSeconds)])
const requestsIn = ({ history }: UsageRecord) =>
  history?.days.flatMap(binsOf).reduce((sum, [, count]) => sum + count, 0)
const running = { id: 'a', team: '/shop', createdAt: DAY_SECONDS - 110, boundAt: DAY_SECONDS - 100 }

test('a lease counts once and on the right days, however often it is seen, and even if its end is seen late', () => {
  const first = withHistory(recordOf(running), DAY_SECONDS + 90)
  const seen = recordOf({ ...running, endedAt: DAY_SECONDS + 50 })
  const second = withHistory(mergeUsage(first, seen), DAY_SECONDS + 150)
  const dropped = trimUsage(second, 3 * DAY_SECONDS)
  const third = withHistory(mergeUsage(dropped, seen), 3 * DAY_SECONDS)
  const held = [
    [0, { '/shop': 100 }],
    [1, { '/shop': 50 }],
  ]
  expect([dropped.leases, heldIn(second), heldIn(third), requestsIn(third)]).toEqual([[], held, held, 1])
})

test('the record of release 0.9.0 opens, and its leases count for no team', () => {
  const stored = {
    since: 0,
    leases: [{ id: 'a', createdAt: 5, boundAt: 5, endedAt: 65 }],
    members: [{ id: 'm', createdAt: 0, readyAt: 4, endedAt: 5 }],
  }
  const record = withHistory(mergeUsage(intactRecord(stored), recordOf()), 100)
  expect([heldIn(record), record.history.startSeconds, record.leases.length]).toEqual([[[0, { '(other)': 60 }]], 4, 1])
})

test('the history has at most 100 teams, 100 days, and the requests of four weeks', () => {
  const leases = Array.from({ length: 150 }, (_, at) => ({ id: `${at}`, team: `/${at}`, createdAt: 0, boundAt: 0 }))
  const { history } = withHistory(withHistory(recordOf(...leases), 10), 29 * DAY_SECONDS)
  expect([history.days[0]?.heldSeconds.length, history.days[0]?.requests]).toEqual([101, []])
  expect(
    withHistory(recordOf(...leases), 150.5 * DAY_SECONDS).history.days.filter(
      ({ heldSeconds }) => heldSeconds.length > 0,
    ),
  ).toHaveLength(MAX_DAYS)
})

test.each([null, 'text', { since: 0 }, { ...recordOf(), history: { since: 0, days: [{ day: 1, requests: 'x' }] } }])(
  '%j is no record',
  (damaged) => {
    expect(intactRecord(damaged as UsageRecord)).toBeUndefined()
  },
)
