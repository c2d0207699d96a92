/** Pods and data on real kubelets. The tests share one cluster, and run in order. */

import { writeFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { PATIENCE_MS, type RealNodes, startRealNodes } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'

const DATABASE = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-of-node2}
spec:
  capacity: {storage: 1Mi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: {path: /var/log}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node2]}]}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: db, image: 'busybox:1.35', command: [sleep, '3600'], volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], storageClassName: local, resources: {requests: {storage: 1Mi}}}
`

describe.runIf(needs('kubectl', 'cluster'))(`pods and data on real kubelets`, { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: RealNodes
  beforeAll(async () => {
    world = await startRealNodes(cleanup, ['node1', 'node2'])
    await world.cluster.kubectl(['apply', '-f', '-'], { input: DATABASE })
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  const status = () => world.onHost(async (host) => (await host.list(MANAGED_CLUSTERS)).items[0]?.status)
  const operations = () => world.onHost(async (host) => (await host.list(NODE_OPERATIONS)).items)
  const database = async () =>
    (await world.client.list(PODS, { labelSelector: 'app=db' })).items.find(hasReadyCondition)
  const terminations = () => world.webhookLog().split('Z terminate ').length - 1

  test('a marker file leads to a restart in the next window, and unregistering removes its DaemonSet', async () => {
    const boots = world.countBoots()
    writeFileSync(world.machines.runFile('node1', 'reboot-required'), '')
    await world.followGuide('reboot', 'Register the cluster')
    const closedUntil = (end: number) => ({
      exceptions: [{ start: '2020-01-01T00:00:00Z', end: formatTimestamp(end) }],
    })
    await world.patchSpec('prod', { policy: { restarts: { enabled: true }, ...closedUntil(Date.now() + 3_600_000) } })
    await until('the request waits for the window', async () =>
      (await status())?.policy?.message.match(/restart requested by node1.*next window/),
    )
    expect(await operations()).toEqual([])

    const opens = Math.ceil(Date.now() / 1_000) * 1_000 + 5_000
    await world.patchSpec('prod', { policy: closedUntil(opens) })
    await until('the restart is over', async () => (await status())?.lastOperation)
    const [operation] = await operations()
    expect(operation?.status).toMatchObject({ phase: 'Succeeded', message: '1 node restarted' })
    expect(Date.parse(operation!.status!.startedAt!)).toBeGreaterThanOrEqual(opens)
    expect(boots()).toEqual([1, 0])

    expect(await world.cli('cluster delete prod')).toMatchObject({
      code: 0,
      output: expect.stringContaining('prod is unregistered'),
    })
    expect(await world.cluster.kubectl(['get', 'daemonsets', '-A', '-o', 'name'])).not.toContain('kobe-marker')
    await world.unregister()
  })

  test('a node with the only copy of a volume is not terminated, and its pod is not evicted', async () => {
    const pod = await until('the database runs', database)
    await world.register('webhook', { nodeTimeout: '45s' })
    await world.patchSpec('lab', { provider: { webhook: { allowTerminate: true } } })
    const { code, output } = await world.cli('node rotate lab --image v2 --node node2 --max-surge 0')
    expect(code).not.toBe(0)
    for (const name of ['data-db-0', 'disk-of-node2', 'node2']) expect(output).toContain(name)
    expect([terminations(), world.machines.runs('node2')]).toEqual([0, true])
    expect((await database())?.metadata.uid).toBe(pod.metadata.uid)
  })

  test('a start-up taint that stays stops the rotation before the old node is touched', async () => {
    await until('the cluster is free', async () => (await status())?.operation === undefined)
    const rotation = world.cli('node rotate lab --image v2 --node node1 --exit-on-freeze')
    await until('the new Node registers', () => world.node('node3'))
    await world.cluster.kubectl(['taint', 'node', 'node3', 'example.com/network-not-ready:NoSchedule'])
    expect((await rotation).output).toContain('it has the taint example.com/network-not-ready:NoSchedule')
    expect(hasReadyCondition(await world.client.get(NODES, { name: 'node3' }))).toBe(true)
    expect((await operations()).map((one) => one.status?.phase)).toContain('Frozen')
    expect([terminations(), world.cordoned()]).toEqual([0, []])
  })
})
