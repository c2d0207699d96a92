import { expect, test } from 'vitest'
import { readableMark } from './stored-values.ts'

const TIME = '2027-01-10T03:00:00Z'
const NOW = Date.parse(TIME)
const ROUND = { number: 2, edition: 0, digest: 'a+b', selection: '{}', startedAt: TIME, isFinished: true }
const MARK = { ...ROUND, provenAt: TIME, bakesFrom: TIME, steady: [1] }

test('a sound mark is read whole', () => expect(readableMark(MARK, NOW)).toEqual(MARK))

test.each([
  { bakesFrom: 'yesterday' },
  { bakesFrom: 1_799_550_000 },
  { bakesFrom: '2027-02-09T03:00:00Z' },
  { provenAt: true },
  { steady: 5 },
])('a mark with %j has neither a proof nor a bake time', (damage) => {
  const mark = readableMark({ ...MARK, ...damage }, NOW)
  expect(mark).toMatchObject(ROUND)
  expect([mark?.provenAt, mark?.bakesFrom]).toEqual([undefined, undefined])
})

test.each([[null], [[]], [{ ...MARK, number: '2' }]])('%j is no mark', (stored) => {
  expect(readableMark(stored, NOW)).toBeUndefined()
})
