/** Four workers with real kubelets are replaced by new ones through the reference webhook server, under traffic. */
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import { needs } from '../../support/needs.ts'
import { deployWorkload, MIN_AVAILABLE } from '../../support/real-nodes/workload.ts'
import { PATIENCE_MS, type RealNodes, startRealNodes } from '../../support/real-nodes/world.ts'
import { eventually } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const namespace = 'kobe-system'
const until = (what: string, check: () => unknown) => eventually(what, 300_000, async () => Boolean(await check()))
const numbered = (...numbers: number[]) => numbers.map((n) => `node${n}`).sort()

describe.runIf(needs('kubectl', 'cluster'))(`rotation of real workers`, () => {
  const cleanup = new AsyncDisposableStack()
  let world: RealNodes
  beforeAll(async () => {
    world = await startRealNodes(cleanup, numbered(1, 2, 3, 4))
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  const trigger = (name: string, kind: string, data: Record<string, string>) =>
    world.onHost((host) =>
      host.create(CONFIG_MAPS, {
        metadata: { name, namespace, labels: { [Label.trigger]: kind } },
        data: { clusterName: 'lab', ...data },
      }),
    )
  const untilPhases = (expected: string) =>
    world.onHost((host) =>
      until(
        `the operations are ${expected}`,
        async () => (await host.list(NODE_OPERATIONS)).items.map(({ status }) => status?.phase).join() === expected,
      ),
    )
  const calls = (action: string) => world.webhookLog().split(`Z ${action} `).length - 1
  const nodeNames = () =>
    world.nodes
      .list()
      .map(({ metadata }) => metadata.name)
      .sort()
  const cordoned = () => world.nodes.list().filter(({ spec }) => spec?.unschedulable)
  async function killWhen(moment: string, check: () => unknown): Promise<void> {
    await until(moment, check)
    say(`kill -9: ${moment}`)
    await world.killAndRestartOperator()
  }
  function expectWorkers(image: string, names: string[]): void {
    expect(nodeNames()).toEqual(names)
    expect(names.map(world.machines.image)).toEqual(names.map(() => image))
    expect(world.nodes.list().filter((node) => !hasReadyCondition(node) || node.spec?.taints?.length)).toEqual([])
  }

  test('trigger, freeze, unfreeze and roll back, with the operator killed on the way', {
    timeout: 2 * PATIENCE_MS,
  }, async () => {
    onTestFailed(async () => {
      say(world.webhookLog())
      await world.cli('node status lab')
    })
    const witness = cleanup.adopt(await (await deployWorkload(world))(), (it) => it.stop())
    const pods = createInformer(world.client, PODS, { labelSelector: 'app=web' })
    const evicted = new Set<string>()
    pods.on(() => {
      for (const { metadata } of pods.list()) if (metadata.deletionTimestamp) evicted.add(metadata.uid)
    })
    await pods.start(world.signal)
    let mostCordoned = 0
    world.nodes.on(() => {
      mostCordoned = Math.max(mostCordoned, cordoned().length)
    })
    await world.register('webhook')
    await world.patchSpec('lab', { provider: { webhook: { allowTerminate: true } } })

    await trigger('to-v2', 'rotate', { image: 'v2', maxUnavailable: '1' })
    await killWhen('the first machine is requested', () => calls('create') > 0)
    await until('the first machine is terminated', () => calls('terminate') > 0)
    await trigger('hold', 'freeze', { reason: 'release day' })
    await untilPhases('Frozen')
    const frozenAt = [calls('create'), calls('terminate')]
    expect(calls('terminate')).toBeLessThan(3)
    await killWhen('it is frozen', () => true)
    expect((await world.cli('node status lab')).output).toContain('release day')
    const { requests } = witness.seen
    await until('traffic has gone on for a while', () => witness.seen.requests > requests + 60)
    expect([calls('create'), calls('terminate')]).toEqual(frozenAt)
    expect(cordoned()).toEqual([])

    await world.onHost((host) => host.delete(CONFIG_MAPS, { name: 'hold', namespace }))
    await killWhen('a node is draining', () => cordoned().length > 0)
    await untilPhases('Succeeded')
    expectWorkers('v2', numbered(5, 6, 7, 8))
    expect({ evictions: evicted.size, mostCordoned }).toEqual({ evictions: 4, mostCordoned: 1 })

    await trigger('to-v1', 'rotate', { image: 'v1', maxUnavailable: '2' })
    await killWhen('the rollback terminates a machine', () => calls('terminate') > 4)
    await untilPhases('Succeeded,Succeeded')
    expectWorkers('v1', numbered(9, 10, 11, 12))
    expect(numbered(1, 2, 3, 4, 5, 6, 7, 8).filter(world.machines.runs)).toEqual([])
    expect([calls('create'), calls('terminate'), evicted.size]).toEqual([8, 8, 8])

    const { seen } = witness
    say(`4 pods, 2 rotations, ${evicted.size} evictions; ${seen.requests} requests, ${seen.failures.length} failed`)
    expect(seen.failures).toEqual([])
    expect(seen.fewestPods).toBeGreaterThanOrEqual(MIN_AVAILABLE)
  })
})
