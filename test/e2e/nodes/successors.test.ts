/** Pods and nodes that come after those an operation took away. The tests share one demo, and run in order. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { DAEMON_SETS, STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { nodeNames, podOf, runApp, timeOut, untilReady, wasCordoned } from '../../support/fixtures/demo-workloads.ts'
import { type FastDemo, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'
import { until } from '../../support/run.ts'

describe('successors', { timeout: 2 * PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  beforeAll(async () => {
    demo = await startFastDemo(cleanup)
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  /** Changes the pods that a workload creates from now on, and leaves the present ones alone. */
  const changeNewPods = (annotations: object, spec: object = {}) =>
    ({
      type: 'merge',
      body: {
        spec: {
          updateStrategy: { type: 'OnDelete', rollingUpdate: null },
          template: { metadata: { annotations }, spec },
        },
      },
    }) as const

  test('no batch follows while the successors of evicted pods crash', async () => {
    const remove = await runApp(demo, 'fragile', { nodeName: 'worker-1' })
    const crashes = { [POD_ANNOTATIONS.neverReady]: 'true', [POD_ANNOTATIONS.crashAfter]: '1s' }
    const ref = { name: 'fragile', namespace: 'default' }
    await demo.client.patch(STATEFUL_SETS, ref, changeNewPods(crashes, { nodeName: null }))
    // A simulated restart could be over before the first crash.
    await demo.script({ [CLOUD_ANNOTATIONS.stuck]: 'worker-1' })
    const line = 'node rollout demo --restart --node worker-1 --node worker-2 --max-unavailable 1'
    const restarts = async () => (await podOf(demo, 'fragile'))?.status?.containerStatuses?.[0]?.restartCount ?? 0
    const failure = 'evicted pods fail on their new nodes: default/fragile-0'
    const { code, output } = await timeOut(demo, line, failure, async () => {
      await until('the pod has crashed', restarts)
      await demo.script({ [CLOUD_ANNOTATIONS.stuck]: null })
    })
    expect([code, output]).toEqual([9, expect.stringContaining(failure)])
    expect(wasCordoned(demo, 'worker-2')).toBe(false)
    await demo.idle()
    expect((await demo.cluster()).status?.lastError).toContain('PodsFailing')
    await remove()
  })

  test('a replacement does not count while the pod of a DaemonSet is not Ready on it', async () => {
    const agent = { name: 'agent', namespace: 'default' }
    await until('the DaemonSet is healthy', async () => {
      return (await demo.client.get(DAEMON_SETS, agent)).status?.numberReady === 5
    })
    await demo.client.patch(DAEMON_SETS, agent, changeNewPods({ [POD_ANNOTATIONS.neverReady]: 'true' }))
    const rotation = await timeOut(
      demo,
      'node rotate demo --image v2 --node worker-2 --exit-on-freeze',
      'default/agent',
    )
    expect(rotation).toMatchObject({ code: 8, output: expect.stringContaining('default/agent') })
    expect(wasCordoned(demo, 'worker-2')).toBe(false)
    expect(await demo.cli('cluster scale demo --size 7')).toMatchObject({
      code: 11,
      output: expect.stringContaining('cancel'),
    })
    await demo.client.delete(DAEMON_SETS, agent)
  })

  test('a replaced machine is terminated only after the wait for load balancers', async () => {
    await demo.patchSpec({ drain: { loadBalancerDelay: '3s' } })
    expect((await demo.cli('node unfreeze demo')).code).toBe(0)
    await demo.idle()
    expect(nodeNames(demo)).not.toContain('worker-2')
    const { node, at } = demo.history.findLast((version) => version.node.metadata.name === 'worker-2')!
    expect(node.metadata.labels).toHaveProperty(['node.kubernetes.io/exclude-from-external-load-balancers'])
    expect(at - Date.parse(node.metadata.annotations![Annotation.excludedAt]!)).toBeGreaterThanOrEqual(3_000)
    await demo.patchSpec({ drain: { loadBalancerDelay: '0s' } })
  })

  test('in a scaling group, the plan names the lost label and taint, and the last node that has them stays', async () => {
    await demo.patchSpec({ provider: { simulated: { scalingGroups: true } } })
    const taints = [{ key: 'dedicated', effect: 'NoSchedule' }]
    for (const name of ['worker-3', 'worker-4'])
      await demo.patchNode(name, { metadata: { labels: { disk: 'ssd' } }, spec: { taints } })
    await runApp(demo, 'picky', { nodeSelector: { disk: 'ssd' }, tolerations: taints })
    const line = 'node rotate demo --image v2 --node worker-3 --node worker-4 --max-unavailable 1 --max-surge 0'
    const { code, output } = await timeOut(demo, `${line} --exit-on-freeze`, 'would have no place')
    expect([code, output]).toEqual([8, expect.stringContaining('lose label disk=ssd, taint dedicated:NoSchedule')])
    const left = nodeNames(demo).filter((name) => name === 'worker-3' || name === 'worker-4')
    expect(left).toHaveLength(1)
    expect(output).toContain(`default/picky-0 of ${left[0]} would have no place`)
    expect(wasCordoned(demo, left[0]!)).toBe(false)
    await untilReady(demo, 'picky')
  })
})
