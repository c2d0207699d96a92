/** Teams, priorities and silent clients in the queue of the real controllers. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parse } from 'yaml'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { ownerReference } from '../../../src/api/resource.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { ClusterLeaseInput } from '../../../src/api/v1alpha1/cluster-lease.ts'
import { withAccessPolicyDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { ACCESS_POLICIES } from '../../../src/api/v1alpha1/resources.ts'
import { collectedStatus } from '../../../src/core/lease/idle.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { readFromRoot } from '../../support/harness/manual.ts'
import {
  CLUSTER_LEASES,
  createOperatorWorld,
  type OperatorWorld,
  startWorldHost,
  type WorldHost,
} from '../../support/harness/operator-world.ts'

const SECOND = 1_000

let host: WorldHost
beforeAll(async () => {
  host = await startWorldHost()
})
afterAll(() => host.stop())

async function ask(world: OperatorWorld, team: string, spec: Partial<ClusterLeaseInput['spec']> = {}): Promise<string> {
  return (await world.makeLease('a', { requester: { type: 'ci', identity: 'ci', team }, ...spec })).metadata.name
}

const reasonOf = (world: OperatorWorld, name: string) =>
  world.lease(name)?.status?.conditions?.find(({ type }) => type === 'Bound')?.reason
const untilReason = (world: OperatorWorld, name: string, reason: string) =>
  world.until(`${name} has the reason ${reason}`, () => reasonOf(world, name) === reason)
const patchLease = ({ client, namespace }: OperatorWorld, name: string, body: object) =>
  client.patch(
    CLUSTER_LEASES,
    { name, namespace },
    { type: 'merge', body },
    'status' in body ? { subresource: 'status' } : {},
  )

async function fullPool(world: OperatorWorld): Promise<string> {
  await world.makePool('a', { size: 1, maxClusters: 1 })
  const name = await ask(world, 'holder')
  await world.untilBound(name)
  return name
}

test('a pool creates members only for the requests that their team has room for', async () => {
  await using world = await createOperatorWorld(host)
  await world.makePool('a', { size: 0, maxClusters: 20, maxLeasedPerTeam: 2 })
  const names = await Promise.all(Array.from({ length: 8 }, () => ask(world, 'shop')))
  const count = (reason: string) => names.filter((name) => reasonOf(world, name) === reason).length
  await world.until('two are bound', () => count('Bound') === 2 && count('TeamLimit') === 6)
  await world.until('the pool shows the others', () => world.pool('a')?.status?.queueDepth === 6)
  expect(world.pool('a')?.status?.warmTarget).toBe(0)
  await world.patchPool('a', { maxLeasedPerTeam: 3 })
  await world.until('three are bound', () => count('Bound') === 3 && count('TeamLimit') === 5)
})

test('leases from before the limit count against it, and a deleted lease frees its place', async () => {
  await using world = await createOperatorWorld(host)
  await world.makePool('a', { size: 3 })
  const [first, second] = [await ask(world, 'shop'), await ask(world, 'shop')]
  await Promise.all([first, second].map(world.untilBound))
  await world.patchPool('a', { maxLeasedPerTeam: 1 })
  await world.until('the limit is seen', () => world.pool('a')?.status?.observedGeneration === 2)
  const third = await ask(world, 'shop')
  await world.release(first)
  await world.until('the first is gone', () => world.lease(first) === undefined)
  await untilReason(world, third, 'TeamLimit')
  await world.release(second)
  await world.untilBound(third)
  const fourth = await ask(world, 'shop')
  await untilReason(world, fourth, 'TeamLimit')
  await world.client.delete(CLUSTER_LEASES, { name: third, namespace: world.namespace })
  await world.untilBound(fourth)
})

test.each([
  ['has lost its owner', []],
  ['was made for a deleted lease', [ownerReference(CLUSTER_LEASES, { name: 'gone', uid: 'uid-of-gone' })]],
])('a place that %s is given to the next lease', async (_, ownerReferences) => {
  await using world = await createOperatorWorld(host)
  await world.makePool('a', { size: 1, maxLeasedPerTeam: 1 })
  const first = await ask(world, 'shop')
  await world.untilBound(first)
  const { metadata, data = {} } = (await world.client.list(CONFIG_MAPS, { namespace: world.namespace })).items[0]!
  await world.release(first)
  await world.until('it is gone', () => world.lease(first) === undefined)
  const { name, namespace = '', labels = {} } = metadata
  await world.client.create(CONFIG_MAPS, { metadata: { name, namespace, labels, ownerReferences }, data })
  await world.untilBound(await ask(world, 'shop'))
})

test('the positions follow a new priority, and a request that joins ahead of others', async () => {
  await using world = await createOperatorWorld(host)
  await fullPool(world)
  const names = [await ask(world, 'shop'), await ask(world, 'shop'), await ask(world, 'shop')]
  const untilPositions = (expected: string) =>
    world.until(expected, () => names.map((name) => world.lease(name)?.status?.queuePosition).join() === expected)
  await untilPositions('1,2,3')
  await world.until('the pool has settled', () => world.pool('a')?.status?.queueDepth === 3)
  await patchLease(world, names[2]!, { spec: { priority: 100 } })
  await untilPositions('2,3,1')
  names.push(await ask(world, 'cart', { priority: 200 }))
  await untilPositions('3,4,2,1')
})

test('a request whose client returns while it is passed over gets the cluster that is free', async () => {
  await using world = await createOperatorWorld(host, { stepped: true })
  const holder = await fullPool(world)
  const name = await ask(world, 'shop', { awaited: true })
  await untilReason(world, name, 'AllLeased')
  await world.quiet()
  world.clock.skip(70 * SECOND)
  await untilReason(world, name, 'ClientSilent')
  await world.release(holder)
  await world.untilWarm('a', 1)
  await world.quiet()
  expect(reasonOf(world, name)).toBe('ClientSilent')
  await patchLease(world, name, { status: { lastHeartbeat: formatTimestamp(world.clock.now()) } })
  await world.untilBound(name)
})

test('the time in which the API server did not answer is no silence of a client', async () => {
  await using world = await createOperatorWorld(host, { stepped: true })
  await fullPool(world)
  const name = await ask(world, 'shop', { awaited: true })
  await untilReason(world, name, 'AllLeased')
  await world.quiet()
  const { client } = world.operator()
  const read = client.get
  client.get = () => Promise.reject(new KubeError('Unreachable', 'connection refused'))
  const failed = world.untilLogged('reconcile failed; retrying')
  world.clock.skip(120 * SECOND)
  await failed
  client.get = read
  world.clock.skip(30 * SECOND)
  await expect.poll(() => client.reads).toContain(`get ClusterLease/${name}`)
  await world.quiet()
  expect(reasonOf(world, name)).toBe('AllLeased')
  world.clock.skip(61 * SECOND)
  await untilReason(world, name, 'ClientSilent')
})

test('leases that end while no operator runs are counted once, and only until they expire', async () => {
  await using world = await createOperatorWorld(host, { stepped: true })
  await world.makePool('a', { size: 2 })
  const [released, expired] = [await ask(world, 'shop'), await ask(world, 'cart', { ttl: '2m' })]
  await Promise.all([released, expired].map(world.untilBound))
  await world.operator().crash()
  world.clock.skip(90 * SECOND)
  await world.release(released)
  world.clock.skip(90 * SECOND)
  await world.start()
  const ends = () => world.logs.filter(({ message }) => message === 'lease.ended').map(({ fields }) => fields)
  await world.until('both have let go', () => world.inPhase('a', 'Leased').length === 0)
  // An end is counted from its watch event, which can arrive after the member has been recycled.
  await expect.poll(ends).toHaveLength(2)
  await world.operator().crash()
  await world.start()
  await world.quiet()
  expect(ends()).toMatchObject([
    { lease: released, team: 'shop', heldSeconds: 90 },
    { lease: expired, team: 'cart', heldSeconds: 120 },
  ])
})

test.each([
  ['that holds as many clusters', 'search', ['platform', 'search']],
  ['whose last lease is gone', 'platform', ['platform', 'search', 'platform']],
])('after a restart, a team %s still waits for its turn', async (_, servedLast, served) => {
  await using world = await createOperatorWorld(host, { stepped: true })
  await world.makePool('a', { size: 3, maxClusters: 3 })
  for (const [index, team] of served.entries()) {
    const name = await ask(world, team)
    await world.untilBound(name)
    world.clock.skip(2 * SECOND)
    if (index < 2) continue
    await world.release(name)
    await world.until('it is gone', () => world.lease(name) === undefined)
  }
  const holder = await ask(world, 'holder')
  await world.untilBound(holder)
  const older = await ask(world, servedLast)
  const next = await ask(world, servedLast === 'search' ? 'platform' : 'search')
  const positions = () => [next, older].map((name) => world.lease(name)?.status?.queuePosition).join()
  await world.until('the other team is first', () => positions() === '1,2')
  await world.operator().crash()
  await world.start()
  await world.release(holder)
  const isBound = (name: string) => reasonOf(world, name) === 'Bound'
  expect(await world.until('one is bound', () => [older, next].find(isBound))).toBe(next)
})

test.each([0, 4])('the pool of the guide replaces its free members while %i are leased', async (leased) => {
  await using world = await createOperatorWorld(host)
  const { backend: _, cluster: __, ...spec } = parse(readFromRoot('examples/pool-shared.yaml')).spec
  await world.makePool('a', spec)
  const outdated = new Set((await world.untilWarm('a', 6)).map(({ metadata }) => metadata.uid))
  for (let count = 0; count < leased; count += 1) await world.untilBound(await ask(world, 'shop'))
  await world.patchPool('a', { cluster: { version: 'v1.36.0' } })
  const replaced = () => world.inPhase('a', 'Ready').filter(({ metadata }) => !outdated.has(metadata.uid))
  await world.until('every free member is new', () => replaced().length === 6 - leased)
})

const OVER_HTTP = { requester: { type: 'ci', identity: 'ci', claims: [] } }

/** Creates the policy without which a lease of the HTTP API is refused. */
const admitCi = ({ client, namespace }: OperatorWorld) =>
  client.create(
    ACCESS_POLICIES,
    withAccessPolicyDefaults({
      metadata: { name: 'ci', namespace },
      spec: {
        auth: { serviceAccount: { name: 'ci', namespace } },
        rules: [{ pools: ['a'], maxTtl: '1h', maxConcurrentLeases: 10 }],
      },
    }),
  )

