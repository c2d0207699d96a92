/** What goes wrong during real rollouts, on one simulated cluster. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { NAMESPACE, type NodesOperator, type NodesWorld, startNodesWorld } from '../../support/harness/nodes-world.ts'

let world: NodesWorld
let operator: NodesOperator
beforeAll(async () => {
  world = await startNodesWorld()
  operator = await world.startOperator()
  await world.settled()
  await world.want('workers', { offering: 'large' })
})
afterAll(() => world[Symbol.asyncDispose]())

async function roll(name: string, node = 'worker-1') {
  await world.begin(name, { selector: { names: [node] } })
  return (await world.ended(name)).status
}

const cordoned = async () => (await world.nodes()).filter(({ spec }) => spec?.unschedulable)

test.each([
  ['refuseStop', 'worker-1', /^ProviderRefused: worker-1: .*protected against stopping/],
  ['refuseChange', 'large', /^Restored: worker-1: .*may not have offering large/],
  ['noRoomAtOnce', 'large', /^Restored: worker-1: .*no host has room for offering large/],
] as const)(
  "%s: the rollout fails with the provider's words, and the node serves as before",
  async (fault, value, message) => {
    await world.script({ [CLOUD_ANNOTATIONS[fault]]: value })
    const status = await roll(fault.toLowerCase())
    await world.script({ [CLOUD_ANNOTATIONS[fault]]: null })
    expect(status).toMatchObject({
      phase: 'Failed',
      message: expect.stringMatching(message),
      nodes: [{ name: 'worker-1', step: 'Failed' }],
    })
    await world.settled()
    expect((await operator.insight.nodes(await world.cluster())).find(({ name }) => name === 'worker-1')).toMatchObject(
      {
        machine: 'Running',
        cordon: 'none',
        outOfDate: [expect.stringContaining('offering small')],
      },
    )
  },
)

test('a node that does not exist, and a blank offering, are refused', async () => {
  expect(await roll('typo', 'worker-9')).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining('there is no node worker-9'),
  })
  const { refusals } = await operator.insight.validateSettings(await world.cluster(), {
    settings: { workers: { offering: ' ' } },
    rollout: false,
  })
  expect(refusals).toMatchObject([{ message: expect.stringContaining('blank') }])
})

test("another operator's mark keeps a rollout away", async () => {
  const mark = (value: string | null) =>
    world.client.patch(
      NODES,
      { name: 'worker-5' },
      { type: 'merge', body: { metadata: { annotations: { [Annotation.rolloutOwner]: value } } } },
    )
  await mark(
    JSON.stringify({ cluster: 'elsewhere/prod', uid: 'other', operation: 'theirs', until: '2999-01-01T00:00:00Z' }),
  )
  expect((await roll('intruder'))?.message).toContain(
    'operation theirs of ManagedCluster elsewhere/prod holds node worker-5',
  )
  await mark(null)
})

test('a pod that tolerates the cordon does not hold up its node', async () => {
  const labels = { app: 'pinned' }
  const spec = {
    nodeSelector: { 'kubernetes.io/hostname': 'worker-1' },
    tolerations: [{ operator: 'Exists' }],
    containers: [{ name: 'c', image: 'agent' }],
  }
  const deployment = {
    metadata: { name: 'pinned', namespace: NAMESPACE },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  }
  await world.client.create(DEPLOYMENTS, deployment)
  await world.until(
    'it runs',
    async () => (await world.client.get(DEPLOYMENTS, deployment.metadata)).status?.availableReplicas === 1,
  )
  expect((await roll('pinned'))?.phase).toBe('Succeeded')
})

test('during a rollout: a second registration is refused, a changed spec is reported, a deleted node is passed over', async () => {
  const twin = { name: 'twin', namespace: NAMESPACE }
  await world.client.create(MANAGED_CLUSTERS, { metadata: twin, spec: (await world.cluster()).spec })
  await world.until('the twin is recognized', async () =>
    (await world.client.get(MANAGED_CLUSTERS, twin)).status?.sameClusterAs?.includes('demo'),
  )
  await world.script({ [CLOUD_ANNOTATIONS.stuck]: 'worker-2' })
  await world.begin('long', { selector: { names: ['worker-2', 'worker-3'] }, maxUnavailable: 1 })
  await world.until('worker-2 is cordoned', async () => (await cordoned()).length > 0)

  await world.begin('second', { clusterRef: { name: 'twin' } })
  const refused = await world.until(
    'the second is refused',
    async () => (await world.operation('second')).status?.message,
  )
  expect(refused).toContain('registered twice: operation long of ManagedCluster demo')
  const plan = JSON.stringify(await operator.insight.plan(await world.cluster(), {}))
  expect(plan).toContain('in progress in operation long')
  expect(plan).not.toContain('earlier run')

  await world.want('workers', { offering: 'small' })
  await world.until('the change is reported', async () =>
    (await world.operation('long')).status?.message?.includes('kobe node cancel demo'),
  )

  await world.client.patch(
    CONFIG_MAPS,
    { name: 'machines', namespace: NAMESPACE },
    { type: 'merge', body: { data: { 'worker-2': null } } },
  )
  await world.client.delete(NODES, { name: 'worker-2' })
  const { status } = await world.ended('long')
  expect(status).toMatchObject({ phase: 'Succeeded', counts: { done: 1 } })
  expect(status?.message).toMatch(/Deleted during the rollout: worker-2.*changed after this rollout started/)
  expect(await cordoned()).toEqual([])
})
