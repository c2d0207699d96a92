/** Two replicas on one managed cluster, on a virtual clock. */

import { describe, expect, onTestFinished, test } from 'vitest'
import { FakeClock } from '../../test/support/fakes/fake-clock.ts'
import { NAMESPACE } from '../../test/support/harness/nodes-world.ts'
import { type SyntheticOptions, startSyntheticCluster } from '../../test/support/harness/synthetic-cluster.ts'
import { LEASES } from '../api/builtin/coordination.ts'
import { OPERATOR_NAME } from '../api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../api/v1alpha1/resources.ts'
import type { ClusterInsight } from '../core/nodes/state/cluster-insight.ts'
import { refOf } from '../kube/client/request-path.ts'
import { microTime } from '../kube/election/lease-lock.ts'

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

describe('results of health checks', () => {
  const LEASE = { name: OPERATOR_NAME, namespace: NAMESPACE }
  const STALE = 'the leader has reported no current result'

  /** The check `apps` passes and only the leader can run it; `secure` fails for lack of its Secret. */
  async function withChecks(...names: string[]) {
    const world = await twoReplicas()
    const { client, clock } = world
    const checks = [
      { name: 'nodes', type: 'nodesReady' },
      { name: 'apps', type: 'workloads' },
      { name: 'smoke', type: 'job', job: { template: {}, namespace: 'default', every: '60s' } },
      {
        name: 'secure',
        type: 'http',
        http: { url: 'https://127.0.0.1:1/?key=k3y', status: 200, caSecretRef: { name: 'ca', key: 'ca.crt' } },
      },
    ]
    const now = microTime(clock.now())
    const spec = { holderIdentity: 'first', acquireTime: now, renewTime: now, leaseDurationSeconds: 3_600 }
    await client.create(LEASES, { metadata: LEASE, spec })
    const body = { spec: { healthChecks: checks.filter(({ name }) => names.includes(name)) } }
    await client.patch(MANAGED_CLUSTERS, refOf(await world.cluster()), { type: 'merge', body })
    await clock.advance(10_000)
    async function plan(insight: ClusterInsight) {
      const cluster = await world.cluster()
      return (await Promise.all([insight.plan(cluster, {}), clock.advance(1_000)]))[0]
    }
    const waits = async (insight: ClusterInsight) => (await plan(insight)).batches.flatMap(({ waitsFor }) => waitsFor)
    return { ...world, plan, waits }
  }

  test('are stored once, and both replicas preview the same plan from them', async () => {
    await using world = await withChecks('nodes', 'apps', 'smoke', 'secure')
    const { status, metadata } = await world.cluster()
    expect(status?.healthChecks?.map(({ name, result }) => `${name} ${result}`)).toEqual([
      'nodes Passing',
      'apps Passing',
      'smoke Unknown',
      'secure Failing',
    ])
    expect(JSON.stringify(status)).not.toContain('k3y')
    await world.clock.advance(10 * MINUTE)
    expect((await world.cluster()).metadata.resourceVersion).toBe(metadata.resourceVersion)
    const plan = await world.plan(world.follower.insight)
    expect(plan).toEqual(await world.plan(world.insight))
    expect(plan.batches[0]?.waitsFor).toEqual([expect.stringMatching(/^health check secure: .*there is no Secret/)])
    expect(plan.notes.map(({ message }) => message)).toContain(
      'health check smoke is not part of this plan: its Job runs only during the operation',
    )
  })

  type World = Awaited<ReturnType<typeof withChecks>>
  const patchLease = ({ client }: World, spec: object) => client.patch(LEASES, LEASE, { type: 'merge', body: { spec } })
  const patchCluster = async ({ client, cluster }: World, body: object, options = {}) =>
    client.patch(MANAGED_CLUSTERS, refOf(await cluster()), { type: 'merge', body }, options)

  test.each<[string, (world: World) => Promise<unknown>]>([
    ['the Lease has expired', (world) => world.clock.advance(60 * MINUTE)],
    ['the Lease was released', (world) => patchLease(world, { holderIdentity: '' })],
    [
      'another replica has taken over',
      (world) => patchLease(world, { holderIdentity: 'second', acquireTime: microTime(world.clock.now()) }),
    ],
    [
      'the check was edited',
      (world) => patchCluster(world, { spec: { healthChecks: [{ name: 'apps', type: 'workloads', timeout: '5s' }] } }),
    ],
    ['none is stored', (world) => patchCluster(world, { status: { healthChecks: null } }, { subresource: 'status' })],
  ])("do not count in a follower's preview when %s", async (_, happen) => {
    await using world = await withChecks('apps')
    await world.stopLeader()
    expect(await world.waits(world.follower.insight)).toEqual([])
    await happen(world)
    expect(await world.waits(world.follower.insight)).toEqual([expect.stringContaining(STALE)])
  })

  test('are not trusted by a new leader, which runs the checks again', async () => {
    await using world = await withChecks('secure')
    await world.stopLeader()
    const stored = (await world.cluster()).status?.healthChecks ?? []
    const healthChecks = stored.map(({ message: _, ...one }) => ({ ...one, result: 'Passing' }))
    await patchCluster(world, { status: { healthChecks } }, { subresource: 'status' })
    expect(await world.waits(world.follower.insight)).toEqual([])
    await world.roll(1)
    world.follower.lead()
    await world.clock.advance(MINUTE)
    expect((await world.cluster()).status).toMatchObject({ healthChecks: [{ result: 'Failing' }] })
    expect((await world.status())?.phase).toBe('Running')
    expect((await world.cluster()).status?.operation?.batch).toBeUndefined()
    expect(world.cloud.machines.get('worker-1')?.settings.offering).not.toBe('large')
  })
})
