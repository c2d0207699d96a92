import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { findCondition } from '../../../src/api/v1alpha1/conditions.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { dropStatusField, upgradeCrds } from '../../support/fixtures/older-crd.ts'
import { createOperatorWorld, startWorldHost, type WorldHost } from '../../support/harness/operator-world.ts'
import { eventually } from '../../support/run.ts'

let host: WorldHost
beforeAll(async () => {
  host = await startWorldHost()
})
afterEach(() => upgradeCrds(host.client))
afterAll(() => host.stop())

test.for([
  ...['leaseRef', 'binding', 'specHash', 'createdWith'].map((field) => ({ type: CLUSTER_INSTANCES, field })),
  ...['binding', 'expiresAt'].map((field) => ({ type: CLUSTER_LEASES, field })),
  { type: CLUSTER_POOLS, field: 'highestIndex' },
])(
  '$type.kind without status.$field: work pauses, nothing is lost, and it resumes after the upgrade',
  async ({ type, field }) => {
    await using world = await createOperatorWorld(host)
    await world.makePool('p')
    const first = await world.untilBound((await world.makeLease('p')).metadata.name)
    await world.until('the pool is refilled', () => world.pool('p')?.status?.ready === 2)

    await dropStatusField(host.client, type, field)
    const second = (await world.makeLease('p')).metadata.name
    const stalled = () => findCondition(world.pool('p')?.status?.conditions, 'Stalled')
    const { reason, message } = await world.until('the pool is stalled', stalled)
    expect(reason).toBe('CrdOutdated')
    expect(message).toMatch(new RegExp(`${type.plural}.*status\\.${field}.*kubectl apply -k deploy/crds`))
    const third = (await world.makeLease('p')).metadata.name
    await world.until('a new lease is told why it waits', () => world.lease(third)?.status?.message === message)
    expect(world.members('p').length).toBeLessThanOrEqual(4)

    await upgradeCrds(host.client)
    await eventually('all leases are bound', 20_000, async () => {
      world.clock.skip(2_000)
      return stalled() === undefined && [second, third].every((name) => world.lease(name)?.status?.phase === 'Bound')
    })
    expect(world.lease(first.metadata.name)?.status?.phase).toBe('Bound')
    expect(world.backend.calls.filter(({ method }) => method === 'destroy')).toEqual([])
  },
)

test('a member of a backend that this operator lacks is replaced in the pool, but never touched', async () => {
  await using world = await createOperatorWorld(host)
  await world.makePool('p', { size: 1 })
  await world.untilWarm('p', 1)
  const body = { status: { createdWith: { backendType: 'k0s', backend: { type: 'k0s' } } } }
  const ref = { namespace: world.namespace, name: 'pool-p-1' }
  const foreign = await world.client.patch(CLUSTER_INSTANCES, ref, { type: 'merge', body }, { subresource: 'status' })
  await world.until('another is Ready', () => world.instance('pool-p-2')?.status?.phase === 'Ready')
  const lease = await world.untilBound((await world.makeLease('p')).metadata.name)
  expect(lease.status?.clusterName).toBe('pool-p-2')
  world.clock.skip(1_200_000)
  await world.quiet()
  expect(await world.client.get(CLUSTER_INSTANCES, ref)).toEqual(foreign)
  expect(world.logs.map(({ message }) => message).join()).toContain('this operator has no backend k0s')
})
