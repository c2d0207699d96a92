/** While the largest request of each kind is served or refused, `/livez` answers within 250 ms of the server's time. */
import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { withInlineSchemas } from '../../../src/http/server/named-schemas.ts'
import { cloudStackSignature } from '../../../src/net/cloudstack-signature.ts'
import { CONFIG_MAPS, configMap, fields, times } from '../../storm/heavy-objects.ts'
import { mainThreadOf } from '../../storm/server.ts'
import { type BodySchema, largestValues, worstShapes } from '../../support/fixtures/largest-bodies.ts'
import { type Lease, type SharedServer, startSharedServer, tokenOf } from '../../support/harness/shared-server.ts'
import { needs } from '../../support/needs.ts'
import { eventually } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const MAX_WAIT_MS = 250
const JSON_TYPE = { 'content-type': 'application/json' }

/** A body that each route accepts, so that a grown field gets as far as it can. A new route fails the test until it is listed. */
const VALID: Readonly<Record<string, object>> = {
  'post /v1/leases': { pool: 'shared' },
  'patch /v1/leases/{id}': { extend_ttl: '1m' },
  // The lease ends after this time, and the last test still needs it.
  'post /v1/leases/{id}/keep': { ttl: '1h' },
  'post /v1/pool-diff': {
    objects: [
      {
        apiVersion: 'kobe.kunobi.ninja/v1alpha1',
        kind: 'ClusterPool',
        metadata: { name: 'shared' },
        spec: { size: 3 },
      },
    ],
  },
  'post /v1/pools/{name}/undo': {},
  'post /v1/quarantine/{name}/release': { reason: 'gone' },
  'post /v1/clusters': {
    name: 'another',
    kubeconfig: 'KUBECONFIG',
    provider: { type: 'simulated' },
    nodeGroups: [{ name: 'worker', type: 'worker' }],
  },
  'post /v1/clusters/{name}/plan': {},
  'patch /v1/clusters/{name}/settings': { groups: { worker: {} } },
  'patch /v1/clusters/{name}/connection': { kubeconfig: 'KUBECONFIG' },
  'post /v1/clusters/{name}/rotate': {},
  'post /v1/clusters/{name}/rotate/plan': {},
  'post /v1/clusters/{name}/freeze': {},
  'post /v1/operations': { cluster: 'demo', type: 'Rollout' },
  'post /oidc/token': { refreshToken: 'token' },
  'post /oidc/revoke': { refreshToken: 'token' },
  'post /v1/login/links/redeem': { code: 'code' },
}

const CLOUDSTACK_USER = `
apiVersion: v1
kind: Secret
metadata: { name: keys }
stringData: { api-key: key, secret-key: secret }
---
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata: { name: keys }
spec:
  auth: { cloudstack: { secretRef: keys } }
  rules: [{ pools: [], maxTtl: 1h, maxConcurrentLeases: 1, clusters: [{ names: ["*"], verbs: [view, set, rollout] }] }]
`

type Paths = Record<string, Record<string, { requestBody?: { content: Record<string, { schema: BodySchema }> } }>>
type Heavy = [name: string, ...Parameters<SharedServer['send']>]

