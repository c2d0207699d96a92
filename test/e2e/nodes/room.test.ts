/** Pods that have no place, before and after their eviction. The tests share one demo, and run in order. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import {
  HOSTNAME,
  nodeNames,
  runApp,
  taintNextNode,
  timeOut,
  untilReady,
  wasCordoned,
} from '../../support/fixtures/demo-workloads.ts'
import { type FastDemo, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'

describe('room for pods', { timeout: 2 * PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  let removePinned: () => Promise<void>
  beforeAll(async () => {
    demo = await startFastDemo(cleanup)
    const spec = { nodeSelector: { [HOSTNAME]: 'worker-1' } }
    removePinned = await runApp(demo, 'pinned', spec, { [POD_ANNOTATIONS.stopDelay]: '6s' })
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  async function giveUp(): Promise<void> {
    expect((await demo.cli('node cancel demo')).code).toBe(0)
    await demo.cli('node unfreeze demo')
  }

  test('a pod that fits on no other node stops a rotation before anything is touched, and a script can tell', async () => {
    const noPlace = 'default/pinned-0 of worker-1 would have no place'
    const { code, output } = await timeOut(
      demo,
      'node rotate demo --older-than 1s --node worker-1 --exit-on-freeze',
      noPlace,
    )
    expect([code, output]).toEqual([8, expect.stringContaining(noPlace)])
    expect([wasCordoned(demo, 'worker-1'), nodeNames(demo, 'demo-')]).toEqual([false, []])
    await giveUp()
  })

  test('a check that fails for lack of the evicted pod does not pause the restart that brings it back', async () => {
    await demo.patchSpec({
      nodeTimeout: '60s',
      healthChecks: [{ name: 'apps', type: 'workloads', workloads: { matchLabels: { app: 'pinned' } } }],
    })
    expect(await demo.cli('node rollout demo --restart --node worker-1')).toMatchObject({
      code: 0,
      output: expect.stringContaining('Without a Ready pod: StatefulSet default/pinned'),
    })
    await untilReady(demo, 'pinned')
    await demo.patchSpec({ healthChecks: [] })
    await removePinned()
  })

  test('no batch follows while an evicted pod has no node', async () => {
    // Only its own scheduler could place it, so the plan cannot tell beforehand.
    const remove = await runApp(demo, 'foreign', { nodeName: 'worker-2' })
    const template = { spec: { nodeName: null, schedulerName: 'absent' } }
    const body = { spec: { updateStrategy: { type: 'OnDelete', rollingUpdate: null }, template } }
    await demo.client.patch(STATEFUL_SETS, { name: 'foreign', namespace: 'default' }, { type: 'merge', body })
    const line = 'node rollout demo --restart --node worker-2 --node worker-3 --max-unavailable 1'
    const pending = 'evicted pods have no node: default/foreign-0'
    const { code, output } = await timeOut(demo, line, pending)
    expect([code, output]).toEqual([9, expect.stringContaining(pending)])
    expect(wasCordoned(demo, 'worker-3')).toBe(false)
    await remove()
  })

  test('replacements that never take pods cost one worker at most', async () => {
    const taints = [{ key: 'cni.example.com/not-ready', effect: 'NoSchedule' }]
    const line = 'node rotate demo --image v2 --group workers --max-unavailable 1 --max-surge 0 --exit-on-freeze'
    const rotation = await timeOut(demo, line, 'it has the taint cni.example.com', await taintNextNode(demo, taints))
    expect(rotation).toMatchObject({ code: 8, output: expect.stringContaining('its predecessor did not have') })
    expect(nodeNames(demo, 'worker')).toHaveLength(4)
    await giveUp()
    expect((await demo.cli('node rotate demo --image v1 --group workers')).code).toBe(0)
    expect(demo.nodes.list().filter(({ spec }) => spec?.taints?.some(({ key }) => key === taints[0]?.key))).toEqual([])
  })

  test('the last schedulable worker is protected', async () => {
    const [last, ...others] = [...nodeNames(demo, 'worker'), ...nodeNames(demo, 'demo-')]
    for (const name of others) await demo.patchNode(name, { spec: { unschedulable: true } })
    const { output } = await demo.cli(`node rollout demo --restart --node ${last}`)
    expect(output).toContain(`${last}: the only schedulable worker: add --allow-last-worker`)
  })
})
