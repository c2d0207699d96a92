/** What Kobe does, and says, while nobody watches. The tests share one demo, and run in order. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { CONFIG_MAPS, SECRETS } from '../../../src/api/builtin/core.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { dataOf, recordsOf } from '../../../src/providers/simulated/machine-map.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { type ScriptedServer, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { DEMO, type FastDemo, MACHINES, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { until } from '../../support/run.ts'

const { namespace } = DEMO

describe('unattended', { timeout: 2 * PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  let pagerDuty: ScriptedServer
  beforeAll(async () => {
    demo = await startFastDemo(cleanup)
    pagerDuty = cleanup.use(await startScriptedServer((_, response) => response.end()))
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  const untilPolicy = (text: string) =>
    until(`the policy says "${text}"`, async () => (await demo.cluster()).status?.policy?.message.includes(text))
  const pages = () =>
    pagerDuty.requests
      .map(({ body }) => JSON.parse(body))
      .map(({ event_action, dedup_key }) => `${event_action} ${dedup_key.endsWith('/state') ? 'state' : 'operation'}`)

  const PAGES = ['guides/move-from-kured', 'guides/keep-services-up']
  test.each(PAGES)('the manifest in %s is accepted as it stands', async (page) => {
    const { spec } = parse(
      blocksOf(`docs/${page}.md`)
        .find(({ language }) => language === 'yaml')!
        .lines.join('\n'),
    )
    const manifest = { metadata: { name: 'prod', namespace }, spec: { ...(await demo.cluster()).spec, ...spec } }
    expect(await demo.client.create(MANAGED_CLUSTERS, manifest, { dryRun: true })).toMatchObject({ spec })
  })

  test('a requested restart waits for the switch and for the window, and then needs nobody', async () => {
    await demo.patchSpec({ policy: { mode: 'Automatic' } })
    const before = await demo.patchNode('worker-2', {
      metadata: { annotations: { [Annotation.restartRequired]: 'true' } },
    })
    await untilPolicy('policy.restarts is off, so these requests for a restart wait for you: worker-2')

    const windows = [{ start: '00:00', end: '00:00', timeZone: 'Europe/Berlin' }]
    const closedUntil = (end: number) => [{ start: '2020-01-01T00:00:00Z', end: formatTimestamp(end) }]
    const exceptions = closedUntil(Date.now() + 3_600_000)
    await demo.patchSpec({ policy: { mode: 'Manual', restarts: { enabled: true }, windows, exceptions } })
    await untilPolicy('restart requested by worker-2')
    expect((await demo.cli('cluster show demo')).output).toMatch(/Next window.* in Europe\/Berlin/)
    const opens = Math.ceil(Date.now() / 1_000) * 1_000 + 5_000
    await demo.patchSpec({ policy: { exceptions: closedUntil(opens) } })
    await untilPolicy('every node is up to date')
    const { items } = await demo.client.list(NODE_OPERATIONS)
    expect(items).toMatchObject([{ status: { phase: 'Succeeded', message: '1 node restarted' } }])
    expect(Date.parse(items[0]!.status!.startedAt!)).toBeGreaterThanOrEqual(opens)
    const after = await demo.node('worker-2')
    expect(after.status?.nodeInfo?.bootID).not.toBe(before.status?.nodeInfo?.bootID)
    expect(after.metadata.annotations).not.toHaveProperty([Annotation.restartRequired])
  })

  test('a machine without an offering is unknown, not on target', async () => {
    const report = async (settings: object) => {
      const machine = recordsOf(await demo.client.get(CONFIG_MAPS, MACHINES)).get('worker-5')!
      const data = dataOf(new Map([['worker-5', { ...machine, settings }]]))
      await demo.client.patch(CONFIG_MAPS, MACHINES, { type: 'merge', body: { data } })
      return machine.settings
    }
    const settings = await report({ rootDiskSizeGB: 20 })
    expect((await demo.operate('node rollout demo')).message).toContain('the provider reports no offering for worker-5')
    await untilPolicy('the provider reports no offering for worker-5')
    await report(settings)
    await demo.patchSpec({ policy: null })
  })

  test("an unfreeze lifts one's own freeze, and those of others only on request", async () => {
    await demo.client.create(CONFIG_MAPS, {
      metadata: { name: 'kobe-freeze-demo', namespace, labels: { [Label.trigger]: 'freeze' } },
      data: { clusterName: 'demo', reason: 'audit', requestedBy: 'alice' },
    })
    await demo.cli('node freeze demo --reason latency')
    const own = await demo.cli('node unfreeze demo')
    expect(own.code).toBe(1)
    expect(own.output).toMatch(/lifted: latency.*holds: audit \(ConfigMap kobe-freeze-demo, requested by alice, age /)
    await expect
      .poll(async () => (await demo.cluster()).status?.freezes, { timeout: 20_000 })
      .toEqual([{ name: 'kobe-freeze-demo', reason: 'audit', requestedBy: 'alice', since: expect.any(String) }])
    expect(await demo.cli('node unfreeze demo --all')).toMatchObject({
      code: 0,
      output: expect.stringContaining('lifted: audit'),
    })
  })

  test('an alert and the last error stay until the node that failed is repaired', async () => {
    await demo.client.create(SECRETS, {
      metadata: { name: 'pager', namespace },
      stringData: { routingKey: 'r'.repeat(32) },
    })
    await demo.patchSpec({
      notifications: [
        { name: 'on-call', type: 'pagerDuty', url: pagerDuty.url, routingKeySecretRef: { name: 'pager' } },
      ],
    })
    await demo.script({ [CLOUD_ANNOTATIONS.refuseStop]: 'worker-1' })
    expect((await demo.cli('node rollout demo --group workers --offering large --node worker-1')).code).toBe(9)
    await demo.idle()
    const empty = await demo.operate('node rollout demo --node control-1')
    expect(empty).toMatchObject({
      code: 0,
      message: expect.stringContaining('not repaired since an earlier operation failed: worker-1'),
    })
    expect((await demo.cluster()).status?.lastError).toContain('worker-1')

    await demo.script({ [CLOUD_ANNOTATIONS.refuseStop]: null })
    expect((await demo.cli('node rollout demo --node worker-1')).code).toBe(0)
    await demo.idle()
    await until('the alert is resolved', () => pages().length > 1)
    expect(pages()).toEqual(['trigger operation', 'resolve operation'])
    expect((await demo.cluster()).status).not.toHaveProperty('lastError')
  })

  test('a cluster that goes to Alert while idle pages whoever asked for it', async () => {
    pagerDuty.requests.length = 0
    await demo.patchSpec({ notifications: [{ ...(await demo.cluster()).spec.notifications![0], events: ['Alert'] }] })
    const dead = (value: string | null) =>
      demo.patchNode('worker-3', { metadata: { annotations: { [NODE_ANNOTATIONS.neverReady]: value } } })
    await dead('true')
    await until('the page', () => pages().length > 0)
    expect(JSON.parse(pagerDuty.requests[0]!.body).payload.summary).toBe(
      'Cluster demo is in Alert: 1 node is not Ready: worker-3',
    )
    await dead(null)
    await until('its resolution', () => pages().length > 1)
    expect(pages()).toEqual(['trigger state', 'resolve state'])
  })
})
