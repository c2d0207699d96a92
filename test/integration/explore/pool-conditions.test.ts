/** What the conditions of a pool and of its leases say about a first template and a hung cluster, on the virtual clock. */
import { describe, expect, test } from 'vitest'
import type { PoolSpec } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { poolAttention } from '../../../src/core/attention/pools.ts'
import { poolView } from '../../../src/http/pools/pool-view.ts'
import { toVersion } from '../../explore/pools/disturbances.ts'
import { restarted } from '../../explore/pools/steps.ts'
import { setCluster } from '../../explore/pools/world.ts'
import { updatePool } from '../../explore/pools/writes.ts'
import { filledPool, TimedWorld } from '../../explore/sequences/timed-world.ts'
import { MINUTE, SECOND, scaling } from '../../support/fixtures/builders.ts'

const template = (version: string): Partial<PoolSpec> => ({
  size: 1,
  cluster: { version } as PoolSpec['cluster'],
  addons: [{ name: 'shop', manifest: version }],
})

/** Returns the conditions that kstatus reads. */
const verdict = ({ status }: TimedWorld): string =>
  (status.conditions ?? [])
    .filter(({ type }) => ['Ready', 'Reconciling', 'Stalled'].includes(type))
    .map(({ type, status: holds, reason }) => `${type}=${holds} ${reason}`)
    .sort()
    .join(', ')

const attention = ({ state }: TimedWorld) => poolAttention(state.pool!, () => state.instances)
const FAILED = 'Ready=False TemplateFailed, Stalled=True TemplateFailed'

describe('a first template whose addon does not start', () => {
  test('is in progress, then failed also while jobs take its members, and current once it is corrected', async () => {
    const world = await filledPool(template('stuck'))
    expect(verdict(world)).toBe('Ready=False TemplateUnproven, Reconciling=True TemplateUnproven')
    await world.advance(10 * MINUTE)
    expect([verdict(world), world.status.phase]).toEqual([FAILED, 'Healthy'])
    for (const name of ['lease-a', 'lease-b', 'lease-c']) {
      world.claim(name)
      await world.settle()
      expect([world.lease(name)?.status?.phase, world.status.ready]).toEqual(['Bound', 0])
      expect(attention(world)).toMatchObject([{ severity: 'error', reason: 'TemplateFailed' }])
      expect(poolView(world.state.pool!)).toMatchObject({ notice: { reason: 'AddonNotStarted' } })
      expect(poolView(world.state.pool!).stalled).toBeUndefined()
      world.release(name)
      await world.advance(MINUTE)
    }
    world.edit(toVersion('v2'))
    await world.settle()
    expect(verdict(world)).toBe('Ready=False TemplateUnproven, Reconciling=True Upgrading')
    await world.advance(2 * MINUTE)
    expect([verdict(world), attention(world)]).toEqual(['Ready=True AtTarget', []])
  })

  test('fails under a standing queue of short jobs', async () => {
    const world = new TimedWorld({ ...template('stuck'), scaling: scaling({ maxClusters: 1, creatingTimeout: '1m' }) })
    const queue = Array.from({ length: 10 }, (_, index) => `job-${index}`)
    for (const name of queue) world.claim(name)
    for (let seconds = 0; seconds < 180; seconds += 5) {
      await world.advance(5 * SECOND)
      for (const name of queue) if (world.lease(name)?.status?.phase === 'Bound') world.release(name)
    }
    expect(world.status.queueDepth).toBeGreaterThan(0)
    expect(verdict(world)).toContain('Stalled=True TemplateFailed')
  })

  test('holds no GitOps tool while the pool has no reason to try it', async () => {
    const world = await filledPool({ ...template('stuck'), scaling: scaling({ minReady: 0 }) })
    expect([verdict(world), world.status.highestIndex]).toEqual(['Ready=True Idle', 0])
  })

  test('keeps the conditions of an earlier release until it has failed', async () => {
    const world = await filledPool(template('stuck'))
    world.state = updatePool(world.state, {}, ({ status, ...pool }) => ({
      ...pool,
      status: {
        ...status!,
        trial: { unstartedSince: status!.trial!.unstartedSince! },
        conditions: status!.conditions!.map((one) => (one.type === 'Ready' ? { ...one, status: 'True' } : one)),
      },
    })).world
    await world.advance(MINUTE)
    expect(verdict(world)).toBe('Ready=True AtTarget')
    await world.advance(10 * MINUTE)
    expect(verdict(world)).toBe(FAILED)
  })
})

describe('a leased cluster', () => {
  async function leased() {
    const world = await filledPool({ size: 1, healthCheck: { intervalSeconds: 3600, failureThreshold: 1 } })
    const { uid, name } = world.state.instances[0]!.metadata
    world.claim('job')
    await world.advance(MINUTE)
    const become = (state: 'sick' | 'running') => {
      world.state = setCluster(world.state, uid, { ...world.state.clusters.get(uid)!, state })
    }
    const ready = () => world.lease('job')?.status?.conditions?.find(({ type }) => type === 'Ready')
    return { world, name, become, ready }
  }

  test('that answers causes no write', async () => {
    const { world } = await leased()
    const writes = [...world.writes]
    await world.advance(20 * MINUTE)
    expect(world.writes).toEqual(writes)
  })

  test('that hangs says so within a minute, is kept, and recovers', async () => {
    const { world, name, become, ready } = await leased()
    become('sick')
    await world.advance(45 * SECOND)
    expect(ready()).toMatchObject({ status: 'False', reason: 'NotAnswering' })
    expect(attention(world)).toMatchObject([{ reason: 'NotAnswering', objects: [{ name }] }])
    const writes = [...world.writes]
    world.state = restarted(world.state)
    await world.advance(20 * MINUTE)
    expect(world.writes).toEqual(writes)
    become('running')
    await world.advance(10 * SECOND)
    expect([ready()?.status, attention(world)]).toEqual(['True', []])
    expect(world.lease('job')?.status).toMatchObject({ phase: 'Bound', clusterName: name })
  })
})
