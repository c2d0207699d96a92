import { expect, test } from 'vitest'
import { FakeClock } from '../../../../test/support/fakes/fake-clock.ts'
import { pauseInWrites } from './workloads-on-demand.ts'

/** Returns how many writes go ahead of the simulation, when each comes after one of the gaps. */
async function writesAhead(gapsMs: readonly number[]): Promise<number> {
  const clock = new FakeClock()
  let next = Promise.withResolvers<void>()
  let writes = 0
  const paused = pauseInWrites({ nextWrite: () => next.promise }, clock, 1000).then(() => writes)
  for (const gap of gapsMs) {
    await clock.advance(gap)
    writes += 1
    next.resolve()
    next = Promise.withResolvers()
  }
  await clock.advance(100)
  return await paused
}

test('the simulation of a new member starts at the first pause between its addons', async () => {
  expect(await writesAhead([])).toBe(0)
  expect(await writesAhead([5, 99, 5, 101, 5])).toBe(3)
})

test('writes without a pause hold it back only until the deadline', async () => {
  expect(await writesAhead(Array.from({ length: 30 }, () => 50))).toBe(20)
})
