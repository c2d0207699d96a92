/** The operator's use of Helm, with the real Helm 3 and 4 and an embedded API server as the member. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { helm3Path } from '../../../scripts/assets/install-tools.ts'
import { CONFIG_MAPS, SECRETS } from '../../../src/api/builtin/core.ts'
import type { Chart } from '../../../src/api/v1alpha1/cluster-template.ts'
import { readChartSettings } from '../../../src/config.ts'
import { createChartInstaller } from '../../../src/controllers/instance/setup/charts/installer.ts'
import { createMemberSetup } from '../../../src/controllers/instance/setup/member-setup.ts'
import { createLocalCharts } from '../../../src/controllers/pool/chart-digest.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { encodeSecretData, secretText } from '../../../src/kube/secret-data.ts'
import { checkUntilSettled, setupRequest } from '../../integration/setup/setup-requests.ts'
import { LOGIN, serveCharts } from '../../support/fakes/chart-server.ts'
import { startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { createTestCertificates } from '../../support/fixtures/certificates.ts'
import { packChart, SHOP } from '../../support/fixtures/shop-chart.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { readFromRoot } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, ok } from '../../support/run.ts'

const HELM_4 = join(dirname(KUBECTL), 'helm')
const namespace = 'default'
const configMap = (name: string, data: string, annotations = '{}') =>
  `{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}${name}", annotations: ${annotations}}, data: {is: ${data} }}`
const FILES = {
  'Chart.yaml': JSON.stringify({ apiVersion: 'v2', ...SHOP }),
  'values.yaml': '{requests: {cpu: 1}, a: chart, b: chart, c: chart}',
  'templates/values.yaml': `---\n${configMap('', '{{ toJson .Values | quote }}')}`,
  'templates/hook.yaml': `---\n${configMap('-hook', 'there', '{helm.sh/hook: post-install}')}`,
}

describe.runIf(needs('kubectl', 'helm3'))('charts', { timeout: 120_000 }, () => {
  const cleanup = new AsyncDisposableStack()
  let [dir, kubeconfig, secure, plain, names] = ['', '', '', '', 0]
  let client: KubeClient

  function folderWith(files: Record<string, string>): string {
    const folder = mkdtempSync(join(dir, 'chart-'))
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      writeFileSync(join(folder, name), text)
    }
    return folder
  }

  beforeAll(async () => {
    dir = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-helms-')), (it) => rmSync(it, { recursive: true }))
    const member = cleanup.adopt(await EMBEDDED_HOST.start(), (it) => it.stop())
    ;[kubeconfig, client] = [member.kubeconfig, member.client()]
    const [files, tls] = await Promise.all([
      packChart(folderWith(FILES), join(dir, 'repository')),
      createTestCertificates(),
    ])
    secure = cleanup.use(await serveCharts(files, tls.server)).address
    plain = cleanup.use(await serveCharts(files)).address
    writeFileSync(join(dir, 'ca.crt'), tls.ca)
    const auths = { [secure]: { auth: btoa(`${LOGIN.username}:${LOGIN.password}`) } }
    const secrets = {
      login: LOGIN,
      wrong: { ...LOGIN, password: 'wrong', 'ca.crt': tls.ca },
      docker: { '.dockerconfigjson': JSON.stringify({ auths }), 'ca.crt': tls.ca },
    }
    for (const [name, data] of Object.entries(secrets))
      await client.create(SECRETS, { metadata: { namespace, name }, data: encodeSecretData(data) })
  }, 120_000)
  afterAll(() => cleanup.disposeAsync())

  test('the image gets the Helm that the tests use', async () => {
    const [, version] = /^ARG HELM_VERSION=(.+)$/m.exec(readFromRoot('Dockerfile')) ?? []
    expect(await ok(HELM_4, ['version', '--template={{.Version}}'])).toBe(`v${version}`)
  })

  describe.each([
    [3, helm3Path()],
    [4, HELM_4],
  ])('with Helm %i', (_major, helm) => {
    /** Prepares the member as a new operator process would. Returns the name of the release, or throws the member's failure. */
    async function install(
      chart: Chart,
      {
        env = {},
        name = `r${++names}`,
        ...request
      }: { env?: object; name?: string; kubeconfig?: string; timeoutMs?: number } = {},
    ) {
      const charts = createChartInstaller(client, readChartSettings({ PATH: dirname(helm), ...env }, true), systemClock)
      const setup = createMemberSetup({ clock: systemClock, log: silentLog, charts })
      onTestFinished(() => setup.close())
      const addons = [{ name, chart }]
      const { passed, message } = await checkUntilSettled(
        setup,
        setupRequest(kubeconfig, { namespace, addons, ...request }),
      )
      if (!passed) throw new Error(message)
      return name
    }
    const dataOf = async (name: string) => (await client.get(CONFIG_MAPS, { namespace, name })).data?.['is'] ?? ''
    const recordOf = (name: string) => ({ namespace, name: `sh.helm.release.v1.${name}.v1` })
    async function releaseOf(name: string) {
      const stored = secretText(await client.get(SECRETS, recordOf(name)), 'release') ?? ''
      return JSON.parse(gunzipSync(Buffer.from(stored, 'base64')).toString())
    }

    test.each([
      ['a wrong password', 'wrong', /helm: .*401/],
      ['an unknown CA', 'login', /helm: .*unknown authority/],
    ])('names %s as the cause', async (_what, secretRef, cause) => {
      await expect(install({ ...SHOP, repository: `https://${secure}`, secretRef })).rejects.toThrow(cause)
    })

    test.each<[string, () => [Chart, object?]]>([
      ['the login of a .dockerconfigjson', () => [{ repository: `oci://${secure}/team`, secretRef: 'docker' }]],
      ['a registry on localhost without TLS', () => [{ repository: `oci://${plain}/team`, secretRef: 'login' }]],
      [
        'the CA of NODE_EXTRA_CA_CERTS',
        () => [{ repository: `https://${secure}`, secretRef: 'login' }, { NODE_EXTRA_CA_CERTS: join(dir, 'ca.crt') }],
      ],
    ])('uses %s', async (_what, given) => {
      const [chart, env = {}] = given()
      expect(await dataOf(`${await install({ ...SHOP, ...chart }, { env })}-hook`)).toBe('there')
    })

    test('reaches the member without the proxy', async () => {
      const proxy = await startScriptedServer((_request, response) => {
        response.writeHead(502).end()
      })
      onTestFinished(() => proxy.close())
      // Go never proxies loopback. It takes 0.0.0.0 for another host, and the kernel connects that to this machine's loopback.
      const elsewhere = kubeconfig.replace(
        /^( *)server: "?https:\/\/127.0.0.1:(\d+)"?/m,
        '$1server: https://0.0.0.0:$2\n$1tls-server-name: 127.0.0.1',
      )
      expect(elsewhere).toContain('0.0.0.0')
      const settings = readChartSettings({ PATH: dirname(helm), HTTPS_PROXY: proxy.url, no_proxy: 'other' }, true)
      const addon = { name: `r${++names}`, chart: { path: folderWith(FILES) } }
      await createChartInstaller(client, settings, systemClock).install(
        addon,
        { namespace, kubeconfig: elsewhere },
        AbortSignal.timeout(60_000),
      )
      expect(await dataOf(`${addon.name}-hook`)).toBe('there')
    })

    test('waits for a hook only as long as the member may take', async () => {
      const pod =
        '{apiVersion: v1, kind: Pod, metadata: {name: "{{ .Release.Name }}", annotations: {helm.sh/hook: pre-install}}, spec: {containers: [{name: a, image: a}]}}'
      const path = folderWith({ ...FILES, 'templates/pod.yaml': `---\n${pod}` })
      await expect(install({ path }, { timeoutMs: 1_000 })).rejects.toThrow(/pre-install/)
    })

    test('merges a values file, its text and values, and removes a default that is set to null', async () => {
      const valuesFile = join(folderWith({ 'ci.yaml': '{a: file, b: file, c: file}' }), 'ci.yaml')
      const valuesYaml = '# ours\nrequests: null\nb: text\nc: text\n'
      const name = await install({ path: folderWith(FILES), valuesFile, valuesYaml, values: { c: 'values' } })
      expect(JSON.parse(await dataOf(name))).toEqual({ a: 'file', b: 'text', c: 'values' })
    })

    test('repeats an installation that was interrupted, with its hooks, and none that was finished', async () => {
      const chart = { path: folderWith(FILES) }
      const name = await install(chart)
      const hook = { namespace, name: `${name}-hook` }
      await client.delete(CONFIG_MAPS, hook)
      await install(chart, { name })
      await expect(dataOf(hook.name)).rejects.toThrow('not found')

      // This is the record that Helm leaves when it is killed before the hook.
      const release = await releaseOf(name)
      release.info.status = 'pending-install'
      const data = encodeSecretData({ release: gzipSync(JSON.stringify(release)).toString('base64') })
      const body = { metadata: { labels: { status: 'pending-install' } }, data }
      await client.patch(SECRETS, recordOf(name), { type: 'merge', body })
      await install(chart, { name })
      expect([await dataOf(hook.name), (await releaseOf(name)).info.status]).toEqual(['there', 'deployed'])
    })

    test.each([
      '*.bak\n# comment\n  build/  \n/top.txt\nfiles/deep/?.txt\n[a-b]1\nc[^0-1]\nstar\\*',
      '.*\nfiles/*',
      '!*[aelmps]',
    ])('the hash covers the files that Helm loads under the rules %j', async (rules) => {
      const others =
        'files/.env files/a.bak files/build files/top.txt files/deep/a.txt files/deep/ab.txt build/a top.txt a1 c1 c2 star* stars templates/.swap'
      const path = folderWith({
        ...FILES,
        ...Object.fromEntries(others.split(' ').map((name) => [name, 'a'])),
        '.helmignore': rules,
      })
      await ok(helm, ['package', path], { cwd: dir })
      const packed = (await ok('tar', ['-tzf', join(dir, 'shop-1.2.3.tgz')])).trim().split('\n')
      const covered = [...createLocalCharts().filesOf(path).keys()].map((name) => `shop/${name}`)
      expect(covered.sort()).toEqual(packed.sort())
    })
  })
})
