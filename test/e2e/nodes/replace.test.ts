import { afterAll, beforeAll, expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { plural } from '../../../src/base/plural.ts'
import { DEMO_SIZE } from '../../../src/cli/local-kobe/demo-nodes.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { listTriggers } from '../../../src/kube/triggers.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import type { NodesOperator, NodesWorld } from '../../support/harness/nodes-world.ts'
import { startNodesWorld } from '../../support/harness/nodes-world.ts'

let world: NodesWorld
let operator: NodesOperator
beforeAll(async () => {
  world = await startNodesWorld({ size: { ...DEMO_SIZE, workers: 2 } })
  await world.script({ [CLOUD_ANNOTATIONS.createTime]: '30ms' })
  operator = await world.startOperator()
  await world.settled()
  await world.patchCluster({ drain: { retryInterval: '1s' } })
})
afterAll(() => world[Symbol.asyncDispose]())

const rows = async () => await operator.insight.nodes(await world.cluster())
const layout = async () => (await rows()).map(({ group, zone }) => `${group} ${zone}`).sort()

async function expectReplaced(name: string, done: number, before: readonly string[]): Promise<void> {
  const { status } = await world.ended(name)
  expect(status).toMatchObject({ phase: 'Succeeded', message: `${plural(done, 'node')} replaced` })
  expect(
    (await world.nodes()).filter(
      ({ spec }) => spec?.unschedulable || spec?.taints?.some(({ key }) => key === Label.rotation),
    ),
  ).toEqual([])
  expect(await layout()).toEqual(before)
}

test('a zone without capacity freezes the rotation, and deleting the freeze resumes it', async () => {
  const before = await layout()
  await world.script({ [CLOUD_ANNOTATIONS.noRoom]: 'b' })
  await world.want('workers', { image: 'v2' })
  await world.begin('image', { strategy: 'Replace', maxSurge: 2 })
  await world.until('frozen', async () => (await world.operation('image')).status?.phase === 'Frozen')
  const [freeze] = await listTriggers(world.client, await world.cluster())
  expect(freeze?.data?.['reason']).toMatch(/^InsufficientCapacity: .* in zone b/)
  expect((await world.nodes()).filter(({ spec }) => spec?.unschedulable)).toEqual([])

  await world.script({ [CLOUD_ANNOTATIONS.noRoom]: null })
  await world.client.delete(CONFIG_MAPS, refOf(freeze!))
  await expectReplaced('image', 2, before)
  expect((await rows()).flatMap(({ outOfDate }) => outOfDate)).toEqual([])
})

test('a scaling group replaces a control node', async () => {
  const before = await layout()
  await world.patchCluster({ provider: { simulated: { scalingGroups: true } } })
  await world.want('control', { image: 'v2' })
  await world.begin('control', { strategy: 'Replace', selector: { names: ['control-1'] } })
  await expectReplaced('control', 1, before)
})
