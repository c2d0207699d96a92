/** What a caller with a small grant can reach, with the real CLI and receivers on loopback. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Agent, request } from 'undici'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type ScriptedServer, sendStatus, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { createTestCertificates } from '../../support/fixtures/certificates.ts'
import { kubeconfigText } from '../../support/fixtures/kubeconfig.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl } from '../../support/run.ts'

const API_VERSION = 'kobe.kunobi.ninja/v1alpha1'
const GROUPS = [{ name: 'workers', type: 'worker' }]

const secret = (name: string, stringData: object) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  stringData,
})
const managedCluster = (metadata: object, spec: object) => ({
  apiVersion: API_VERSION,
  kind: 'ManagedCluster',
  metadata,
  spec: { provider: { type: 'reboot' }, nodeGroups: GROUPS, ...spec },
})
const TEAM_POLICY = {
  apiVersion: API_VERSION,
  kind: 'AccessPolicy',
  metadata: { name: 'team-d' },
  spec: {
    auth: { token: { secretRef: 'team-d-token' } },
    rules: [
      { pools: ['*'], maxTtl: '1h', maxConcurrentLeases: 1, clusters: [{ names: ['d-*'], verbs: ['view', 'create'] }] },
    ],
  },
}

describe.runIf(needs('kubectl'))("the caller's authority", () => {
  let kobe: TestKobe
  let secure: ScriptedServer
  let plain: ScriptedServer
  let own: string
  let proxy: ScriptedServer

  const file = (name: string, content: object | string | Buffer): string => {
    const path = join(kobe.dir, name)
    writeFileSync(
      path,
      typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content, null, 1),
    )
    return path
  }
  const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args], { env: kobe.env })
  const apply = (...items: object[]) =>
    host('apply', '-f', file('list.json', { apiVersion: 'v1', kind: 'List', items }))
  const team = (...args: string[]) => kobe.cli(...args, '--token-file', file('team.token', 'token-of-d'))
  const register = (spec: object, ...flags: string[]) =>
    team('cluster', 'create', 'd-1', '-f', file('d.json', managedCluster({}, spec)), ...flags)
  const check = (name: string, url: string, token?: string) => ({
    name,
    type: 'http',
    http: { url, bearerTokenSecretRef: token && { name: token } },
  })
  async function get(path: string, token?: string): Promise<{ status: number; text: string }> {
    const { endpoint } = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
    const dispatcher = new Agent({ connect: { rejectUnauthorized: false }, pipelining: 0 })
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
    const { statusCode, body } = await request(endpoint + path, { dispatcher, headers })
    return { status: statusCode, text: await body.text() }
  }

  beforeAll(async () => {
    const { ca, server } = await createTestCertificates()
    secure = await startScriptedServer((_request, response) => sendStatus(response, 503, 'ServiceUnavailable'), server)
    plain = await startScriptedServer((_request, response) => response.end())
    proxy = await startScriptedServer((_request, response) => response.end())
    kobe = createTestKobe()
    // The receiver's CA is one of the system's, as that of a public server would be.
    Object.assign(kobe.env, { SSL_CERT_FILE: file('system.pem', ca), HTTP_PROXY: proxy.url })
    await kobe.up(['--demo', 'nodes', '--metrics-auth'])
    own = file('own.kubeconfig', kubeconfigText(secure.url, { token: 'own' }))
    const teamB = secret('team-b-kubeconfig', { kubeconfig: kubeconfigText(secure.url, { token: 'of-team-b' }) })
    await apply(secret('team-d-token', { token: 'token-of-d' }), TEAM_POLICY, teamB)
    await eventually('the policy counts', 40_000, async () => (await team('list')).code === 0)
  })
  afterAll(async () => {
    await kobe.dispose()
    await Promise.all([secure.close(), plain.close(), proxy.close()])
  })

  test("a team cannot name the administrator's token, another team's kubeconfig or the host cluster", async () => {
    const healthChecks = [check('c', secure.url, 'kobe-local-admin')]
    const refusals = [
      await register({ healthChecks }, '--kubeconfig', own),
      await register({}, '--kubeconfig-secret', 'team-b-kubeconfig', '--api-server', plain.url),
      await register({ provider: { type: 'simulated' } }, '--in-cluster'),
    ]
    expect(refusals).toMatchObject(
      ['healthChecks[0].http.bearerTokenSecretRef', 'kubeconfigSecret', 'inCluster'].map((field) => ({
        code: 3,
        stderr: expect.stringContaining(field),
      })),
    )
    expect(await host('get', 'managedclusters', '-o', 'name')).not.toContain('d-1')
    expect([secure.connections(), plain.connections()]).toEqual([0, 0])
    expect(await register({}, '--kubeconfig', own)).toMatchObject({ code: 0 })
  })

  test("a stored cluster sends neither Kobe's Secrets nor credentials in clear text", async () => {
    const healthChecks = [
      check('admin', `${secure.url}/admin`, 'kobe-local-admin'),
      check('policy', `${secure.url}/policy`, 'team-d-token'),
      check('allowed', `${secure.url}/allowed`, 'monitoring'),
      check('proxied', 'http://service.test'),
    ]
    const connection = { kubeconfigSecretRef: { name: 'team-b-kubeconfig' }, endpoints: [plain.url] }
    await apply(secret('monitoring', { token: 'for-monitoring' }), managedCluster({ name: 'clear' }, { connection }))
    await host('patch', 'managedcluster', 'demo', '--type=merge', '-p', JSON.stringify({ spec: { healthChecks } }))
    const sent = await eventually('the allowed check calls', 30_000, async () =>
      secure.requests.find(({ path }) => path === '/allowed'),
    )
    expect(sent.headers.authorization).toBe('Bearer for-monitoring')
    const preview = async () => JSON.stringify(await kobe.cli('node', 'plan', 'demo', '--restart'))
    await expect.poll(preview, { timeout: 20_000 }).toContain('is never sent anywhere')
    await eventually('the endpoint is reported', 30_000, async () => kobe.log().includes('that are not https URLs'))
    await eventually('a check uses the proxy', 30_000, async () => proxy.requests[0]?.headers.host === 'service.test')
    expect(secure.requests.filter(({ path }) => path === '/admin' || path === '/policy')).toEqual([])
    expect(plain.connections()).toBe(0)
  })

  test('a kubeconfig with thousands of keys is refused by its limit', async () => {
    const keys = file('keys.yaml', Array.from({ length: 2000 }, (_, index) => `k${index}: 1\n`).join(''))
    expect((await register({}, '--kubeconfig', keys)).stderr).toContain('more than 5000 YAML tokens')
  })

  test('a cluster file is stored whole, also in UTF-16', async () => {
    const metadata = { name: 'whole', labels: { 'kobe.kunobi.ninja/fleet': 'eu' } }
    const spec = {
      policy: { freeze: { reason: 'audit' } },
      notifications: [{ name: 'chat', type: 'webhook', url: secure.url }],
    }
    const text = `\ufeff${JSON.stringify(managedCluster(metadata, spec))}`
    await kobe.cliOk(
      'cluster',
      'create',
      'whole',
      '--kubeconfig',
      own,
      '-f',
      file('m.json', Buffer.from(text, 'utf16le')),
    )
    expect(JSON.parse(await host('get', 'managedcluster', 'whole', '-o', 'json'))).toMatchObject({ metadata, spec })
  })

  test.each([
    ['spec: { drian: {}, pace: { canery: One } }', 'drian, pace.canery are not fields'],
    ['metadata:\n  finalizers: [mine]\nspec: {}', 'line 2: metadata.finalizers'],
    ['spec:\n  connection: { endpoint: x }', 'line 2: spec.connection.endpoint'],
    ['kind: ClusterPool\nspec: {}', 'line 1: kind must be ManagedCluster'],
  ])('a cluster file with %j is refused', async (text, says) => {
    const flags = ['--provider', 'reboot', '--kubeconfig', own, '-f', file('typo.yaml', text)]
    const { code, stderr } = await kobe.cli('cluster', 'create', 'typo', ...flags)
    expect({ failed: code !== 0, stderr }).toEqual({ failed: true, stderr: expect.stringContaining(says) })
  })

  test("a wrong token, a forbidden freeze and a read of another's lease are audited", async () => {
    const { id } = await kobe.json<{ id: string }>('lease', 'ci-small')
    expect((await get('/v1/pools', 'wrong')).status).toBe(401)
    expect((await team('node', 'freeze', 'd-1')).code).toBe(3)
    expect((await get(`/v1/leases/${id}`, 'token-of-d')).status).toBe(404)
    await eventually('the last line is written', 40_000, async () => kobe.log().includes('lease_not_found'))
    const lines = kobe
      .log()
      .split('\n')
      .filter((line) => line.includes('"request.refused"'))
    const [sourceIp, identity] = ['127.0.0.1', 'team-d']
    expect(lines.slice(-3).map((line) => JSON.parse(line))).toMatchObject([
      { sourceIp, reason: 'unauthorized' },
      { sourceIp, identity, path: '/v1/clusters/d-1/freeze' },
      { sourceIp, identity, path: `/v1/leases/${id}` },
    ])
  })

  test('a stranger learns no names, and a scrape needs its token', async () => {
    expect(JSON.parse((await get('/v1/status')).text).auth).toEqual({ methods: [{ type: 'token' }], sessions: [] })
    expect([(await get('/metrics')).status, (await get('/metrics', 'token-of-d')).status]).toEqual([401, 401])
    await apply(secret('kobe-metrics', { token: 'scraper' }))
    await eventually('the scrape works', 40_000, async () =>
      (await get('/metrics', 'scraper')).text.includes('ci-small'),
    )
  })

  test('diagnostics leave out arguments and probe headers', async () => {
    const lease = await kobe.json<{ id: string; kubeconfigPath: string }>('lease', 'ci-small', '--diagnostics')
    const httpGet = { port: 80, httpHeaders: [{ name: 'Authorization', value: 'hunter2' }] }
    const containers = [{ name: 'app', image: 'shop-image', args: ['--password=hunter2'], livenessProbe: { httpGet } }]
    const pod = file('pod.json', { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'shop' }, spec: { containers } })
    await kubectl(lease.kubeconfigPath, ['apply', '-f', pod], { env: kobe.env })
    await kobe.cliOk('release', lease.id)
    const { token } = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
    const bundle = await eventually('the bundle is stored', 30_000, async () => {
      const { status, text } = await get(`/v1/leases/${lease.id}/diagnostics/bundle`, token)
      return status === 200 && text
    })
    expect(bundle).toContain('shop-image')
    expect(bundle).not.toContain('hunter2')
  })
})
