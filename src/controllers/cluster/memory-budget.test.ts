import { expect, test } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { syntheticPod } from '../../../test/support/fixtures/synthetic-objects.ts'
import { startSyntheticCluster } from '../../../test/support/harness/synthetic-cluster.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import type { Provider } from '../../providers/provider.ts'
import { MemoryBudget } from './memory-budget.ts'

/** It holds 300 trimmed pods, or about 150 whole ones. */
const heapBytes = 2 * 2 ** 20
const READS_PODS = [
  { name: 'pods', type: 'cel', interval: '10s', timeout: '5s', cel: { expression: 'size(pods) > 0' } },
]

async function startWorld(options = {}) {
  const clock = new FakeClock()
  const memory = new MemoryBudget(heapBytes)
  const world = await startSyntheticCluster({ nodes: 10, podsPerNode: 30, clock, memory, ...options })
  await clock.advance(15_000)
  const setChecks = async (healthChecks: object[]) => {
    await world.client.patch(MANAGED_CLUSTERS, refOf(await world.cluster()), {
      type: 'merge',
      body: { spec: { healthChecks } },
    })
    await clock.advance(15_000)
  }
  return { ...world, clock, setChecks }
}

test('a cluster that does not fit is refused with what it needs, and accepted once it fits', async () => {
  await using world = await startWorld()
  await world.setChecks(READS_PODS)
  const refusal = {
    reason: 'TooLarge',
    message: expect.stringMatching(/about 10 MiB.*space-size=128, or remove the cel .* pods$/),
  }
  const cluster = await world.cluster()
  expect(cluster.status).toMatchObject({ state: 'Alert', healthChecks: [{ result: 'Failing' }] })
  expect(cluster.status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'Ready', status: 'False', ...refusal }),
  )
  expect((await world.insight.plan(cluster, {})).refused).toMatchObject(refusal)
  await world.roll(1)
  await world.clock.advance(5_000)
  expect(await world.status()).toMatchObject({ phase: 'Failed', message: refusal.message })
  expect(world.counts.has('evictions')).toBe(false)

  await world.setChecks([])
  expect((await world.cluster()).status?.state).toBe('Running')
})

test('its running operation uncordons the nodes that it was draining, and stops none', async () => {
  await using world = await startWorld({ blocked: true })
  await world.roll(2)
  await world.clock.advance(5_000)
  expect(await world.cordoned()).toBe(2)
  await world.setChecks(READS_PODS)
  expect(await world.status()).toMatchObject({ phase: 'Failed', message: expect.stringContaining('does not fit') })
  expect([await world.cordoned(), world.cloud.calls.filter((call) => call.startsWith('update'))]).toEqual([0, []])
})

test('an estimate that the heap does not confirm ends no operation, even while the cluster loads again', async () => {
  await using world = await startWorld({ blocked: true, memory: new MemoryBudget(heapBytes, () => false) })
  await world.roll(2)
  await world.clock.advance(5_000)
  await world.setChecks(READS_PODS)
  expect([(await world.status())?.phase, await world.cordoned()]).toEqual(['Running', 2])
})

test('its running operation brings back a machine that is down', async () => {
  const changing = Promise.withResolvers<void>()
  const wrapProvider = (real: Provider): Provider => ({
    ...real,
    applySettings: (...args) => changing.promise.then(() => real.applySettings(...args)),
  })
  await using world = await startWorld({ wrapProvider })
  await world.roll(1)
  await world.clock.advance(20_000)
  expect(world.cloud.machines.get('worker-1')?.state).toBe('Stopped')
  await world.setChecks(READS_PODS)
  changing.resolve()
  await world.clock.advance(60_000)
  expect(await world.status()).toMatchObject({ phase: 'Failed', message: expect.stringContaining('does not fit') })
  expect([world.cloud.machines.get('worker-1')?.state, await world.cordoned()]).toEqual(['Running', 0])
})

test('a newcomer is refused before a larger cluster that is in sync, and fits when that one is gone', async () => {
  const [budget, refused] = [new MemoryBudget(heapBytes), [] as string[]]
  const load = async (name: string, pods: number) => {
    const allotment = budget.allot({ isEstablished: () => name === 'old', refuse: () => refused.push(name) })
    const items = Array.from({ length: pods }, (_, index) =>
      JSON.parse(JSON.stringify(syntheticPod(index, 'a', undefined))),
    )
    const client = { list: async () => ({ items }) } as unknown as KubeClient
    await allotment.size.clientFor(client, { trim: (pod) => pod, keep: (pod) => pod }).list(PODS)
    return allotment
  }
  const [old, newcomer] = [await load('old', 100), await load('new', 80)]
  expect([refused, newcomer.fits()]).toEqual([['new'], false])
  old.release()
  expect(newcomer.fits()).toBe(true)
})
