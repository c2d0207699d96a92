/** Repairs of a cluster that is unwell. The tests share one demo, and run in order. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { breakNodes, nodeNames } from '../../support/fixtures/demo-workloads.ts'
import { json } from '../../support/harness/cli-bench.ts'
import { type FastDemo, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'

describe('repair', { timeout: 2 * PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  beforeAll(async () => {
    demo = await startFastDemo(cleanup)
    // A drain waits out the grace period of pods on a dead node.
    await demo.patchSpec({ drain: { gracePeriodSeconds: 1 } })
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  const succeeds = async (line: string) => expect(await demo.cli(line)).toMatchObject({ code: 0 })

  test('--group keeps a rotation to that group', async () => {
    const plan = await demo.kobe.json<{ batches: { group: string }[] }>(
      ...'node rotate demo --group workers --older-than 1s --dry-run'.split(' '),
    )
    expect(new Set(plan.batches.map(({ group }) => group))).toEqual(new Set(['workers']))
  })

  test('a rollback replaces two dead nodes, one at a time and past a closed disruption budget', async () => {
    await succeeds('node rotate demo --image v2 --node worker-1 --node worker-2')
    const broken = nodeNames(demo, 'demo-')
    await breakNodes(demo, ...broken)
    const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets'
    const spec = { selector: { matchLabels: { app: 'web' } }, maxUnavailable: 0 }
    await demo.client.raw('POST', budgets, { metadata: { name: 'web' }, spec })
    const { code, output } = await demo.cli('node rotate demo --image v1 --group workers --max-unavailable 1')
    expect([code, output]).toEqual([0, expect.stringContaining('2 batches')])
    expect(nodeNames(demo).filter((name) => broken.includes(name))).toEqual([])
    await demo.client.raw('DELETE', `${budgets}/web`)
    await demo.idle()
  })

  test('a failing check can be skipped for one operation', async () => {
    await using service = await startScriptedServer(json(503, {}))
    await demo.patchSpec({ healthChecks: [{ name: 'shop', type: 'http', http: { url: service.url } }] })
    expect((await demo.cli('node rollout demo --restart --node worker-3 --skip-check shpo')).code).toBe(11)
    await succeeds('node rollout demo --restart --node worker-3 --skip-check shop')
    await demo.patchSpec({ healthChecks: [] })
  })

  test('a dead worker of another group need not hold a rollout', async () => {
    const other = { name: 'other', type: 'worker', selector: { names: ['worker-5'] } }
    const { nodeGroups } = (await demo.cluster()).spec
    await demo.patchSpec({ nodeGroups: [other, ...nodeGroups], repair: { unreadyWorkers: 'CountInGroup' } })
    await breakNodes(demo, 'worker-5')
    await succeeds('node rollout demo --restart --node worker-3')
    await demo.patchSpec({ nodeGroups, repair: null })
  })

  test('in Alert, capacity is added under a freeze, and dead workers are removed or replaced by name', async () => {
    await breakNodes(demo, 'worker-4', 'worker-5')
    await succeeds('node freeze demo')
    await succeeds('cluster scale demo --size 6')
    await succeeds('node unfreeze demo')
    await succeeds('cluster scale demo --remove worker-4')
    await succeeds('node rotate demo --node worker-5')
    await demo.idle()
    expect(nodeNames(demo, 'worker')).toEqual(['worker-3'])
    expect(nodeNames(demo, 'demo-')).toHaveLength(4)
  })
})
