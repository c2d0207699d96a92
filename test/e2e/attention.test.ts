/** What needs a person, in `kobe status`, `kobe doctor` and the page's first view. The tests share one Kobe and run in order. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { SECRETS } from '../../src/api/builtin/core.ts'
import { PODS } from '../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../src/api/builtin/policy.ts'
import { CLUSTER_INSTANCES, MANAGED_CLUSTERS } from '../../src/api/v1alpha1/resources.ts'
import { encodeSecretData } from '../../src/kube/secret-data.ts'
import { launchBrowser, openTab, type Tab } from '../support/harness/browser.ts'
import { DEMO, PATIENCE_MS } from '../support/harness/fast-demo.ts'
import { type PageStage, startPageStage } from '../support/harness/page-stage.ts'
import { needs } from '../support/needs.ts'
import { ROOT, until } from '../support/run.ts'
import { say } from '../support/say.ts'

const { namespace } = DEMO
const POLL = { timeout: PATIENCE_MS, interval: 250 }
const merge = (body: object) => ({ type: 'merge', body }) as const
const addons = (image: string) => {
  const metadata = { name: 'shop', namespace: 'default', labels: { app: 'shop' } }
  const template = { metadata: { labels: metadata.labels }, spec: { containers: [{ name: 'shop', image }] } }
  const spec = { selector: { matchLabels: metadata.labels }, template }
  return [{ name: 'shop', manifest: JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec }) }]
}

/** In the order of the list. */
const TITLES = [
  'Cluster far cannot be read',
  'The rollout of cluster demo is frozen',
  'Pool dirty has 1 quarantined member',
  'The upgrade of pool shop waits for a working member',
]

