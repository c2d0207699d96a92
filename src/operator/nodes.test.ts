/** Two replicas on one managed cluster, on a virtual clock. */
import { expect, onTestFinished, test } from 'vitest'
import { FakeClock } from '../../test/support/fake-clock.ts'
import { NAMESPACE } from '../../test/support/nodes-world.ts'
import { type SyntheticOptions, startSyntheticCluster } from '../../test/support/synthetic-cluster.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../api/v1alpha1/resources.ts'
import { refOf } from '../kube/client/request-path.ts'

const MINUTE = 60_000

/** The follower has answered a request about the cluster. */
async function twoReplicas(options: Partial<SyntheticOptions> = {}) {
  const clock = new FakeClock()
  const world = await startSyntheticCluster({ nodes: 2, podsPerNode: 1, clock, ...options })
  const follower = await world.startFollower()
  onTestFinished(follower.stop)
  await Promise.all([follower.insight.nodes(await world.cluster()), clock.advance(3 * MINUTE)])
  return { ...world, clock, follower }
}

test('a follower stops watching a deleted cluster', async () => {
  await using world = await twoReplicas()
  expect(world.podWatches()).toBe(2)
  await world.client.delete(MANAGED_CLUSTERS, refOf(await world.cluster()))
  await world.clock.advance(5_000)
  expect(world.podWatches()).toBe(0)
})

test('a new leader keeps a node cordoned while a stop request of the old one may still take effect', async () => {
  await using world = await twoReplicas({
    wrapProvider: (real) => ({ ...real, stop: () => new Promise(() => undefined) }),
  })
  await world.roll(1)
  await world.clock.advance(30_000)
  await world.stopLeader()
  await world.client.patch(
    NODE_OPERATIONS,
    { name: 'roll', namespace: NAMESPACE },
    { type: 'merge', body: { spec: { cancel: true } } },
  )
  await world.clock.advance(21 * MINUTE)
  world.follower.lead()
  await world.clock.advance(MINUTE)
  expect(await world.cordoned()).toBe(1)
  await world.clock.advance(5 * MINUTE)
  expect(await world.cordoned()).toBe(0)
})

test('a leader that is deposed during its last check stops no machine', async () => {
  await using world = await twoReplicas()
  const { list } = world.client
  let deposed: Promise<void> | undefined
  world.client.list = async (type, options) => {
    const [entry] = (await world.cluster()).status?.operation?.batch?.nodes ?? []
    if (type.plural === 'configmaps' && entry?.stopRequestedAt !== undefined) deposed ??= world.stopLeader()
    return await list(type, options)
  }
  await world.roll(1)
  await world.clock.advance(MINUTE)
  expect(deposed).toBeDefined()
  expect(world.cloud.machines.get('worker-1')?.state).toBe('Running')
})

test("a follower's preview evaluates the health checks it can, and names the others", async () => {
  await using world = await twoReplicas()
  const cluster = await world.cluster()
  const healthChecks = [
    { name: 'nodes', type: 'nodesReady' as const },
    { name: 'apps', type: 'workloads' as const },
  ]
  const [plan] = await Promise.all([
    world.follower.insight.plan({ ...cluster, spec: { ...cluster.spec, healthChecks } }, {}),
    world.clock.advance(MINUTE),
  ])
  expect(plan.batches.map(({ waitsFor }) => waitsFor)).toEqual([[], []])
  expect(plan.notes.map(({ message }) => message).filter((message) => message.includes('health check'))).toEqual([
    'health check apps is assumed to pass: only the leader runs it, and another replica made this preview',
  ])
})
