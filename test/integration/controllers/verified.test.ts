/** Verified cleanups when people interfere. The usual course is in test/e2e/pools/verified and in the explored worlds. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ResourceType } from '../../../src/api/resource.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import {
  createOperatorWorld,
  type OperatorWorld,
  startWorldHost,
  type WorldHost,
} from '../../support/harness/operator-world.ts'

const MEMBER = 'pool-a-1'

let host: WorldHost
beforeAll(async () => {
  host = await startWorldHost()
})
afterAll(() => host.stop())

async function request(world: OperatorWorld): Promise<string> {
  await world.makePool('a', { size: 1, maxClusters: 1 })
  return (await world.makeLease('a', { cleanupMode: 'VerifiedDestroy' })).metadata.name
}

const bind = async (world: OperatorWorld) => (await world.untilBound(await request(world))).metadata.name

async function forceDelete({ client, namespace }: OperatorWorld, type: ResourceType, name: string): Promise<void> {
  await client.delete(type, { namespace, name })
  await client.patch(type, { namespace, name }, { type: 'merge', body: { metadata: { finalizers: null } } })
}

async function nextReceipt(world: OperatorWorld, lease: string) {
  const read = () => {
    world.clock.skip(60_000)
    return world.lease(lease)?.status?.teardownReceipt
  }
  await expect.poll(read, { timeout: 20_000 }).toBeDefined()
  return read()
}

test('a lease is not bound while the member cannot be inspected, and says why', async () => {
  await using world = await createOperatorWorld(host)
  world.backend.failNext('inspect', new Error('jobs is forbidden'), 100)
  const lease = await request(world)
  await world.until('it says why', () => world.lease(lease)?.status?.message?.includes('jobs is forbidden'))
  expect([world.lease(lease)?.status?.phase, world.instance(MEMBER)?.status?.phase]).toEqual(['Pending', 'Ready'])
})

test('an instance that is removed by force leaves an abandoned receipt', async () => {
  await using world = await createOperatorWorld(host)
  const lease = await bind(world)
  await forceDelete(world, CLUSTER_INSTANCES, MEMBER)
  expect(await nextReceipt(world, lease)).toMatchObject({
    outcome: 'quarantined',
    abandoned: { reason: expect.stringContaining('was removed') },
  })
})

test('without its lease, the cleanup is still verified, audited and counted', async () => {
  await using world = await createOperatorWorld(host)
  const lease = await bind(world)
  await world.operator().crash()
  await forceDelete(world, CLUSTER_LEASES, lease)
  const { registry } = await world.start()
  await world.until('the member is gone', () => !world.instance(MEMBER))
  expect(world.logs.filter(({ message }) => message === 'cleanup.verified')).toMatchObject([{ fields: { lease } }])
  expect(await registry.metrics()).toContain('kobe_verified_cleanups_total{profile="a",outcome="verified"} 1')
})

test.for([
  { what: 'removed', edits: [null] },
  { what: 'emptied', edits: [null, []] },
])('a manifest that was $what proves nothing', async ({ edits }) => {
  await using world = await createOperatorWorld(host)
  const lease = await bind(world)
  await world.operator().crash()
  for (const creationManifest of edits) {
    const body = { status: { creationManifest } }
    await world.client.patch(
      CLUSTER_INSTANCES,
      { namespace: world.namespace, name: MEMBER },
      { type: 'merge', body },
      { subresource: 'status' },
    )
  }
  await world.release(lease)
  await world.start()
  expect((await nextReceipt(world, lease))?.checks.at(-1)).toMatchObject({
    subject: 'creationManifest',
    result: 'unknown',
  })
})
