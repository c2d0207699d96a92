import { expect, test } from 'vitest'
import { FakeClock } from '../../../../../test/support/fakes/fake-clock.ts'
import { createSlots } from './slots.ts'

function bench() {
  const clock = new FakeClock()
  const withSlot = createSlots(clock)
  const started: string[] = []
  const asked: Promise<void>[] = []
  const ends: (() => void)[] = []
  const ask = (template: string, signal = new AbortController().signal) =>
    withSlot(template, signal, () => {
      started.push(template)
      return new Promise<void>((resolve) => ends.push(resolve))
    })
  const askAll = (templates: string) => asked.push(...[...templates].map((template) => ask(template)))
  return { clock, started, ends, ask, askAll }
}

test('a free slot goes to the template that has the fewest', async () => {
  const { clock, started, ends, askAll } = bench()
  askAll('aaaaaab')
  await clock.advance(1)
  expect(started.join('')).toBe('aaaa')
  ends[0]?.()
  await clock.advance(1)
  expect(started.join('')).toBe('aaaab')
})

test('while all slots wait for hooks, each other template gets one more, one after the other', async () => {
  const { clock, started, askAll } = bench()
  askAll('aaaaabbc')
  await clock.advance(9_999)
  expect(started.join('')).toBe('aaaa')
  await clock.advance(1)
  expect(started.join('')).toBe('aaaab')
  await clock.advance(600_000)
  expect(started.join('')).toBe('aaaabc')
})

test('a member that is destroyed while it waits gives up its turn', async () => {
  const { clock, started, ask, askAll } = bench()
  askAll('aaaa')
  const destroyed = new AbortController()
  const turn = ask('b', destroyed.signal)
  destroyed.abort(new Error('destroyed'))
  await expect(turn).rejects.toThrow('destroyed')
  await clock.advance(600_000)
  expect(started.join('')).toBe('aaaa')
})
