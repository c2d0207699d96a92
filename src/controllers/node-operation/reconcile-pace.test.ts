import { expect, test } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { ReconcilePace } from './reconcile-pace.ts'

const WAITS = { actions: [], requeueAfterMs: 5_000 }

test('a large cluster is polled less often the longer nothing happens, and as planned after an action', async () => {
  const clock = new FakeClock()
  const pace = new ReconcilePace(clock)
  expect(pace.pollInMs(60_000, WAITS)).toBe(5_000)
  await clock.advance(32_000)
  expect(pace.pollInMs(60_000, WAITS)).toBe(8_000)
  await clock.advance(600_000)
  expect(pace.pollInMs(60_000, WAITS)).toBe(10_000)
  expect(pace.pollInMs(60_000, { actions: [], requeueAfterMs: 30_000 })).toBe(30_000)
  expect(pace.pollInMs(60_000, { actions: [] })).toBeUndefined()
  expect(pace.pollInMs(60_000, { ...WAITS, actions: ['cordon'] })).toBe(5_000)
  expect(pace.pollInMs(60_000, WAITS)).toBe(5_000)
})

test('a small cluster is always polled as planned', async () => {
  const clock = new FakeClock()
  const pace = new ReconcilePace(clock)
  await clock.advance(600_000)
  expect(pace.pollInMs(15_000, WAITS)).toBe(5_000)
})
