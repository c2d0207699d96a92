import { afterAll, beforeAll, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import type { RestartRequest } from '../../../src/api/v1alpha1/rollout-fields.ts'
import { type NodesOperator, type NodesWorld, startNodesWorld } from '../../support/harness/nodes-world.ts'

let world: NodesWorld
let operator: NodesOperator
beforeAll(async () => {
  world = await startNodesWorld()
  operator = await world.startOperator()
  await world.settled()
  await world.patchCluster({ drain: { retryInterval: '1s' } })
})
afterAll(() => world[Symbol.asyncDispose]())

/** Restarts, checks that the plan named the same nodes, and returns those that have a new boot ID. */
async function restarted(name: string, restart: RestartRequest, names = ['worker-1', 'worker-2']): Promise<string[]> {
  const request = { restart, selector: { names } }
  const before = new Set((await world.nodes()).map(({ status }) => status?.nodeInfo?.bootID))
  const plan = await operator.insight.plan(await world.cluster(), request)
  await world.begin(name, request)
  expect((await world.ended(name)).status).toMatchObject({ phase: 'Succeeded' })
  const nodes = (await world.nodes())
    .filter(({ status }) => !before.has(status?.nodeInfo?.bootID))
    .map(({ metadata }) => metadata.name)
  expect(plan.batches.flatMap((batch) => batch.nodes.map((node) => node.name))).toEqual(nodes)
  return nodes
}

test('only the node that requests it is restarted, and its request is cleared', async () => {
  const body = { metadata: { annotations: { [Annotation.restartRequired]: 'new kernel' } } }
  await world.client.patch(NODES, { name: 'worker-2' }, { type: 'merge', body })
  await world.until('the request shows', async () =>
    (await operator.insight.nodes(await world.cluster())).some((row) => row.restartRequired),
  )
  expect(await restarted('required', { when: 'Required', id: 'kernel' })).toEqual(['worker-2'])
  expect(await restarted('again', { when: 'Required' })).toEqual([])
})

test('the same ID resumes a restart', async () => {
  expect(await restarted('resumed', { id: 'kernel' })).toEqual(['worker-1'])
})