test('a cluster that its waiter never collects is released, and no other is', async () => {
  await using world = await createOperatorWorld(host, { stepped: true })
  await admitCi(world)
  await world.makePool('a', { size: 5 })
  const waiter = () => ask(world, 'shop', { ...OVER_HTTP, awaited: true })
  const [dead, collected, withdrawn] = [await waiter(), await waiter(), await waiter()]
  const kept = [collected, withdrawn, await ask(world, 'shop', OVER_HTTP), await ask(world, 'shop', { awaited: true })]
  await Promise.all([dead, ...kept].map(world.untilBound))
  await world.quiet()
  await patchLease(world, collected, { status: collectedStatus(world.lease(collected)!) })
  await patchLease(world, withdrawn, { spec: { awaited: null } })
  await world.quiet()
  world.clock.skip(61 * SECOND)
  await untilReason(world, dead, 'ClientSilent')
  await world.quiet()
  expect([dead, ...kept].map((name) => world.lease(name)?.status?.phase)).toEqual([
    'Released',
    ...Array(4).fill('Bound'),
  ])
  const ends = world.logs.filter(({ message }) => message === 'lease.ended').map(({ fields }) => fields)
  expect(ends).toMatchObject([{ lease: dead, reason: 'ClientSilent' }])
})

test('a waiter has a whole minute to collect its cluster after a restart', async () => {
  await using world = await createOperatorWorld(host, { stepped: true })
  await admitCi(world)
  await world.makePool('a', { size: 1 })
  const name = await ask(world, 'shop', { ...OVER_HTTP, awaited: true })
  await world.untilBound(name)
  await world.operator().crash()
  world.clock.skip(600 * SECOND)
  await world.start()
  await world.quiet()
  world.clock.skip(50 * SECOND)
  await world.quiet()
  expect(reasonOf(world, name)).toBe('Bound')
  world.clock.skip(11 * SECOND)
  await untilReason(world, name, 'ClientSilent')
})
