/** A pool follows its schedule on the virtual clock, with the real controllers and the explorer's invariants. */
import { expect, test } from 'vitest'
import type { PoolSpec } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { toVersion } from '../../explore/pools/disturbances.ts'
import { TimedWorld } from '../../explore/sequences/timed-world.ts'
import { MINUTE, SECOND, scaling } from '../../support/fixtures/builders.ts'

const OFFICE: NonNullable<PoolSpec['schedule']> = [
  { days: ['Mon', 'Tue', 'Wed', 'Thu', 'Fri'], start: '08:00', end: '18:00', timeZone: 'Europe/Berlin', size: 4 },
  { days: ['Mon'], start: '10:00', end: '11:00', timeZone: 'Europe/Berlin', size: 6 },
]

/** Returns a pool that exists from `at` on. Its members are probed rarely, because each probe is a step of the clock. */
function poolFrom(at: string, spec: Partial<PoolSpec>) {
  const healthCheck = { intervalSeconds: 86_400, failureThreshold: 3 }
  const world = new TimedWorld({ schedule: OFFICE, maxConcurrentCreates: 1, healthCheck, ...spec })
  world.state = { ...world.state, now: Date.parse(at) }
  return { world, until: (time: string) => world.advance(Date.parse(time) - world.state.now) }
}

test('a week across the change to summer time, with an upgrade under way and a lease past the end of a window', async () => {
  const upgradePolicy = { maxSurge: 1, maxRecycling: 1, minReadyDuringUpgrade: 4 }
  const { world, until } = poolFrom('2026-03-25T20:00:00Z', { size: 1, upgradePolicy })
  /** The pool is small ten minutes before `opens`, has four Ready members from then on, and is small again at `closes`. */
  async function window(opens: string, closes: string, meanwhile?: () => Promise<void>) {
    await world.advance(Date.parse(opens) - 10 * MINUTE - world.state.now)
    expect(world.status, `before ${opens}`).toMatchObject({ ready: 1, schedule: { size: 1, nextSize: 4 } })
    await meanwhile?.()
    await until(opens)
    expect(world.status.ready, `at ${opens}`).toBeGreaterThanOrEqual(4)
    expect((await world.advance(Date.parse(closes) - SECOND - world.state.now)).leastReady).toBeGreaterThanOrEqual(4)
    await world.advance(MINUTE)
    expect(world.status, `after ${closes}`).toMatchObject({ ready: 1, phase: 'Healthy' })
  }
  await window('2026-03-26T07:00:00Z', '2026-03-26T17:00:00Z')
  await window('2026-03-27T07:00:00Z', '2026-03-27T17:00:00Z', async () => {
    await until('2026-03-27T06:59:00Z')
    world.edit(toVersion('v2'))
    await world.settle()
    expect(world.status.upgrade).toBeDefined()
  })
  expect(world.versions('ready')).toEqual(['v2'])

  const writes = world.writes.length
  await until('2026-03-30T05:45:00Z')
  expect(world.writes).toHaveLength(writes)

  // Summer time has begun on Sunday, so the windows open an hour earlier in UTC.
  await until('2026-03-30T06:00:00Z')
  expect(world.status.ready).toBe(4)
  await until('2026-03-30T08:00:00Z')
  expect(world.status).toMatchObject({
    ready: 6,
    schedule: { size: 6, nextSize: 4, nextChangeAt: '2026-03-30T09:00:00Z' },
  })
  await until('2026-03-30T15:55:00Z')
  for (const name of ['a', 'b', 'c']) world.claim(name, { spec: { ttl: '2h' } })
  await until('2026-03-30T16:10:00Z')
  expect(world.status).toMatchObject({ ready: 1, leased: 3 })
  expect(world.state.leases.map(({ status }) => status?.phase)).toEqual(['Bound', 'Bound', 'Bound'])
  for (const name of ['a', 'b', 'c']) world.release(name)

  await window('2026-03-31T06:00:00Z', '2026-03-31T16:00:00Z', async () => {
    // This upgrade begins at night, when the floor of 4 is capped by the size of 1.
    world.edit(toVersion('v3'))
    await world.advance(2 * MINUTE)
    expect(world.versions('ready')).toEqual(['v3'])
  })
  await window('2026-04-01T06:00:00Z', '2026-04-01T16:00:00Z')
  expect(world.status.revisions?.map(({ outcome }) => outcome)).toEqual(['Complete', 'Complete', 'Complete'])
})

test('a pool that is empty at night fills early the first time, and by its own start times afterwards', async () => {
  const { world, until } = poolFrom('2026-01-06T00:00:00Z', { scaling: scaling({ minReady: 0, maxClusters: 3 }) })
  await until('2026-01-06T07:00:00Z')
  expect(world.status).toMatchObject({ ready: 3, highestIndex: 3 })
  await until('2026-01-07T06:55:00Z')
  expect(world.status).toMatchObject({ phase: 'Idle', schedule: { size: 0, startSeconds: expect.closeTo(20, -1) } })
  await until('2026-01-07T07:00:00Z')
  expect(world.status).toMatchObject({ ready: 3, highestIndex: 6 })
})
