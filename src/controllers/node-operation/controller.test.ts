/** Runs the real controllers on a virtual clock, and checks their requests to a provider and a cluster over several minutes. */
import { expect, test } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { type SyntheticOptions, startSyntheticCluster } from '../../../test/support/harness/synthetic-cluster.ts'
import { ProviderError } from '../../providers/provider.ts'

const MINUTE = 60_000
const never = (): Promise<never> => Promise.withResolvers<never>().promise

async function rolling(count: number, options: Partial<SyntheticOptions> = {}, clock = new FakeClock()) {
  const world = await startSyntheticCluster({ nodes: count + 1, podsPerNode: 2, clock, ...options })
  await clock.advance(15_000)
  world.counts.clear()
  await world.roll(count)
  return { ...world, clock }
}

test('five blocked drains list nothing and read the provider at most six times a minute', async () => {
  await using world = await rolling(5, { blocked: true })
  await world.clock.advance(5_000)
  for (let minute = 0; minute < 2; minute += 1) {
    world.counts.clear()
    await world.clock.advance(MINUTE)
    expect([...world.counts.keys()].sort()).toEqual(['evictions', 'provider reads'])
    expect(world.counts.get('provider reads')).toBeLessThanOrEqual(6)
  }
  expect(await world.cordoned()).toBe(5)
})

test('a batch shares its lists of volumes and nodes', async () => {
  await using world = await rolling(30)
  await world.clock.advance(MINUTE)
  expect(await world.status()).toMatchObject({ phase: 'Succeeded', counts: { done: 30 } })
  expect(Object.fromEntries(world.counts)).toMatchObject({
    'list persistentvolumes': 1,
    'list volumeattachments': 3,
    'list pods': 30,
  })
  expect(world.counts.get('list nodes')).toBeLessThan(10)
})

test('each further batch of workers lists the nodes once', async () => {
  const listsFor = async (batches: number) => {
    const clock = new FakeClock()
    await using world = await startSyntheticCluster({ nodes: 5, podsPerNode: 1, clock })
    await clock.advance(15_000)
    await world.roll(batches, 1)
    await clock.advance(3 * MINUTE)
    expect((await world.status())?.phase).toBe('Succeeded')
    return world.counts.get('list nodes') ?? 0
  }
  expect((await listsFor(4)) - (await listsFor(1))).toBe(3)
})

test('a throttled provider is left alone for as long as it asks', async () => {
  let calls = 0
  const throttled = new ProviderError('Throttled', 'slow down', { retryAfterMs: MINUTE })
  await using world = await rolling(1, {
    wrapProvider: (real) => ({
      ...real,
      stop: (...args) => (++calls === 1 ? Promise.reject(throttled) : real.stop(...args)),
    }),
  })
  await world.clock.advance(15_000)
  world.counts.clear()
  await world.clock.advance(40_000)
  expect([calls, world.counts.get('provider reads')]).toEqual([1, undefined])
  expect((await world.status())?.nodes?.[0]?.message).toContain('slow down')
  await world.clock.advance(MINUTE)
  expect((await world.status())?.phase).toBe('Succeeded')
})

test('a provider that takes 15 s for every answer gets each request once', async () => {
  const clock = new FakeClock()
  const late =
    <A extends unknown[], R>(call: (...args: A) => Promise<R>) =>
    async (...args: A) =>
      (await Promise.all([call(...args), clock.after(15_000)]))[0]
  await using world = await startSyntheticCluster({
    nodes: 2,
    podsPerNode: 1,
    clock,
    wrapProvider: (real) => ({
      ...real,
      listMachines: late(real.listMachines),
      stop: late(real.stop),
      start: late(real.start),
    }),
  })
  await clock.advance(2 * MINUTE)
  await world.roll(1)
  await clock.advance(10 * MINUTE)
  expect((await world.status())?.phase).toBe('Succeeded')
  expect(world.cloud.calls.filter((call) => call.startsWith('update'))).toHaveLength(3)
})

test('a change that is never answered ends with the node back in service', async () => {
  await using world = await rolling(1, { wrapProvider: (real) => ({ ...real, applySettings: never }) })
  await world.clock.advance(13 * MINUTE)
  expect((await world.status())?.message).toMatch(/^Restored: worker-1: .*no answer from the provider within 60 s/)
  expect([world.cloud.machines.get('worker-1')?.state, await world.cordoned()]).toEqual(['Running', 0])
})

test('a provider that falls silent for good does not keep a healthy node cordoned', async () => {
  let isSilent = false
  await using world = await rolling(1, {
    blocked: true,
    wrapProvider: (real) => ({ ...real, listMachines: (target) => (isSilent ? never() : real.listMachines(target)) }),
  })
  await world.clock.advance(5_000)
  expect(await world.cordoned()).toBe(1)
  isSilent = true
  await world.clock.advance(21 * MINUTE)
  expect(await world.status()).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining('no answer from the provider'),
  })
  expect([await world.cordoned(), (await world.cluster()).status?.state]).toEqual([0, 'Alert'])
})
