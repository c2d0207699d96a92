/** What load balancers, autoscalers and administrators see of node operations. The tests share one demo, and run in order. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { SERVICES } from '../../../src/api/builtin/core.ts'
import type { Node } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS, POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { taintNextNode, timeOut, untilOperationSays } from '../../support/fixtures/demo-workloads.ts'
import { DEMO, type FastDemo, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'
import { until } from '../../support/run.ts'

const EXCLUDED = 'node.kubernetes.io/exclude-from-external-load-balancers'
const NO_SCALE_DOWN = 'cluster-autoscaler.kubernetes.io/scale-down-disabled'
const isExcluded = ({ metadata }: Node) => metadata.labels?.[EXCLUDED] !== undefined
const isProtected = ({ metadata }: Node) => metadata.annotations?.[NO_SCALE_DOWN] === 'true'
const isOff = ({ metadata }: Node) => metadata.annotations?.[NODE_ANNOTATIONS.power] === 'off'

describe('good neighbours', { timeout: 2 * PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  beforeAll(async () => {
    demo = await startFastDemo(cleanup)
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  const versionsOf = (name: string) => demo.history.filter(({ node }) => node.metadata.name === name)
  const bootOf = async (name: string) => (await demo.node(name)).status?.nodeInfo?.bootID
  const newNodes = () => demo.nodes.list().filter(({ metadata }) => metadata.name.startsWith('demo-'))
  const untilNothingIsLeft = () =>
    expect
      .poll(() => demo.nodes.list().filter((node) => isExcluded(node) || isProtected(node) || node.spec?.unschedulable))
      .toEqual([])

  test('a node leaves the load balancers with its cordon and stops after the delay; what others set stays', async () => {
    await demo.patchSpec({ drain: { loadBalancerDelay: '4s' } })
    await demo.patchNode('worker-1', { metadata: { annotations: { [Annotation.doNotDisrupt]: 'false' } } })
    await demo.patchNode('worker-2', { spec: { unschedulable: true } })
    const theirs = { labels: { [EXCLUDED]: 'theirs' }, annotations: { [NO_SCALE_DOWN]: 'true' } }
    await demo.patchNode('worker-3', { metadata: theirs })
    const rollout = await demo.operate('node rollout demo --restart --node worker-1 --node worker-2 --node worker-3')
    expect(rollout).toMatchObject({ code: 0, message: '3 nodes restarted' })

    const cordoned = versionsOf('worker-1').filter(({ node }) => node.spec?.unschedulable)
    expect(cordoned.map(({ node }) => isExcluded(node) && isProtected(node))).not.toContain(false)
    const uncordoned = versionsOf('worker-1').find(
      ({ at, node }) => at >= cordoned.at(-1)!.at && !node.spec?.unschedulable,
    )!
    expect([isExcluded(uncordoned.node), isProtected(uncordoned.node)]).toEqual([false, true])
    for (const name of ['worker-1', 'worker-2']) {
      const { node, at } = versionsOf(name).find((version) => isOff(version.node))!
      expect(isExcluded(node)).toBe(true)
      expect(at - Date.parse(node.metadata.annotations![Annotation.excludedAt]!)).toBeGreaterThanOrEqual(4_000)
    }
    expect((await demo.node('worker-3')).metadata).toMatchObject(theirs)
    expect((await demo.node('worker-2')).spec?.unschedulable).toBe(true)
    await demo.patchNode('worker-2', { spec: { unschedulable: null } })
    await demo.patchNode('worker-3', {
      metadata: { labels: { [EXCLUDED]: null }, annotations: { [NO_SCALE_DOWN]: null } },
    })
    await untilNothingIsLeft()
  })

  test('a LoadBalancer Service brings a delay by default, and do-not-disrupt is read again before the stop', async () => {
    await demo.patchSpec({ drain: { loadBalancerDelay: null } })
    const service = {
      metadata: { name: 'web', namespace: 'default' },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    }
    await demo.client.create(SERVICES, service)
    const boot = await bootOf('worker-1')
    const rollout = demo.operate('node rollout demo --restart --node worker-1')
    await untilOperationSays(demo, 'load balancers get 1m')
    await demo.patchNode('worker-1', { metadata: { annotations: { [Annotation.doNotDisrupt]: 'true' } } })
    expect((await rollout).message).toContain('worker-1: it is annotated do-not-disrupt')
    expect((await rollout).code).toBe(0)
    expect(await demo.operate('node rollout demo --restart --node worker-1 --fail-on-left-out')).toMatchObject({
      code: 9,
      output: expect.stringMatching(/has left nodes out\n +why: .*worker-1: it is annotated do-not-disrupt/),
    })
    expect(await bootOf('worker-1')).toBe(boot)
    await untilNothingIsLeft()
    await demo.patchNode('worker-1', { metadata: { annotations: { [Annotation.doNotDisrupt]: null } } })
    await demo.patchSpec({ drain: { loadBalancerDelay: '0s' } })
  })

  test('a node that a pod keeps out makes the rollout exit with 9, until the advice is followed', async () => {
    const annotations = { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' }
    const spec = { nodeName: 'worker-1', containers: [{ name: 'main', image: 'cache' }] }
    const pod = await demo.client.create(PODS, { metadata: { name: 'cache', namespace: 'default', annotations }, spec })
    await expect.poll(async () => (await demo.client.get(PODS, refOf(pod))).status?.phase).toBe('Running')
    const rollout = 'node rollout demo --restart --node worker-1'
    expect(await demo.operate(rollout)).toMatchObject({
      code: 9,
      output: expect.stringMatching(/why: Blocked: worker-1.*kobe.kunobi.ninja\/do-not-disrupt=true.*--resume/s),
    })
    expect((await demo.operate(`${rollout} --no-fail-on-left-out`)).code).toBe(0)
    await demo.patchNode('worker-1', { metadata: { annotations: { [Annotation.doNotDisrupt]: 'true' } } })
    expect((await demo.operate('node rollout demo --resume')).code).toBe(0)
    await demo.patchNode('worker-1', { metadata: { annotations: { [Annotation.doNotDisrupt]: null } } })
    await demo.client.delete(PODS, refOf(pod))
    await expect.poll(() => getIfPresent(demo.client, PODS, refOf(pod))).toBeUndefined()
  })

  test('a cancel gives back a node whose pod takes long to end', async () => {
    await demo.patchSpec({ drain: { timeout: '15m', force: true } })
    const pod = await demo.client.create(PODS, {
      metadata: { name: 'slow', namespace: 'default', annotations: { [POD_ANNOTATIONS.ignoreTermination]: 'true' } },
      spec: { nodeName: 'worker-2', terminationGracePeriodSeconds: 600, containers: [{ name: 'main', image: 'slow' }] },
    })
    await until('the pod runs', async () => hasReadyCondition(await demo.client.get(PODS, refOf(pod))))
    const boot = await bootOf('worker-2')
    const rollout = demo.cli('node rollout demo --restart --node worker-2')
    await untilOperationSays(demo, 'default/slow')
    const cancel = demo.cli('node cancel demo')
    await untilOperationSays(demo, 'cancelled and winding down')
    expect((await rollout).code).toBe(10)
    expect((await cancel).code).toBe(0)
    expect(await bootOf('worker-2')).toBe(boot)
    await untilNothingIsLeft()
  })

  test('a node with the etcd role is no worker, although its provider says so', async () => {
    const role = (value: string | null) =>
      demo.patchNode('worker-5', { metadata: { labels: { 'node-role.kubernetes.io/etcd': value } } })
    await role('true')
    await until('it counts as a control node', async () =>
      /worker-5 +control/.test((await demo.cli('cluster show demo')).output),
    )
    const plan = await demo.kobe.json<{ batches: object[] }>('node', 'plan', 'demo', '--restart', '--group', 'workers')
    expect(JSON.stringify(plan.batches)).toContain('"worker-4"')
    expect(JSON.stringify(plan.batches)).not.toContain('"name":"worker-5"')
    await role(null)
    await demo.idle()
  })

  test('a replacement inherits labels and taints, and with them its group', async () => {
    const taints = [{ key: 'dedicated', value: 'db', effect: 'NoSchedule' }]
    await demo.patchNode('worker-4', { metadata: { labels: { disk: 'ssd' } }, spec: { taints } })
    const fast = { name: 'fast', type: 'worker', selector: { matchLabels: { disk: 'ssd' } } }
    await demo.patchSpec({ nodeGroups: [fast, ...(await demo.cluster()).spec.nodeGroups] })
    await until('the operator knows the group', async () =>
      /^fast /m.test((await demo.cli('cluster show demo')).output),
    )
    const rotate = 'node rotate demo --image v2 --group fast --max-surge 0'
    expect((await demo.cli(`${rotate} --dry-run`)).output).toContain('label disk=ssd, taint dedicated:NoSchedule')
    expect((await demo.cli(rotate)).code).toBe(0)
    expect(newNodes()).toMatchObject([
      { metadata: { labels: { disk: 'ssd', [Label.rotation]: 'updated' } }, spec: { taints } },
    ])
    expect(versionsOf(newNodes()[0]!.metadata.name).some(({ node }) => isProtected(node))).toBe(true)
    expect((await demo.cli('cluster show demo')).output).toMatch(/^fast +worker +1 +1 +0 /m)
    await untilNothingIsLeft()
  })

  test('a start-up taint that stays freezes the rotation before any eviction, and the rotation label stays true', async () => {
    const taints = [{ key: 'example.com/network-not-ready', effect: 'NoSchedule' }]
    const known = new Set(demo.nodes.list().map(({ metadata }) => metadata.name))
    const tainted = 'it has the taint example.com/network-not-ready:NoSchedule'
    const line = 'node rotate demo --image v2 --node worker-1 --exit-on-freeze'
    expect((await timeOut(demo, line, tainted, await taintNextNode(demo, taints))).output).toContain(tainted)
    const { metadata } = await until('a new Node', () =>
      demo.nodes.list().find((node) => !known.has(node.metadata.name)),
    )
    expect((await demo.node('worker-1')).metadata.labels).toMatchObject({ [Label.rotation]: 'old' })
    const nodeGroups = (await demo.cluster()).spec.nodeGroups.map((group) =>
      group.name === 'fast' ? { ...group, settings: { image: 'v3' } } : group,
    )
    await demo.patchSpec({ nodeGroups })
    expect((await demo.cli('node cancel demo --wait')).output).toContain('left for the next rotation')
    await demo.idle()
    expect(newNodes().map((node) => node.metadata.labels?.[Label.rotation])).not.toContain('updated')
    await demo.patchNode(metadata.name, { spec: { taints: null } })
    expect((await demo.cli('node unfreeze demo')).code).toBe(0)
  })

  test('deleting the ManagedCluster during a drain gives the nodes back first, and notifies', async () => {
    await using receiver = await startScriptedServer((_, response) => response.end())
    await demo.patchSpec({ notifications: [{ name: 'log', type: 'webhook', url: receiver.url }] })
    await demo.client.delete(PODS, { name: 'slow', namespace: 'default' }, { gracePeriodSeconds: 0 })
    const rotation = demo.cli('node rotate demo --image v2 --group workers')
    await until('a node is cordoned', () => demo.nodes.list().some(({ spec }) => spec?.unschedulable))
    await demo.client.delete(MANAGED_CLUSTERS, DEMO)
    await until('the ManagedCluster is gone', async () => !(await getIfPresent(demo.client, MANAGED_CLUSTERS, DEMO)))
    await untilNothingIsLeft()
    expect(demo.nodes.list()).toHaveLength(8)
    expect(JSON.stringify(demo.nodes.list())).not.toMatch(/PreferNoSchedule|rollout-owner/)
    expect(JSON.parse(receiver.requests.at(-1)!.body)).toMatchObject({
      event: 'Cancelled',
      message: expect.stringContaining('by the deletion of the ManagedCluster'),
    })
    const output = expect.stringContaining('cancelled by the deletion of the ManagedCluster')
    expect(await rotation).toMatchObject({ code: 10, output })
  })
})
