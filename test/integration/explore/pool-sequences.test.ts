import { describe, expect, test } from 'vitest'
import { toVersion } from '../../explore/pools/disturbances.ts'
import { inDeletion, named, setCluster } from '../../explore/pools/world.ts'
import { updatePool } from '../../explore/pools/writes.ts'
import { filledPool, TimedWorld } from '../../explore/sequences/timed-world.ts'
import { MINUTE, SECOND, scaling } from '../../support/fixtures/builders.ts'

describe('a fixed pool', () => {
  test('is filled to its size and then writes nothing any more (I12)', async () => {
    const world = await filledPool({ size: 3 })
    expect(world.status).toMatchObject({ phase: 'Healthy', ready: 3, creating: 0, highestIndex: 3 })
    const writes = [...world.writes]
    await world.advance(60 * MINUTE)
    expect(world.writes).toEqual(writes)
  })

  test('replaces a leased member at once, and a released one is destroyed and never offered again', async () => {
    const world = await filledPool({ size: 2 })
    world.claim('lease-1')
    await world.settle()
    expect(world.lease('lease-1')!.status).toMatchObject({ phase: 'Bound', clusterName: 'pool-ci-small-1' })
    expect(world.status).toMatchObject({ ready: 1, leased: 1, creating: 1 })
    await world.advance(MINUTE)
    expect(world.status).toMatchObject({ ready: 2, leased: 1, phase: 'Healthy' })
    world.release('lease-1')
    await world.advance(MINUTE)
    expect(world.status).toMatchObject({ ready: 2, leased: 0, recycling: 0, phase: 'Healthy' })
    expect(world.lease('lease-1')).toBeUndefined()
    expect(named(world.state.instances, 'pool-ci-small-1')).toBeUndefined()
  })

  test('the whole life of a lease takes eight writes on the lease and its instance', async () => {
    const world = await filledPool({ size: 1 })
    const before = world.writes.length
    world.claim('lease-1')
    await world.settle()
    world.release('lease-1')
    await world.advance(MINUTE)
    const writesTo = (name: string) => world.writes.slice(before).filter((written) => written === name).length
    // Bound and deleted. The user creates and releases it.
    expect(writesTo('lease-1')).toBe(2)
    // Reserved, Recycling, deleted, finalizer off; and its replacement: created, stamped, booting, Ready.
    expect([writesTo('pool-ci-small-1'), writesTo('pool-ci-small-2')]).toEqual([4, 4])
  })

  test('an expired lease loses its member and its token without anybody asking', async () => {
    const world = await filledPool({ size: 1 })
    world.claim('lease-1', { spec: { ttl: '10m' } })
    await world.settle()
    expect(world.state.tokens).toHaveLength(1)
    await world.advance(11 * MINUTE)
    expect(world.lease('lease-1')!.status).toMatchObject({ phase: 'Expired' })
    expect(world.state.tokens).toEqual([])
    expect(named(world.state.instances, 'pool-ci-small-1')).toBeUndefined()
    await world.advance(6 * MINUTE)
    expect(world.lease('lease-1')).toBeUndefined()
  })

  test('a sick member is recycled after failed probes and replaced', async () => {
    const world = await filledPool({ size: 1 })
    world.state = setCluster(world.state, world.state.instances[0]!.metadata.uid, { version: 'v1', state: 'sick' })
    await world.advance(5 * MINUTE)
    expect(named(world.state.instances, 'pool-ci-small-1')).toBeUndefined()
    expect(world.status).toMatchObject({ ready: 1, phase: 'Healthy', consecutiveFailures: 0 })
  })

  test('sheds surplus members when its size is lowered', async () => {
    const world = await filledPool({ size: 5 })
    world.edit((spec) => ({ ...spec, size: 2 }))
    await world.advance(MINUTE)
    expect(world.status).toMatchObject({ ready: 2, phase: 'Healthy' })
  })

  test('goes away when it is deleted, but not under a lease', async () => {
    const world = await filledPool({ size: 2 })
    world.claim('lease-1')
    await world.advance(MINUTE)
    world.state = updatePool(world.state, {}, (pool) => inDeletion(pool, world.state.now)).world
    await world.advance(MINUTE)
    expect(world.state.instances.map((member) => member.status!.phase)).toEqual(['Leased'])
    world.claim('lease-2')
    await world.settle()
    expect(world.lease('lease-2')!.status).toMatchObject({ phase: 'Released' })
    world.release('lease-1')
    await world.advance(MINUTE)
    expect(world.state.instances).toEqual([])
    expect(world.state.pool).toBeUndefined()
  })
})

