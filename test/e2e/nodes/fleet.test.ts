/** Requested restarts in a fleet of two simulated clusters. */
import { Registry } from 'prom-client'
import { expect, onTestFinished, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { addToFleet } from '../../support/harness/fleet.ts'
import { type NodesWorld, startNodesWorld } from '../../support/harness/nodes-world.ts'

const size = { control: 0, workers: 2, etcd: 0 }
const restarts = { enabled: true }
const PATIENTLY = { timeout: 60_000 }

const annotate = ({ client }: NodesWorld, annotations: object) =>
  client.patch(NODES, { name: 'worker-1' }, { type: 'merge', body: { metadata: { annotations } } })
const operations = async ({ client }: NodesWorld) => (await client.list(NODE_OPERATIONS)).items

test('of two clusters that are due at once, one starts', async () => {
  await using world = await startNodesWorld({ size })
  await using staging = await addToFleet(world, { restarts, maxUnavailableClusters: 1 })
  await world.patchCluster({ policy: { restarts } })
  for (const one of [world, staging]) await annotate(one, { [Annotation.restartRequired]: 'true' })
  await world.script({ [CLOUD_ANNOTATIONS.stopTime]: '1h' })
  await world.startOperator()
  const reasons = async () =>
    (await world.client.list(MANAGED_CLUSTERS)).items.map(({ status }) => status?.policy?.reason).sort()
  await expect.poll(reasons, PATIENTLY).toEqual(['FleetLimit', 'Operating'])
  expect(await operations(world)).toHaveLength(1)
})

test('a restart that is stuck in an earlier wave holds a later one, which is reported once', async () => {
  const server = await startScriptedServer((_, response) => response.end())
  onTestFinished(() => server.close())
  const sentTo = (at: string) => server.requests.filter(({ path }) => path === at).map(({ body }) => JSON.parse(body))
  await using world = await startNodesWorld({ size })
  await using staging = await addToFleet(world, { restarts, bakeTime: '1s' })
  await world.patchCluster({
    policy: { restarts, wave: 1 },
    notifications: [
      { name: 'alerts', type: 'webhook', url: `${server.url}/alerts`, events: ['Failed', 'Refused', 'Alert'] },
      { name: 'ends', type: 'webhook', url: `${server.url}/ends`, events: ['Recovered'] },
    ],
  })
  await annotate(staging, { [Annotation.doNotDisrupt]: 'true' })
  for (const one of [world, staging]) await annotate(one, { [Annotation.restartRequired]: 'true' })
  const registry = new Registry()
  const metric = async (name: string) =>
    (await registry.getSingleMetric(`kobe_cluster_${name}`)!.get()).values.find(
      ({ labels }) => labels['cluster'] === 'demo',
    )?.value
  const metrics = () => Promise.all(['nodes_waiting', 'work_blocked', 'nodes_waiting_seconds'].map(metric))
  await world.startOperator(undefined, { registry })
  const message = expect.stringContaining('cluster staging of wave 0 has not finished its restarts')
  await expect.poll(async () => (await world.cluster()).status?.policy, PATIENTLY).toMatchObject({ message })

  await world.patchCluster({ policy: { blockedAfter: '1s' } })
  await expect
    .poll(() => sentTo('/alerts'), PATIENTLY)
    .toMatchObject([{ event: 'Blocked', reason: 'WaveWaiting', message }])
  await expect.poll(metrics).toEqual([1, 1, expect.toSatisfy((seconds) => seconds >= 1)])
  expect(await operations(world)).toEqual([])

  await annotate(staging, { [Annotation.restartRequired]: null })
  await expect.poll(() => sentTo('/ends'), PATIENTLY).toMatchObject([{ event: 'Unblocked' }])
  await expect.poll(metrics).toEqual([0, 0, 0])
  expect(sentTo('/alerts')).toHaveLength(1)
})
