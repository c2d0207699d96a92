/** Machines with the only copy of a volume. The tests share one demo, and run in order. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { EVENTS } from '../../../src/api/builtin/core.ts'
import { PERSISTENT_VOLUMES } from '../../../src/api/builtin/storage.ts'
import {
  bindLocalVolume,
  holdDrain,
  nodeNames,
  podOf,
  runApp,
  untilOperationSays,
  wasCordoned,
} from '../../support/fixtures/demo-workloads.ts'
import { requiring } from '../../support/fixtures/placement.ts'
import { DEMO, type FastDemo, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'
import { until } from '../../support/run.ts'

const ONLY_COPY = 'holds the only copy of volume ledger (claim default/ledger, pod default/ledger-0)'

describe('local data', { timeout: 2 * PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  beforeAll(async () => {
    demo = await startFastDemo(cleanup)
    await bindLocalVolume(demo, 'ledger', 'worker-2')
    // The simulated scheduler puts the pod on any node while its cache lacks the volume.
    await runApp(demo, 'ledger', {
      nodeSelector: { 'kubernetes.io/hostname': 'worker-2' },
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'ledger' } }],
    })
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  test('plan and rotation name the volume and leave its node alone, even with a forced drain', async () => {
    const before = await podOf(demo, 'ledger')
    const rotate = 'node rotate demo --image v2 --node worker-1 --node worker-2 --max-surge 0 --force-drain-after 30s'
    expect((await demo.cli(`${rotate} --dry-run`)).output).toContain(ONLY_COPY)
    expect(await demo.cli(rotate)).toMatchObject({ code: 9, output: expect.stringContaining('1 node replaced') })
    await demo.idle()
    expect((await demo.cluster()).status?.lastError).toContain(`worker-2: it ${ONLY_COPY}`)
    expect(nodeNames(demo, 'worker')).toEqual(['worker-2', 'worker-3', 'worker-4', 'worker-5'])
    expect(wasCordoned(demo, 'worker-2')).toBe(false)
    expect((await podOf(demo, 'ledger'))?.metadata.uid).toBe(before?.metadata.uid)
  })

  test('a scale-down refuses to remove it', async () => {
    expect(await demo.cli('cluster scale demo --remove worker-2')).toMatchObject({
      code: 11,
      output: expect.stringContaining(ONLY_COPY),
    })
  })

  test('a volume that is bound during the drain gives the node back', async () => {
    const release = await holdDrain(demo, 'slow', 'worker-3')
    const rotation = demo.cli('node rotate demo --node worker-3 --max-surge 0')
    await until('worker-3 is cordoned', () => wasCordoned(demo, 'worker-3'))
    await untilOperationSays(demo, 'default/slow-0')
    await bindLocalVolume(demo, 'late', 'worker-3')
    expect(await rotation).toMatchObject({ code: 9, output: expect.stringContaining('only copy of volume late') })
    expect((await demo.node('worker-3')).spec?.unschedulable).toBeUndefined()
    await release()
  })

  test('naming the volume gives it up, which the plan, an Event and the audit log record', async () => {
    const { code, output } = await demo.cli('node rotate demo --node worker-2 --discard-volume ledger')
    const warning = 'override discardVolumes: the data of ledger may be lost'
    expect([code, output]).toEqual([0, expect.stringContaining(warning)])
    expect(nodeNames(demo)).not.toContain('worker-2')
    const events = async () => (await demo.client.list(EVENTS, { namespace: DEMO.namespace })).items
    await expect.poll(async () => (await events()).find(({ reason }) => reason === 'Overridden')?.message).toBe(warning)
    expect(demo.kobe.log()).toMatch(/"audit":"cluster.change".*"overrides":\{"discardVolumes":\["ledger"\]\}/)
  })

  test('a retained volume without a claim keeps its machine if it was bound before, and is otherwise named', async () => {
    const create = (name: string, node: string, annotations: Record<string, string>) => {
      const spec = {
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        persistentVolumeReclaimPolicy: 'Retain',
        local: { path: '/data' },
        nodeAffinity: { required: requiring('kubernetes.io/hostname', node) },
      }
      return demo.client.create(PERSISTENT_VOLUMES, { metadata: { name, annotations }, spec })
    }
    await create('spare', 'worker-4', {})
    await create('used', 'worker-5', { 'pv.kubernetes.io/bound-by-controller': 'yes' })
    const rotate = 'node rotate demo --node worker-4 --node worker-5'
    await expect.poll(async () => (await demo.cli(`${rotate} --dry-run`)).output).toContain('only copy of volume used')
    const { code, output } = await demo.cli(rotate)
    expect([code, output]).toEqual([9, expect.stringMatching(/Data left behind .*: volume spare .* on worker-4/)])
    expect(nodeNames(demo)).toContain('worker-5')
  })
})