describe('the published upgrade examples', () => {
  test('size 1, surge 1, floor 0: the replacement is Ready before the old member goes', async () => {
    const world = await filledPool({
      size: 1,
      upgradePolicy: { maxRecycling: 1, maxSurge: 1, minReadyDuringUpgrade: 0 },
    })
    world.edit(toVersion('v2'))
    const seen = await world.advance(3 * MINUTE)
    expect(seen).toEqual({ leastReady: 1, phases: new Set(['Healthy']), most: 2 })
    expect(world.versions('ready')).toEqual(['v2'])
  })

  test('size 4, floor 3: three members keep serving, and the phase stays Healthy', async () => {
    const world = await filledPool({
      size: 4,
      upgradePolicy: { maxRecycling: 1, maxSurge: 1, minReadyDuringUpgrade: 3 },
    })
    world.edit(toVersion('v2'))
    const seen = await world.advance(5 * MINUTE)
    expect(seen.leastReady).toBe(3)
    expect(seen.phases).toEqual(new Set(['Healthy']))
    expect(world.versions('ready')).toEqual(['v2', 'v2', 'v2', 'v2'])
    expect(world.status).toMatchObject({ ready: 4, recycling: 0, drifted: 0 })
    expect(world.status.upgrade).toBeUndefined()
  })

  test('size 8, recycling 2, surge 2, floor 6', async () => {
    const world = await filledPool({
      size: 8,
      upgradePolicy: { maxRecycling: 2, maxSurge: 2, minReadyDuringUpgrade: 6 },
    })
    world.edit(toVersion('v2'))
    const seen = await world.advance(6 * MINUTE)
    expect(seen.leastReady).toBe(6)
    expect(seen.phases).toEqual(new Set(['Healthy']))
    expect(world.versions('ready')).toEqual(Array.from({ length: 8 }, () => 'v2'))
  })

  test('without a policy one member at a time is replaced, and none is ever missing', async () => {
    const world = await filledPool({ size: 3 })
    world.edit(toVersion('v2'))
    const seen = await world.advance(5 * MINUTE)
    expect(seen).toMatchObject({ leastReady: 3, phases: new Set(['Healthy']) })
    expect(world.versions('ready')).toEqual(['v2', 'v2', 'v2'])
  })

  test('maxSurge 0 with a floor at the size never progresses, and says so', async () => {
    const world = await filledPool({ size: 2, upgradePolicy: { maxRecycling: 1, maxSurge: 0 } })
    world.edit(toVersion('v2'))
    await world.advance(10 * MINUTE)
    expect(world.versions('ready')).toEqual(['v1', 'v1'])
    const stalled = world.status.conditions!.find(({ type }) => type === 'Stalled')
    expect(stalled).toMatchObject({ status: 'True', reason: 'FloorNeverSatisfied' })
    expect(stalled!.message).toContain('minReadyDuringUpgrade (2)')
    expect(world.status.conditions!.some(({ type }) => type === 'Reconciling')).toBe(false)
  })

  test('a ceiling that leaves no room for the surge is as good as maxSurge 0: the pool says that it cannot progress', async () => {
    const world = await filledPool({ scaling: scaling({ minReady: 2, maxClusters: 2 }) })
    world.edit(toVersion('v2'))
    await world.advance(10 * MINUTE)
    expect(world.versions('ready')).toEqual(['v1', 'v1'])
    const stalled = world.status.conditions!.find(({ type }) => type === 'Stalled')
    expect(stalled).toMatchObject({ status: 'True', reason: 'FloorNeverSatisfied' })
    expect(stalled!.message).toContain("of which 0 fit under the pool's limit of 2")
    expect(stalled!.message).toContain('raise maxClusters')
  })

  test('a pause stops the deletes, lets the surge member finish, and a resume goes on', async () => {
    const world = await filledPool({ size: 2 })
    world.edit(toVersion('v2'))
    await world.advance(SECOND)
    world.edit((spec) => ({ ...spec, upgradePolicy: { maxRecycling: 0, maxSurge: 1 } }))
    await world.advance(5 * MINUTE)
    expect(world.versions('ready')).toEqual(['v1', 'v1', 'v2'])
    expect(world.status).toMatchObject({ phase: 'Healthy', drifted: 2 })
    world.edit((spec) => ({ ...spec, upgradePolicy: { maxRecycling: 1, maxSurge: 1 } }))
    await world.advance(5 * MINUTE)
    expect(world.versions('ready')).toEqual(['v2', 'v2'])
  })

  test('a roll-back in mid-upgrade drops what is being created and keeps what is still good', async () => {
    const world = await filledPool({ size: 3 })
    const before = world.state.instances.map(({ metadata }) => metadata.uid)
    world.edit(toVersion('v2'))
    await world.advance(SECOND)
    world.edit(toVersion('v1'))
    await world.settle()
    expect(world.versions('creating')).toEqual([])
    await world.advance(5 * MINUTE)
    expect(world.state.instances.map(({ metadata }) => metadata.uid)).toEqual(before)
    expect(world.status).toMatchObject({ phase: 'Healthy', ready: 3 })
  })

  test.each(['bad', 'hang'])(
    'a bad template (%s) takes no Ready member, and a good one gets through',
    async (version) => {
      const world = await filledPool({ size: 2, scaling: scaling({ minReady: 2 }) })
      world.edit(toVersion(version))
      const seen = await world.advance(40 * MINUTE)
      expect(seen.leastReady).toBe(2)
      expect(world.status.consecutiveFailures).toBeGreaterThanOrEqual(3)
      world.edit(toVersion('v3'))
      await world.settle()
      expect(world.status.consecutiveFailures).toBe(0)
      expect(world.status.nextAttemptAt).toBeUndefined()
      await world.advance(5 * MINUTE)
      expect(world.versions('ready')).toEqual(['v3', 'v3'])
    },
  )

  test('a leased member is not touched by an upgrade, and is replaced when its lease ends', async () => {
    const world = await filledPool({ size: 1 })
    world.claim('lease-1')
    await world.advance(MINUTE)
    world.edit(toVersion('v2'))
    await world.advance(5 * MINUTE)
    expect(world.versions('leased')).toEqual(['v1'])
    expect(world.versions('ready')).toEqual(['v2'])
    world.release('lease-1')
    await world.advance(MINUTE)
    expect(world.versions('ready')).toEqual(['v2'])
    expect(world.status.drifted).toBe(0)
  })
})

