import { expect, it } from 'vitest'
import { FakeClock } from '../../../../test/support/fakes/fake-clock.ts'
import { silentLog } from '../../../kube/log.ts'
import { CachedRead } from './cached-read.ts'
import { ProviderCalls } from './provider-calls.ts'

it('notifies once when a quick read ends a failure that another caller was still given', async () => {
  let notifications = 0
  const calls = new ProviderCalls(new FakeClock(), silentLog, () => notifications++)
  const read = new CachedRead<string>(calls, { name: 'listMachines', stableMs: 20_000, changingMs: 10_000 })
  const get = (load: () => Promise<string>) => read.get({ load, isStable: () => true, freshWithinMs: undefined })
  await get(() => Promise.reject(new Error('not connected')))

  const machines = Promise.withResolvers<string>()
  const load = () => machines.promise
  read.invalidate()
  const request = get(load)
  expect((await get(load)).error?.message).toContain('not connected')
  expect(notifications).toBe(0)
  machines.resolve('machines')
  expect(await request).toEqual({ value: 'machines' })
  expect(notifications).toBe(1)

  read.invalidate()
  await get(load)
  expect(notifications).toBe(1)
})
