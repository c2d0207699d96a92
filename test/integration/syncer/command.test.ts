/** `kobe sync` as the pod of a member runs it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { runSyncCommand } from '../../../src/embedded-kubernetes/vkobe/syncer/main.ts'
import { createSyncerMetrics } from '../../../src/embedded-kubernetes/vkobe/syncer/metrics.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { SETTINGS } from '../../support/fixtures/sync.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { freePorts } from '../../support/harness/real-pair.ts'

const dir = mkdtempSync(join(tmpdir(), 'kobe-sync-'))
afterAll(() => rmSync(dir, { recursive: true }))

function file(name: string, text: string): string {
  writeFileSync(join(dir, name), text)
  return join(dir, name)
}

const sync = (settings: string, signal = new AbortController().signal) =>
  runSyncCommand({ settingsPath: file('settings.json', settings), env: {}, log: silentLog }, signal)

test.each([
  ['{', /cannot read the settings in .*settings\.json/],
  [JSON.stringify({ ...SETTINGS, tls: {}, owner: 1 }), /lack guestKubeconfig, hostNamespace, owner;/],
])('invalid settings are refused by name', async (settings, message) => {
  await expect(sync(settings)).rejects.toMatchObject({
    code: 'InvalidSettings',
    message: expect.stringMatching(message),
  })
})

test('it is alive but not ready while its host namespace is missing, and says so', async () => {
  const server = await EMBEDDED_HOST.start()
  const [[health], kubeconfig] = [await freePorts(), file('kubeconfig', server.kubeconfig)]
  const own = {
    guestKubeconfig: kubeconfig,
    hostKubeconfig: kubeconfig,
    hostNamespace: 'absent',
    owner: 'owner',
    tls: {},
  }
  const stop = new AbortController()
  const ended = sync(JSON.stringify({ ...SETTINGS, ...own, ports: { health } }), stop.signal)
  onTestFinished(async () => {
    stop.abort()
    await ended.finally(() => server.stop())
  })
  const get = (path: string) =>
    fetch(`http://127.0.0.1:${health}${path}`).then(async (it) => `${it.status} ${await it.text()}`)
  await expect.poll(() => get('/readyz')).toMatch(/^503 .*"absent" not found/)
  expect(await get('/healthz')).toBe('200 ok')
  expect(await get('/metrics')).toContain('200 # TYPE kobe_syncer_reconciles_total counter')
})

test('the metrics add up for each controller', () => {
  const { controllerMetrics, render } = createSyncerMetrics()
  const pods = controllerMetrics('pods')
  for (const seconds of [1, 2]) pods.reconciled('success', seconds)
  pods.queueDepth(4)
  expect(render().match(/^kobe.*/gm)).toEqual([
    'kobe_syncer_reconciles_total{controller="pods",result="success"} 2',
    'kobe_syncer_reconcile_seconds_total{controller="pods"} 3',
    'kobe_syncer_queue_depth{controller="pods"} 4',
  ])
})