describe('a scaling pool', () => {
  test('scales from zero for a lease, and back to zero when nobody comes', async () => {
    const world = await filledPool({ scaling: scaling({ minReady: 0 }) })
    expect(world.status).toMatchObject({ phase: 'Idle', ready: 0 })
    world.claim('lease-1')
    await world.advance(MINUTE)
    expect(world.lease('lease-1')!.status!.phase).toBe('Bound')
    world.release('lease-1')
    await world.advance(20 * MINUTE)
    expect(world.status).toMatchObject({ phase: 'Idle' })
    expect(world.state.instances).toEqual([])
  })

  test('never has more members than its ceiling, and queued leases expire after queueTimeout', async () => {
    const world = await filledPool({ scaling: scaling({ minReady: 1, maxClusters: 3 }) })
    for (let n = 1; n <= 5; n += 1) world.claim(`lease-${n}`)
    const seen = await world.advance(4 * MINUTE)
    expect(seen.most).toBe(3)
    const bound = world.state.leases.filter(({ status: answer }) => answer!.phase === 'Bound')
    expect(bound).toHaveLength(3)
    const waiting = world.lease('lease-5')!.status!
    expect(waiting).toMatchObject({ phase: 'Pending', queuePosition: 2 })
    expect(waiting.conditions!.find(({ type }) => type === 'Satisfiable')).toMatchObject({ reason: 'AllLeased' })
    await world.advance(2 * MINUTE)
    expect(world.lease('lease-5')!.status!.phase).toBe('Expired')
  })
})

test('I13: an operator that is killed after any write reaches the same end', async () => {
  const play = async (crashAt: number): Promise<TimedWorld> => {
    const world = new TimedWorld({ size: 2, healthCheck: { intervalSeconds: 300, failureThreshold: 3 } })
    world.crashAt = crashAt
    await world.advance(MINUTE)
    world.claim('lease-1')
    await world.advance(MINUTE)
    world.edit(toVersion('v2'))
    await world.advance(3 * MINUTE)
    world.release('lease-1')
    await world.advance(5 * MINUTE)
    return world
  }
  const { writes } = await play(-1)
  expect(writes.length).toBeGreaterThan(30)
  for (const crashAt of writes.keys()) {
    const world = await play(crashAt)
    expect(world.status, `killed after write ${crashAt}`).toMatchObject({ phase: 'Healthy', ready: 2, recycling: 0 })
    expect(world.versions('ready')).toEqual(['v2', 'v2'])
    expect(world.state).toMatchObject({ leases: [], tokens: [] })
  }
})
