/** Machines and providers that do not do what Kobe expects. The tests share one demo, and run in order. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { DAEMON_SETS } from '../../../src/api/builtin/apps.ts'
import { CONFIG_MAPS, SECRETS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS, POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { requestStop } from '../../../src/providers/simulated/machine-life.ts'
import { dataOf, recordsOf } from '../../../src/providers/simulated/machine-map.ts'
import { createNodePower, NOT_YET } from '../../../src/providers/simulated/node-power.ts'
import { sendJson, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { wasCordoned } from '../../support/fixtures/demo-workloads.ts'
import { DEMO, type FastDemo, MACHINES, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'
import { newWebhookSecret } from '../../support/harness/webhook/reference-server.ts'
import { until } from '../../support/run.ts'

describe('providers', { timeout: 2 * PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  beforeAll(async () => {
    demo = await startFastDemo(cleanup)
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  const machines = async () => recordsOf(await demo.client.get(CONFIG_MAPS, MACHINES))
  const untilPolicy = (text: string) =>
    until(`the policy says "${text}"`, async () => {
      const { message } = (await demo.cluster()).status?.policy ?? {}
      expect(message).toContain(text)
      return message
    })

  test('a window does not open again in the hour that daylight saving repeats, and is shown in its zone', async () => {
    // In Berlin, the hour from 02:00 is repeated at 01:00 UTC on the last Sunday of October.
    const night = new Date(Date.UTC(new Date().getUTCFullYear() + 1, 9, 31, 1, 1))
    night.setUTCDate(31 - night.getUTCDay())
    const end = night.toISOString().replace('.000', '')
    const windows = [{ start: '02:30', end: '03:30', timeZone: 'Europe/Berlin' }]
    const exceptions = [{ start: '2020-01-01T00:00:00Z', end }]
    await demo.patchSpec({ policy: { mode: 'Automatic', windows, exceptions } })
    await until('the next window is known', async () => (await demo.cluster()).status?.policy?.nextWindow)
    // The window has been open since the first 02:30, so work starts when the exception ends.
    expect((await demo.cli('cluster show demo')).output).toContain(`${end} (Sun 02:01 in Europe/Berlin)`)
    await demo.patchSpec({ policy: null })
  })

  test('a stopped worker holds the control nodes, or comes back before them if it is part of the rollout', async () => {
    const stopping = requestStop((await machines()).get('worker-2')!, Date.now())
    const data = dataOf(new Map([['worker-2', stopping]]))
    await demo.client.patch(CONFIG_MAPS, MACHINES, { type: 'merge', body: { data } })
    await until('worker-2 is stopped', async () => (await machines()).get('worker-2')?.state === 'Stopped')
    expect((await demo.cli('node plan demo --group control --offering large')).output).toContain(
      'before control-1: 1 other machine is not running: worker-2',
    )
    const rollout = await demo.cli('node rollout demo --restart --node control-1 --node worker-2')
    expect(rollout.code).toBe(0)
    const versions = demo.history.map(({ node }) => node)
    const isOff = ({ metadata }: (typeof versions)[number]) => metadata.annotations?.[NODE_ANNOTATIONS.power] === 'off'
    const lastOff = versions.findLastIndex((node) => node.metadata.name === 'worker-2' && isOff(node))
    const firstCordon = versions.findIndex(({ metadata, spec }) => metadata.name === 'control-1' && spec?.unschedulable)
    expect(lastOff).toBeGreaterThan(-1)
    expect(firstCordon).toBeGreaterThan(lastOff)
    await demo.idle()
  })

  test('a plan says that answers are pending while the pods that look for the marker file have not started', async () => {
    const reboot = { markerFile: '/var/run/reboot-required' }
    await demo.patchSpec({ provider: { type: 'reboot', simulated: null, reboot } })
    const ref = { name: 'kobe-marker-demo', namespace: 'kube-system' }
    await until('the DaemonSet exists', () => getIfPresent(demo.client, DAEMON_SETS, ref))
    // Simulated pods start at once, and real ones first pull their image.
    const template = { metadata: { annotations: { [POD_ANNOTATIONS.startDelay]: '1h' } } }
    await demo.client.patch(DAEMON_SETS, ref, { type: 'merge', body: { spec: { template } } })
    const output = await until('no worker has answered', async () => {
      const { output } = await demo.cli('node plan demo --restart --if-required --group workers')
      return output.includes('whether 5 nodes need a restart is not known yet: the answers are pending') && output
    })
    expect(output).not.toContain('no node to update or restart')
  })

  test('a plan leaves out a node on which the restart command cannot work', async () => {
    const body = { status: { nodeInfo: { osImage: 'Bottlerocket OS 1.40.0 (aws-k8s-1.33)' } } }
    await demo.client.patch(NODES, { name: 'worker-2' }, { type: 'merge', body }, { subresource: 'status' })
    await until('the plan names it', async () =>
      (await demo.cli('node plan demo --restart --group workers')).output.includes(
        'a pod cannot use systemctl on Bottlerocket',
      ),
    )
  })

  describe('behind a webhook', () => {
    /** It reports every stop and start, and cuts the power only if `reboots` is set. */
    const cloud = { reboots: false, spell: (offering: string) => offering, stops: [] as string[] }

    beforeAll(async () => {
      const records = await machines()
      const power = createNodePower(demo.client)
      const listed = [...records].map(([name, { type }]) => ({
        id: name,
        name,
        type,
        state: 'Running',
        settings: { offering: 'small' },
      }))
      const controls = listed.filter(({ type }) => type === 'control').map(({ id }) => id)
      const etcd = controls.map((name) => ({ name, machineId: name, healthy: true }))
      const server = await startScriptedServer(async ({ body }, response) => {
        const { action, machineId, settings } = JSON.parse(body)
        const machine = listed.find(({ id }) => id === machineId)!
        if (action === 'stop') {
          cloud.stops.push(machineId)
          if (cloud.reboots) await until('the node is off', async () => (await power.off(machineId)) !== NOT_YET)
          machine.state = 'Stopped'
        }
        if (action === 'change') machine.settings = { offering: cloud.spell(settings.offering) }
        if (action === 'start') {
          await power.on(machineId, { neverReady: false, machine: records.get(machineId)! })
          machine.state = 'Running'
        }
        sendJson(response, 200, { machine, machines: listed, etcd, apiServers: controls, problems: [] })
      })
      cleanup.use(server)
      const metadata = { name: 'webhook', namespace: DEMO.namespace }
      await demo.client.create(SECRETS, { metadata, stringData: { secret: newWebhookSecret() } })
      const webhook = { url: server.url, secretRef: { name: 'webhook' }, controlPlaneHealth: 'Webhook' }
      const provider = { type: 'webhook', simulated: null, reboot: null, webhook }
      await demo.patchSpec({ provider, nodeGroups: groupsWith('worker-1', 'small') })
      await demo.idle()
    }, PATIENCE_MS)

    const groupsWith = (node: string, offering: string) => [
      { name: 'one', type: 'worker', selector: { names: [node] }, settings: { offering } },
      { name: 'control', type: 'control' },
      { name: 'workers', type: 'worker' },
    ]

    test('a node that got its settings but never booted is named by the next rollout', async () => {
      const rollout = demo.operate('node rollout demo --group one --offering large')
      await until('Kobe waits for the boot', async () =>
        JSON.stringify(await demo.client.list(NODE_OPERATIONS)).includes('it has not reported a new boot ID yet'),
      )
      await demo.patchSpec({ nodeTimeout: '1s' })
      expect((await rollout).code).toBe(9)
      await demo.patchSpec({ nodeTimeout: '5m' })
      const { message } = await demo.operate('node rollout demo --group one')
      expect(message).toContain('worker-1: its settings were changed, but it has not booted since')
      expect(message).not.toContain('every node was up to date')
    })

    test('automatic mode tries once when the provider spells the offering differently, and prints both', async () => {
      Object.assign(cloud, { reboots: true, spell: (offering: string) => offering.toUpperCase(), stops: [] })
      // Automatic mode backs off after an operation that ended in the second in which the target changed.
      const ended = Date.parse((await demo.cluster()).status!.lastOperation!.finishedAt)
      await until('that second is over', () => Date.now() >= ended + 1_000)
      await demo.patchSpec({ nodeGroups: groupsWith('worker-3', 'large'), policy: { mode: 'Automatic' } })
      const message = await untilPolicy('no further attempt until the settings, or what the provider reports, change')
      expect(message).toMatch(/LARGE.*large/)
      expect([cloud.stops, wasCordoned(demo, 'worker-3')]).toEqual([['worker-3'], true])

      await demo.patchSpec({ nodeGroups: groupsWith('worker-3', 'LARGE') })
      await untilPolicy('every node is up to date')
    })
  })
})
