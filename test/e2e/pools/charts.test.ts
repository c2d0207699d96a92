/** Charts as addons of embedded pools, with the real Helm. test/cluster/backends/vkobe installs one from Kobe's image. */

import { cpSync, renameSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { readSeed } from '../../../src/backends/parts/velero/seed.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { LOGIN, serveCharts } from '../../support/fakes/chart-server.ts'
import { createTestCertificates } from '../../support/fixtures/certificates.ts'
import { packShop, SHOP, SHOP_FOLDER } from '../../support/fixtures/shop-chart.ts'
import { helm } from '../../support/harness/helm.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { blocksOf, readFromRoot } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, kubectl } from '../../support/run.ts'

const POLL = { timeout: 120_000, interval: 500 }

describe.runIf(needs('kubectl'))('addons', { timeout: 240_000 }, () => {
  const cleanup = new AsyncDisposableStack()
  let kobe: TestKobe
  let address: string
  const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, ['-n=kobe-system', ...args])
  const apply = (apiVersion: string, kind: string, name: string, rest: object) =>
    kubectl(kobe.hostKubeconfig, ['-n=kobe-system', 'apply', '-f-'], {
      input: JSON.stringify({ apiVersion, kind, metadata: { name }, ...rest }),
    })
  const setPool = (name: string, addons: object[], rest: object = {}) =>
    apply('kobe.kunobi.ninja/v1alpha1', 'ClusterPool', name, {
      spec: {
        size: 1,
        backend: { type: 'embedded' },
        cluster: parse(readFromRoot('examples/pool.yaml')).spec.cluster,
        addons,
        ...rest,
      },
    })
  const shop = (chart: object = {}) => ({
    name: 'shop',
    namespace: 'shop',
    chart: { ...SHOP, repository: `https://${address}`, secretRef: 'charts', ...chart },
  })
  const statusOf = (pool: string, field = '') => host('get', `clusterpool/${pool}`, `-o=jsonpath={.status${field}}`)
  const hashOf = (pool: string) => statusOf(pool, '.currentSpecHash')
  /** Waits until the pool's hash is no longer `before`, and returns the kubeconfig of a current member. */
  async function lease(pool: string, before = ''): Promise<string> {
    await expect.poll(() => hashOf(pool), POLL).not.toBe(before)
    return (await kobe.json<{ kubeconfigPath: string }>('lease', pool, '--fresh')).kubeconfigPath
  }
  const colourIn = (kubeconfig: string) =>
    kubectl(kubeconfig, ['-n=shop', 'get', 'shelves', 'top', '-o=jsonpath={.colour}'])
  const ON_DEMAND = { scaling: { minReady: 0, maxClusters: 2 } }

  beforeAll(async () => {
    kobe = cleanup.adopt(createTestKobe(), (it) => it.dispose())
    Object.assign(kobe.env, { PATH: [dirname(KUBECTL), process.env['PATH']].join(delimiter) })
    const [shopFiles, tls] = await Promise.all([
      packShop(join(kobe.dir, 'repository')),
      createTestCertificates(),
      kobe.up(),
    ])
    address = cleanup.use(await serveCharts(shopFiles, tls.server)).address
    await apply('v1', 'Secret', 'charts', { stringData: { ...LOGIN, 'ca.crt': tls.ca } })
  }, 240_000)
  afterAll(() => cleanup.disposeAsync())

  test('a chart of a repository is a release, and new values roll the pool but spare the leased member', async () => {
    const { lines } = blocksOf('docs/guides/charts.md').find(({ heading }) => heading.includes('repository'))!
    const [ofGuide] = parse(lines.join('\n')).spec.addons
    await setPool('shop', [shop({ ...ofGuide.chart, repository: `https://${address}` })], ON_DEMAND)
    const first = await lease('shop')
    expect(await helm(first, 'list', '-n=shop')).toMatch(/deployed\s+shop-1.2.3/)
    expect(await kubectl(first, ['-n=shop', 'get', 'job/stock'])).toContain('Complete')
    expect((await helm(first, 'get', 'all', 'shop', '-n=shop')) + kobe.log()).not.toContain(LOGIN.password)

    const before = await hashOf('shop')
    await setPool('shop', [shop({ values: { colour: 'red' } })], ON_DEMAND)
    expect([await colourIn(await lease('shop', before)), await colourIn(first)]).toEqual(['red', 'blue'])

    // This is what a snapshot with Velero keeps of the release.
    const client = createKubeClient({ kubeconfigPath: first })
    onTestFinished(() => client.close())
    expect((await readSeed(client, ['shop/sh.helm.release.v1.shop.v1', 'shop/till'])).secrets).toMatchObject([
      { metadata: { labels: { owner: 'helm', status: 'deployed' } }, data: { release: expect.any(String) } },
      { data: { code: btoa('1234') } },
    ])
  })

  test('the release of an OCI chart survives a snapshot, and its holder upgrades it', async () => {
    await setPool('oci', [shop({ repository: `oci://${address}/team`, wait: true })], {
      ...ON_DEMAND,
      snapshot: { enabled: true },
    })
    const members = () => host('get', 'clusterinstances', '-o=jsonpath={.items[*].status}')
    await expect.poll(members, POLL).toContain('savedAt')
    const kubeconfig = await lease('oci')
    expect(await members()).toContain('restoredAt')
    await kubectl(kubeconfig, ['-n=shop', 'get', 'secret/till'])
    expect(await helm(kubeconfig, 'upgrade', 'shop', SHOP_FOLDER, '-n=shop', '--set=colour=green')).toContain(
      'REVISION: 2',
    )
    expect(await colourIn(kubeconfig)).toBe('green')
  })

  test("a local chart's content is part of the hash, and a manifest goes into its addon's namespace", async () => {
    const plain = {
      name: 'plain',
      namespace: 'tools',
      manifest: '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}',
    }
    await setPool('local', [{ ...shop(), chart: { path: 'my-chart' } }, plain], ON_DEMAND)
    await expect.poll(() => statusOf('local'), POLL).toContain('the chart of addon shop cannot be read')
    cpSync(SHOP_FOLDER, join(kobe.dir, 'copy'), { recursive: true })
    cpSync(kobe.hostKubeconfig, join(kobe.dir, 'copy', '.kobe', 'host.kubeconfig'))
    renameSync(join(kobe.dir, 'copy'), join(kobe.dir, 'my-chart'))
    await expect.poll(() => hashOf('local'), POLL).not.toBe('')
    const before = await hashOf('local')
    writeFileSync(join(kobe.dir, 'my-chart', 'values.yaml'), '{colour: pink, hookImage: a}')
    const kubeconfig = await lease('local', before)
    expect(await colourIn(kubeconfig)).toBe('pink')
    await kubectl(kubeconfig, ['-n=tools', 'get', 'configmap/a'])
    const stored = await kubectl(kubeconfig, [
      '-n=shop',
      'get',
      'secret/sh.helm.release.v1.shop.v1',
      '-o=jsonpath={.data.release}',
    ])
    expect(gunzipSync(Buffer.from(atob(stored), 'base64')).toString()).not.toContain('host.kubeconfig')
  })

  test.each<[string, () => object, RegExp]>([
    ['version', () => shop({ version: '9.9.9' }), /addon shop: helm: .*9\.9\.9/],
    ['hook', () => shop({ values: { hookImage: '' } }), /addon shop: helm: .*post-install/],
    [
      'kind',
      () => ({ name: 'a', manifest: '{apiVersion: apps/v1, kind: Deploymnet, metadata: {name: a}}' }),
      /has no kind Deploymnet/,
    ],
    ['format', () => ({ name: 'a', manifest: 'resources: [web.yaml]' }), /kubectl kustomize/],
  ])("a wrong %s is the pool's cause", async (name, addon, cause) => {
    await setPool(name, [addon()])
    await expect.poll(() => statusOf(name, '.conditions'), POLL).toMatch(cause)
    await host('delete', `clusterpool/${name}`, '--wait=false')
  })

  test('a chart needs an exact version', async () => {
    await expect(setPool('bad', [shop({ version: undefined })])).rejects.toThrow('name and version')
    await expect(setPool('bad', [shop({ version: '^1.2.3' })])).rejects.toThrow('chart.version')
  })
})
