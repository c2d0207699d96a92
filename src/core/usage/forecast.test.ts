import { expect, test } from 'vitest'
import { Forecast, type Goal } from './forecast.ts'
import { DAY_SECONDS, withHistory } from './history.ts'

const MONDAY = Date.UTC(2026, 2, 2) / 1000
const GOAL: Goal = { share: 0.9, startSeconds: 240, maxConcurrentCreates: 50, ceiling: 50, timeZone: 'UTC' }
const at = (day: number, hour: number): number => MONDAY + day * DAY_SECONDS + hour * 3_600
const weekdays = (weeks: number): number[] =>
  Array.from({ length: weeks * 7 }, (_, day) => day).filter((day) => day % 7 < 5)
const burst = (time: number, count = 12): number[] => Array(count).fill(time + 60)

function historyOf(requests: readonly number[], now: number) {
  const leases = requests.map((time, id) => ({ id: `${id}`, createdAt: time, boundAt: time, endedAt: time }))
  return withHistory({ since: MONDAY, leases, members: [] }, now).history
}

const learn = (requests: readonly number[], now: number, goal: Partial<Goal> = {}): Forecast =>
  new Forecast(historyOf(requests, now), { ...GOAL, ...goal }, now)

const MORNINGS = weekdays(2).flatMap((day) => burst(at(day, 9)))

test('a burst on each weekday is expected just then, and not on a weekend', () => {
  const forecast = learn(MORNINGS, at(12, 0))
  const sizes = [at(14, 8.5), at(14, 9) - 300, at(14, 9), at(14, 9.5), at(13, 9)].map((time) => forecast.sizeAt(time))
  expect(sizes).toEqual([0, 12, 12, 0, 0])
})

test('a pool that creates few members at a time begins earlier, and stays within its limit', () => {
  const forecast = learn(MORNINGS, at(12, 0), { maxConcurrentCreates: 2, ceiling: 10 })
  expect([at(14, 8.5), at(14, 9) - 1_200].map((time) => forecast.sizeAt(time))).toEqual([0, 10])
})

test('one burst makes no habit', () => {
  expect(learn([...MORNINGS, ...burst(at(11, 15), 10)], at(12, 0)).sizeAt(at(14, 15))).toBe(0)
})

test('two weeks of holidays do not empty the pool', () => {
  expect(learn(MORNINGS, at(28, 0)).sizeAt(at(28, 9))).toBe(12)
})

test('a habit follows the local clock when daylight saving time begins', () => {
  const forecast = learn(
    weekdays(4).flatMap((day) => burst(at(day, 8))),
    at(28, 0),
    { timeZone: 'Europe/Berlin' },
  )
  expect([at(28, 7), at(28, 8)].map((time) => forecast.sizeAt(time))).toEqual([12, 0])
})

test('a few requests teach nothing', () => {
  const forecast = learn(
    weekdays(1).map((day) => at(day, 9)),
    at(7, 0),
  )
  expect([forecast.hasLearned, forecast.sizeAt(at(7, 9))]).toEqual([false, 0])
})

test('jobs that one member has served in a row are no burst', () => {
  const inARow = Array.from({ length: 26 }, (_, job) => at(0, 9) + 2 * job)
  const requests = [...inARow, ...inARow.map((time) => time + 600)]
  const sizeUnder = (startSeconds: number) =>
    learn(requests, at(0, 9.3), { startSeconds }).sizeAt(at(0, 9.3), historyOf(requests, at(0, 9.3)))
  expect(sizeUnder(1)).toBe(1)
  expect(sizeUnder(30)).toBeGreaterThan(10)
})
