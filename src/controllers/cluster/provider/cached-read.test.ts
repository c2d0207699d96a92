import { expect, it, vi } from 'vitest'
import { FakeClock } from '../../../../test/support/fakes/fake-clock.ts'
import { silentLog } from '../../../kube/log.ts'
import { CachedRead } from './cached-read.ts'
import { BRIEF_WAIT_MS, ProviderCalls } from './provider-calls.ts'

function setUp() {
  const [clock, notify] = [new FakeClock(), vi.fn()]
  const calls = new ProviderCalls(clock, silentLog, notify)
  const read = new CachedRead<string>(calls, { name: 'listMachines', stableMs: 20_000, changingMs: 10_000 })
  const get = (load: () => Promise<string>) => read.get({ load, isStable: () => true, freshWithinMs: undefined })
  return { clock, notify, read, get }
}

it('is due again while a read is in flight, until that read is slow enough to notify', async () => {
  const { clock, notify, read, get } = setUp()
  await get(async () => 'old')
  const machines = Promise.withResolvers<string>()
  const load = () => machines.promise
  const request = read.get({ load, isStable: () => true, freshWithinMs: 10_000 })
  expect(await get(load)).toEqual({ value: 'old' })
  expect(read.dueAt).toBe(clock.monotonic() + BRIEF_WAIT_MS)

  await clock.advance(BRIEF_WAIT_MS)
  expect(read.dueAt).toBeUndefined()
  machines.resolve('new')
  expect(await request).toEqual({ value: 'new' })
  expect(notify).toHaveBeenCalledTimes(1)
})

it('notifies once when a quick read ends a failure that another caller was still given', async () => {
  const { notify, read, get } = setUp()
  await get(() => Promise.reject(new Error('not connected')))

  const machines = Promise.withResolvers<string>()
  const load = () => machines.promise
  read.invalidate()
  const request = get(load)
  expect((await get(load)).error?.message).toContain('not connected')
  expect(notify).toHaveBeenCalledTimes(0)
  machines.resolve('machines')
  expect(await request).toEqual({ value: 'machines' })
  expect(notify).toHaveBeenCalledTimes(1)

  read.invalidate()
  await get(load)
  expect(notify).toHaveBeenCalledTimes(1)
})
