/** What the pods of a node mean for its replacement, through the real controllers. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { DEPLOYMENTS, STATEFUL_SETS } from '../../../../src/api/builtin/apps.ts'
import { NODES } from '../../../../src/api/builtin/node.ts'
import { PODS } from '../../../../src/api/builtin/pod.ts'
import { isControlNode } from '../../../../src/api/node-facts.ts'
import { NODE_OPERATIONS } from '../../../../src/api/v1alpha1/resources.ts'
import { DEMO_SIZE } from '../../../../src/cli/local-kobe/demo-nodes.ts'
import { POD_ANNOTATIONS } from '../../../../src/embedded-kubernetes/simulation/annotations.ts'
import type { NodesOperator, NodesWorld } from '../../../support/harness/nodes-world.ts'
import { startNodesWorld } from '../../../support/harness/nodes-world.ts'

describe('workloads during a rotation', () => {
  let world: NodesWorld
  let operator: NodesOperator
  beforeAll(async () => {
    world = await startNodesWorld({ size: { ...DEMO_SIZE, workers: 3 }, timings: { readyDelayMs: 500 } })
    operator = await world.startOperator()
    await world.settled()
    // On a busy machine, the demo's pods would not all leave within a short drainTimeout, and be deleted despite their budgets.
    for (const name of ['web', 'api']) await world.client.delete(DEPLOYMENTS, { name, namespace: 'default' })
    await world.client.delete(STATEFUL_SETS, { name: 'db', namespace: 'default' })
    await world.until('only the DaemonSet has pods', async () => {
      const { items } = await world.client.list(PODS, { namespace: 'default' })
      return items.every(({ metadata }) => metadata.labels?.['app'] === 'agent')
    })
    await world.patchCluster({
      order: ['tier=payments'],
      drain: { retryInterval: '1s', waitCompleted: { matchLabels: { app: 'train' } } },
    })
    await world.want('workers', { image: 'v2' })
  })
  afterAll(() => world[Symbol.asyncDispose]())

  const containers = [{ name: 'main', image: 'app:1' }]
  const runPod = (name: string, nodeName: string, labels: Record<string, string>) =>
    world.client.raw('POST', '/api/v1/namespaces/default/pods', {
      metadata: { name, labels },
      spec: { nodeName, containers },
    })
  const reports = (operation: string, text: string) =>
    world.until(
      text,
      async () => JSON.stringify((await world.operation(operation)).status ?? {}).includes(text),
      120_000,
    )
  const nodeNamed = async (name: string) => (await world.nodes()).find(({ metadata }) => metadata.name === name)

  test('tiers and long jobs go later, and drainTimeout removes a pod that blocks', async () => {
    await runPod('train', 'worker-1', { app: 'train' })
    await runPod('unmanaged', 'worker-2', { tier: 'payments' })
    const request = { strategy: 'Replace', drainTimeout: '3s' } as const
    await world.until('the plan knows the pods', async () => {
      const { batches } = await operator.insight.plan(await world.cluster(), request)
      return batches.map(({ nodes }) => nodes[0]?.name).join() === 'worker-3,worker-2,worker-1'
    })
    await world.begin('jobs', request)
    await reports('jobs', 'waiting for long jobs: default/train on worker-1')
    expect(await nodeNamed('worker-2')).toBeUndefined()
    await world.until('it takes no new job', async () => (await nodeNamed('worker-1'))?.spec?.unschedulable)
    await world.client.delete(PODS, { name: 'train', namespace: 'default' })
    expect((await world.ended('jobs')).status?.message).toBe(
      '3 nodes replaced. Ended while running: Pod default/unmanaged',
    )
  }, 240_000)

  test('the machine stays until the successor of its stateful pod is Ready, also after a restart of the operator', async () => {
    const workers = async () =>
      (await world.nodes()).filter((node) => !isControlNode(node)).map(({ metadata }) => metadata.name)
    const labels = { app: 'ledger' }
    const admit = (name: string) =>
      world.client.patch(NODES, { name }, { type: 'merge', body: { metadata: { labels } } })
    const [home = ''] = await workers()
    await admit(home)
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'ledger' } }]
    const metadata = { name: 'ledger', namespace: 'default' }
    await world.client.raw('POST', '/apis/apps/v1/namespaces/default/statefulsets', {
      metadata,
      spec: {
        selector: { matchLabels: labels },
        updateStrategy: { type: 'OnDelete' },
        template: {
          metadata: { labels },
          spec: { containers, volumes, nodeSelector: labels },
        },
      },
    })
    await world.until(
      'it serves',
      async () => (await world.client.get(STATEFUL_SETS, metadata)).status?.availableReplicas === 1,
    )
    const neverReady = (value: string | null) => ({
      metadata: { annotations: { [POD_ANNOTATIONS.neverReady]: value } },
    })
    await world.client.patch(STATEFUL_SETS, metadata, {
      type: 'merge',
      body: { spec: { template: neverReady('true') } },
    })
    await world.want('workers', { image: 'v3' })
    await world.begin('stateful', { strategy: 'Replace', selector: { names: [home] } })
    await reports('stateful', 'no new pod is Ready with the claim default/ledger')
    const pod = { name: 'ledger-0', namespace: 'default' }
    await world.until('the successor runs', async () => {
      const { spec, status } = await world.client.get(PODS, pod)
      return spec?.nodeName !== home && status?.phase === 'Running'
    })
    await operator.stop()
    // The wait is erased from the status, so that only the new operator can report it.
    const status = { message: null, nodes: null, hold: null, conditions: null }
    const { metadata: ref } = await world.operation('stateful')
    await world.client.patch(NODE_OPERATIONS, ref, { type: 'merge', body: { status } }, { subresource: 'status' })
    expect(JSON.stringify((await world.operation('stateful')).status)).not.toContain('with the claim')
    operator = await world.startOperator()
    await reports('stateful', 'no new pod is Ready with the claim default/ledger')
    expect(await nodeNamed(home)).toBeDefined()
    await world.client.patch(PODS, pod, { type: 'merge', body: neverReady(null) })
    expect((await world.ended('stateful')).status?.message).toMatch(
      /^1 node replaced. Without a Ready pod: StatefulSet default\/ledger for \d+s(\. Not watched for gaps: .*)?$/,
    )
  }, 240_000)
})