describe.runIf(needs('chromium'))('what needs a person', { timeout: 2 * PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let stage: PageStage
  let tab: Tab
  const listed = async (api = stage.api) =>
    ((await api.call('getStatus', {})).attention ?? []).map(({ title }) => title).sort()
  const onPage = () => tab.page.getByRole('region', { name: 'Needs attention' }).locator('strong').allInnerTexts()
  const titlesIn = (text: string) => [...text.matchAll(/^(?:error|warning|note): (.*)/gm)].map(([, title]) => title)
  const setBudget = (maxUnavailable: number) =>
    stage.client.patch(DISRUPTION_BUDGETS, { name: 'db', namespace: 'default' }, merge({ spec: { maxUnavailable } }))
  const kubeconfigAt = (server = '$&') =>
    encodeSecretData({
      kubeconfig: readFileSync(stage.kobe.hostKubeconfig, 'utf8').replace(/https:\/\/[\w.:]+/, server),
    })
  const operation = async () => (await stage.api.call('listOperations', {})).operations[0]!
  const count = (text: string, part: string) => text.replace(/\s+/g, ' ').split(part).length - 1
  const longLines = (text: string) => text.split('\n').filter((line) => line.length > 80)

  beforeAll(async () => {
    stage = await startPageStage(cleanup)
    tab = await openTab(
      cleanup.adopt(await launchBrowser(), (it) => it.close()),
      await stage.loginLink(),
    )
    const backend = { type: 'embedded', embedded: { isolation: 'shared', strict: true } }
    await Promise.all([
      stage.pool('shop', 1, { backend, addons: addons('shop:1') }),
      stage.pool('dirty', 1),
      stage.machinesTake('50ms'),
    ])
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  test('a rollout that freezes gives its cause once, and the next command', async () => {
    await stage.patchPool('shop', { addons: addons('shop:') })
    await setBudget(0)
    await stage.client.patch(MANAGED_CLUSTERS, DEMO, merge({ spec: { drain: { timeout: '4s' } } }))
    const { items } = await stage.client.list(PODS, { labelSelector: 'app=db' })
    const rotate = `node rotate demo --group workers --node ${items[0]!.spec.nodeName} --image v2 --exit-on-freeze`
    const followed = await stage.kobe.cli(...rotate.split(' '))
    const explained = await stage.kobe.cliOk('node', 'explain', 'demo')
    say(followed.stdout, followed.stderr, explained)
    expect(followed.code).toBe(8)
    expect(count(followed.stdout, 'left after')).toBe(1)
    expect(explained).toMatch(/^demo: .* is frozen\n(.+\n)+Cause {2}(.+\n)+Next .*\s+`kobe node unfreeze demo`/)
    expect(count(explained, 'raise its maxUnavailable')).toBe(1)
    expect(longLines(explained)).toEqual([])
  })

  test('all three places begin with the same four entries', async () => {
    const { client, kobe } = stage
    await client.patch(
      CLUSTER_INSTANCES,
      { name: 'pool-dirty-1', namespace },
      merge({ status: { phase: 'Quarantined' } }),
      { subresource: 'status' },
    )
    const metadata = { name: 'far', namespace }
    // Kobe's own plain listener does not speak TLS.
    await client.create(SECRETS, { metadata, data: kubeconfigAt(stage.endpoint.replace('http:', 'https:')) })
    const { spec } = await client.get(MANAGED_CLUSTERS, DEMO)
    await client.create(MANAGED_CLUSTERS, {
      metadata,
      spec: { ...spec, connection: { kubeconfigSecretRef: { name: 'far' }, endpoints: [] } },
    })
    await expect.poll(() => listed(), POLL).toEqual(TITLES.toSorted())
    const [status, doctor] = await Promise.all([kobe.cli('status'), kobe.cli('doctor')])
    say(status.stdout, status.stderr, doctor.stdout, await kobe.cliOk('explain', 'pool', 'shop'))
    expect([status.code, doctor.code]).toEqual([0, 13])
    for (const { stdout } of [status, doctor]) {
      const entries = stdout.split('\n\n').slice(0, TITLES.length)
      expect(entries.flatMap(titlesIn)).toEqual(TITLES)
      for (const entry of entries) expect(entry).toMatch(/Cause .+Next .+`kobe .+Affects .+Since .+ ago/s)
      expect(entries.flatMap(longLines)).toEqual([])
    }
    await expect.poll(onPage, POLL).toEqual(TITLES)
    await tab.page.screenshot({ path: join(ROOT, '.cache', 'pictures', 'attention.png'), fullPage: true })
    expect(await tab.audit()).toEqual([])
  })

  test('a caller sees only what they may view', async () => {
    const { token, api } = await stage.user('outsider', 'outsider', { pools: ['dirty'] })
    writeFileSync(join(stage.kobe.dir, 'token'), token)
    const as = ['--endpoint', stage.endpoint, '--token-file', 'token']
    const [status, doctor] = await Promise.all([stage.kobe.cliOk('status', ...as), stage.kobe.cli('doctor', ...as)])
    expect([titlesIn(status), titlesIn(doctor.stdout), doctor.code]).toEqual([[], [], 3])
    expect(await api.call('getOverview', { query: { collections: 'attention' } })).toEqual({ attention: [] })
    await expect(api.call('getPoolUsage', { params: { name: 'shop' } })).rejects.toMatchObject({ status: 403 })
    await expect(api.call('getOperationReport', { params: { name: (await operation()).name } })).rejects.toMatchObject({
      status: 404,
    })
    expect(await (await fetch(`${stage.endpoint}/v1/status`)).json()).not.toHaveProperty('attention')
    const viewer = await stage.user('viewer', 'viewer', {
      pools: ['shop'],
      clusters: [{ names: ['far'], verbs: ['view'] }],
    })
    expect(await listed(viewer.api)).toEqual([TITLES[0], TITLES[3]])
  })

  test('each entry goes when its cause is mended', async () => {
    const { client, kobe, api } = stage
    const { attention = [] } = await api.call('getStatus', {})
    await setBudget(1)
    await client.patch(MANAGED_CLUSTERS, DEMO, merge({ spec: { drain: { timeout: '2m' } } }))
    await stage.patchPool('shop', { addons: addons('shop:1') })
    await client.patch(SECRETS, { name: 'far', namespace }, merge({ data: kubeconfigAt() }))
    for (const { command } of attention)
      if (/unfreeze|quarantine/.test(command)) await kobe.cliOk(...command.split(' ').slice(1))
    await expect.poll(async () => (await operation()).phase, POLL).toBe('Succeeded')
    await expect.poll(() => listed(), POLL).toEqual([])
    await expect.poll(onPage, POLL).toEqual([])
    expect(await kobe.cliOk('status')).toMatch(/^Endpoint/)
  })

  test('the report has the requester, the change, both attempts and the freeze', async () => {
    const report = await stage.kobe.cliOk('node', 'report', 'demo')
    say(report)
    expect(report).toMatch(/Requested by: `local-admin`.*Change: `workers: image \S+, wanted v2`/s)
    expect(report).toMatch(/\| Failed \|.*drain \ds.*\n.*\| Done \|.*change/)
    expect(report).toMatch(/\| all \| Frozen \| .*budget default\/db/)
  })

  test("a person's freeze is listed, and does not change the doctor's exit code", async () => {
    await stage.api.call('freezeCluster', { params: { name: 'demo' }, body: { reason: 'release day' } })
    await until('the freeze is listed', async () => (await listed()).length > 0)
    const printed = await stage.kobe.cliOk('doctor')
    expect(titlesIn(printed)).toEqual(['Cluster demo is frozen'])
    expect(printed).toContain('release day (set by local-admin)')
  })
})