describe.runIf(needs('kubectl'))('the largest requests', { timeout: 600_000 }, () => {
  let server: SharedServer
  let lease: { id: string; token: string; kubeconfig: string }
  beforeAll(async () => {
    server = await startSharedServer(['--demo', 'nodes'])
    const leased = await server.kobe.json<Lease>('lease', 'shared')
    lease = { id: leased.id, token: tokenOf(leased), kubeconfig: readFileSync(leased.kubeconfigPath, 'utf8') }
    await server.host('apply -f -', CLOUDSTACK_USER)
  }, 180_000)
  afterAll(() => server?.close())

  /** CPU time of the thread that answers, so that other programs on the machine add little. The clock where Linux does not tell. */
  const serverTime = () => mainThreadOf(server.pid)?.ran ?? performance.now()

  async function measure([name, ...request]: Heavy) {
    const sent = server.send(...request)
    let waitMs = 0
    do {
      const before = serverTime()
      expect(await server.send('GET', '/livez', { timeoutMs: 30_000 }).catch(String), name).toMatchObject({
        status: 200,
      })
      waitMs = Math.max(waitMs, Math.round(serverTime() - before))
    } while (!(await Promise.race([sent, delay(2, false)])))
    const { status } = await sent
    // The next request must be able to register it again.
    if (status === 201 && request[1] === '/v1/clusters') await unregister()
    return { name, status, waitMs }
  }

  async function unregister(): Promise<void> {
    const ask = async (method: string) =>
      (await server.send(method, '/v1/clusters/another', { token: server.adminToken })).status
    await eventually('the cluster is gone', 30_000, async () => (await ask('DELETE')) === 404)
  }

  /**
   * Sends the requests one by one beside a probe, and returns their statuses. While this process waits for a processor, the server's
   * other work is counted too. That only ever adds, so the best of three attempts counts.
   */
  async function expectNoStall(requests: Iterable<Heavy>): Promise<number[]> {
    const results: Awaited<ReturnType<typeof measure>>[] = []
    for (const request of requests) {
      const result = await measure(request)
      for (let again = 0; again < 2 && result.waitMs > MAX_WAIT_MS; again += 1)
        result.waitMs = Math.min(result.waitMs, (await measure(request)).waitMs)
      results.push(result)
    }
    const slowest = results.toSorted((a, b) => b.waitMs - a.waitMs).slice(0, 3)
    say(`${results.length} requests; the longest waits: ${JSON.stringify(slowest)}`)
    expect(results.filter(({ waitMs, status }) => waitMs > MAX_WAIT_MS || status === 500)).toEqual([])
    return results.map(({ status }) => status)
  }

  test('to each route of the OpenAPI document that takes a body', async () => {
    const { paths } = withInlineSchemas<{ paths: Paths }>(JSON.parse((await server.send('GET', '/openapi.json')).text))
    const routes = Object.entries(paths).flatMap(([path, methods]) =>
      Object.entries(methods).flatMap(([method, { requestBody }]) => {
        const schema = requestBody?.content['application/json']?.schema
        return schema === undefined ? [] : [{ name: `${method} ${path}`, method: method.toUpperCase(), path, schema }]
      }),
    )
    expect(routes.map(({ name }) => name).sort()).toEqual(Object.keys(VALID).sort())
    const sent = (body: string) => ({
      token: server.adminToken,
      headers: JSON_TYPE,
      body: body.replace('"KUBECONFIG"', JSON.stringify(lease.kubeconfig)),
    })
    function* requests(): Generator<Heavy> {
      for (const { name, method, path, schema } of routes) {
        const url = path.replace('{id}', lease.id).replace('pools/{name}', 'pools/shared').replace('{name}', 'demo')
        for (const [shape, body] of worstShapes(VALID[name] ?? {})) yield [`${name}: ${shape}`, method, url, sent(body)]
        for (const [field, value] of largestValues(schema, VALID[name]))
          yield [`${name} ${field}`, method, url, sent(JSON.stringify(value))]
      }
    }
    expect(await expectNoStall(requests())).toEqual(expect.arrayContaining([200, 201, 202, 400, 413, 422]))
  })

  test('to /client/api', async () => {
    const signed = (...entries: [string, string][]) => {
      const all: [string, string][] = [['apikey', 'key'], ...entries]
      return new URLSearchParams([...all, ['signature', cloudStackSignature(all, 'secret')]]).toString()
    }
    const list = signed(['command', 'listKubernetesClusters'])
    await eventually(
      'the keys count',
      10_000,
      async () => (await server.send('GET', `/client/api?${list}`)).status === 200,
    )
    const post = (name: string, query: string, body: string): Heavy => [
      name,
      'POST',
      `/client/api?${query}`,
      { headers: { 'content-type': 'application/x-www-form-urlencoded' }, body },
    ]
    const many = 'a&'.repeat(32_000)
    const entries = times(2000, (i): [string, string] => [`nodeofferings[${i}].node`, 'w'])
    const statuses = await expectNoStall([
      post('parameters without a key', many, many),
      post('parameters with a key and a wrong signature', `apikey=key&signature=x&${many}`, many),
      post('a signed map', '', signed(['command', 'scaleKubernetesCluster'], ['id', 'x'], ...entries)),
      post('a body that is too large', '', many.repeat(2)),
      post('a query that is too long', many.repeat(30), ''),
    ])
    expect(statuses).toEqual([401, 401, 431, 430, 431])
  })

  test('to /connect', async () => {
    const { token } = lease
    const path = `/connect/${lease.id}${CONFIG_MAPS}`
    const post = (body: string) => ({ token, headers: JSON_TYPE, body })
    const long = 'a'.repeat(2_000_000)
    const statuses = await expectNoStall([
      ['keys', 'POST', path, post(JSON.stringify(configMap('keys', { data: fields(50_000, (i) => [`k${i}`, 'v']) })))],
      ['a large answer', 'GET', path, { token }],
      ['a body that is too large', 'POST', path, post(' '.repeat(10_000_000))],
      ['a long selector', 'GET', `${path}?labelSelector=${'a,'.repeat(400_000)}a`, { token }],
      ['a long path', 'GET', `/connect/${lease.id}/${'pods/'.repeat(400_000)}`, { token }],
      [
        'a long path of a tunnel',
        'GET',
        `/connect/${lease.id}/${'pods/'.repeat(400_000)}`,
        { token, headers: { connection: 'Upgrade', upgrade: 'websocket' } },
      ],
      ['slashes', 'GET', `${'/'.repeat(2_000_000)}x`, { token: 'wrong' }],
      ['a long lease name', 'GET', `/connect/${long}/api`, { token }],
      ['a long token', 'GET', path, { token: `${long}.a.a` }],
      [
        'many headers',
        'GET',
        path,
        { token, headers: fields(100_000, (i) => [`h${i}`, 'v']) as Record<string, string> },
      ],
      ['a long list of hop-by-hop headers', 'GET', path, { token, headers: { connection: 'a,'.repeat(1_000_000) } }],
      ['a long list of subprotocols', 'GET', path, { headers: { 'sec-websocket-protocol': 'a,'.repeat(1_000_000) } }],
    ])
    expect(statuses.slice(0, 3)).toEqual([201, 200, 413])
  })
})
