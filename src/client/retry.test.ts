import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { ClientClock } from '../../test/support/fakes/client-clock.ts'
import { type ScriptedAnswer, sendJson, startScriptedServer } from '../../test/support/fakes/scripted-server.ts'
import { type CliBench, inTurn, json, startCliBench } from '../../test/support/harness/cli-bench.ts'
import { type CallOptions, createApi } from './api.ts'
import { leaseCluster } from './lease-cluster.ts'
import { systemClock } from './retry.ts'

const ID = 'lease-aabbccddeeff'
const OK = json(200, [])
const cut: ScriptedAnswer = (request) => request.cut()
const gateway: ScriptedAnswer = (_, response) => response.writeHead(502).end('no upstream')
const refusal =
  (status: number, reason?: string, retryAfter?: string): ScriptedAnswer =>
  (_, response) =>
    sendJson(response, status, { error: 'not now', reason }, retryAfter ? { 'retry-after': retryAfter } : {})
const times = (count: number, answer: ScriptedAnswer): ScriptedAnswer[] => Array(count).fill(answer)

let bench: CliBench
let clock: ClientClock
beforeEach(async () => {
  bench = await startCliBench({})
  clock = new ClientClock()
})
afterEach(() => bench[Symbol.asyncDispose]())

const api = (endpoint = bench.server.url) => createApi({ endpoint, source: 'the test' }, { clock })
const read = (options?: CallOptions) => api().call('listPools', {}, options)
const extend = (endpoint?: string) =>
  api(endpoint).call('extendLease', { params: { id: ID }, body: { extend_ttl: '1h' } })

async function closedPort(): Promise<string> {
  await using server = await startScriptedServer(OK)
  return server.url
}

describe('a read', () => {
  test.each([
    ['a starting server', refusal(503, 'starting', '1')],
    ['a rate limit', refusal(429, 'rate_limited', '1')],
    ['a host API that is down', refusal(503, 'kubernetes_unavailable', '1')],
    ['an ingress without an upstream', gateway],
  ])('is retried for 30 s after %s', async (_title, answer) => {
    bench.server.answer(inTurn(...times(8, answer), OK))
    expect(await read()).toEqual([])
    bench.server.answer(answer)
    const startedAt = clock.now()
    await expect(read()).rejects.toMatchObject({ code: 'refused' })
    expect(clock.now() - startedAt).toBeGreaterThan(26_000)
    expect(clock.now() - startedAt).toBeLessThan(30_001)
  })

  test.each([
    ['a reset connection', cut, { code: 'unreachable' }],
    ['a 500', refusal(500, 'internal'), { code: 'refused', status: 500 }],
  ])('is retried four times within 3 s after %s', async (_title, answer, error) => {
    bench.server.answer(answer)
    await expect(read()).rejects.toMatchObject(error)
    expect(bench.server.requests).toHaveLength(5)
    expect(clock.now()).toBeLessThan(3_000)
  })

  test.each([
    [404, 'pool_not_found'],
    [429, 'quota_exhausted'],
    [503, 'pool_exhausted'],
    [503, 'cluster_unreachable'],
  ])('is not retried after %i %s', async (status, reason) => {
    bench.server.answer(refusal(status, reason, '1'))
    await expect(read({ expectServer: true })).rejects.toMatchObject({ reason })
    expect(bench.server.requests).toHaveLength(1)
  })

  test('is not retried after a wrong scheme, or with a patience of 0', async () => {
    await expect(api(bench.server.url.replace('http:', 'https:')).call('listPools', {})).rejects.toMatchObject({
      code: 'unreachable',
      why: expect.stringContaining('EPROTO'),
    })
    bench.server.answer(gateway)
    await expect(read({ patienceMs: 0 })).rejects.toMatchObject({ code: 'refused', status: 502 })
    expect(clock.now()).toBe(0)
  })

  test.each([
    ['seconds', () => '15'],
    ['a date', () => new Date(Date.now() + 19_000).toUTCString()],
  ])('waits as long as Retry-After says in %s', async (_title, header) => {
    bench.server.answer(inTurn(refusal(503, undefined, header()), OK))
    await read()
    expect(clock.now()).toBeGreaterThanOrEqual(15_000)
  })

  test('fails at once if Retry-After exceeds the patience', async () => {
    bench.server.answer(refusal(429, 'rate_limited', '600'))
    await expect(read()).rejects.toMatchObject({ retryAfterSeconds: 600 })
    expect(clock.now()).toBe(0)
  })

  test('stops when its signal aborts during a pause', async () => {
    bench.server.answer(refusal(503, 'starting', '9'))
    const abort = new AbortController()
    const realTime = createApi({ endpoint: bench.server.url, source: 'the test' }, { onRetry: () => abort.abort() })
    await expect(realTime.call('listPools', {}, { signal: abort.signal })).rejects.toThrow('aborted')
    expect(bench.server.requests).toHaveLength(1)
  })
})

describe('a write that is not idempotent', () => {
  test.each([
    ['a reset connection', cut],
    ['a 502 of an ingress', gateway],
    ['a 500', refusal(500, 'internal')],
    ['a host API that did not answer', refusal(503, 'kubernetes_unavailable', '1')],
  ])('is not repeated after %s, and says that it may have taken effect', async (_title, answer) => {
    bench.server.answer(answer)
    const failure = { fix: expect.stringContaining('may have taken effect') }
    await expect(extend()).rejects.toMatchObject(failure)
    await expect(api().call('createLease', { body: { profile: 'ci' } })).rejects.toMatchObject(failure)
    expect(bench.server.requests).toHaveLength(2)
  })

  test('is repeated if the server has not acted on it', async () => {
    bench.server.answer(inTurn(refusal(503, 'starting', '1'), refusal(409, 'conflict_retryable'), OK))
    await extend()
    expect(bench.server.requests).toHaveLength(3)
    const before = clock.now()
    await expect(extend(await closedPort())).rejects.toMatchObject({ fix: expect.stringContaining('kobe up') })
    expect(clock.now()).toBeGreaterThan(before)
  })
})

describe('the CLI', () => {
  const RECEIPT = { id: ID, state: 'verified', message: 'gone', acknowledged: true, receipt: { checks: [] } }
  const kobe = (...argv: string[]) => bench.kobeWith({ clock }, ...argv)

  test.each([
    ['list', 'GET /v1/leases', []],
    ['pools', 'GET /v1/pools', []],
    ['cluster list', 'GET /v1/clusters', { clusters: [] }],
    ['node status', 'GET /v1/operations', { operations: [] }],
  ])('retries `kobe %s` and says why', async (command, route, body) => {
    bench.answers[route] = inTurn(refusal(503, 'starting', '1'), json(200, body))
    const { code, stderr } = await kobe(...command.split(' '))
    expect([code, stderr]).toEqual([0, expect.stringMatching(/^not now; retrying in 1\.\d s\n/)])
  })

  test.each(['list', 'lease ci', 'wait pool ci'])('fails `kobe %s` within 3 s if nothing listens', async (command) => {
    const { code, stderr } = await kobe(...command.split(' '), '--endpoint', await closedPort())
    expect(stderr).not.toContain('may have been created')
    expect([code, stderr]).toEqual([6, expect.stringMatching(/^kobe: cannot reach Kobe/)])
    expect(clock.now()).toBeLessThan(3_000)
  })

  test.each([ID, 'dev'])('waits for the receipt of %s through an outage, and says why', async (name) => {
    const leases = json(200, [{ id: ID, alias: 'dev', phase: 'Released' }])
    bench.answers['GET /v1/leases'] = inTurn(...times(8, cut), leases)
    bench.answers[`GET /v1/leases/${ID}/receipt`] = inTurn(...times(8, cut), json(200, RECEIPT))
    const { code, stderr } = await kobe('receipt', name, '--wait')
    expect([code, stderr]).toEqual([0, expect.stringMatching(/^cannot reach Kobe at .*; retrying in/)])
  })

  test('ends a wait after 75 s of outage, or at its own timeout with the outage as the cause', async () => {
    const pool = json(200, { name: 'ci', phase: 'ScalingUp' })
    bench.server.answer(inTurn(pool, cut))
    expect((await kobe('wait', 'pool', 'ci')).code).toBe(6)
    expect(clock.now()).toBeGreaterThan(72_000)
    bench.server.answer(inTurn(pool, cut))
    const { code, stderr } = await kobe('wait', 'pool', 'ci', '--timeout', '10s')
    expect([code, stderr]).toEqual([5, expect.stringContaining('why: cannot reach Kobe')])
  })

  test('names the proxy and its delay if Retry-After is too long to wait for', async () => {
    bench.server.answer((_, response) => response.writeHead(503, { 'retry-after': '300' }).end('<html>busy</html>'))
    const { code, stderr } = await kobe('pools')
    expect([code, stderr]).toEqual([6, expect.stringMatching(/why: a proxy at .* asks to retry after 300 s\n/)])
  })

  test.each([
    ['dropped', cut],
    ['replaced by a 502', gateway],
    ['dropped before the server gets busy', inTurn(cut, refusal(503, 'starting', '1'))],
  ])('says that a lease may exist if the response is %s', async (_title, answer) => {
    bench.server.answer(answer)
    const { code, stderr } = await kobe('lease', 'ci', '--name', 'dev', '--wait-timeout', '4s')
    expect([code, stderr]).toEqual([6, expect.stringMatching(/fix: a lease named dev may have been .*kobe release/)])
    expect(stderr).not.toContain('kobe up')
  })

  test('says that a lease may exist after Ctrl-C', async () => {
    bench.server.answer((request) => {
      bench.interrupt.abort()
      request.cut()
    })
    const { code, stderr } = await kobe('lease', 'ci')
    expect([code, stderr]).toEqual([130, expect.stringContaining('a lease may have been created')])
  })

  test('gives no advice about `kobe up` for a named target', async () => {
    await kobe('config', 'set', 'prod', '--endpoint', await closedPort())
    const { code, stderr } = await kobe('pools', '--target', 'prod')
    expect([code, stderr]).toEqual([6, expect.stringContaining('fix: check the network path')])
    expect(stderr).not.toMatch(/kobe up|npm start/)
  })
})

test('a timeout ends every wait for a server that accepts connections and never answers', async () => {
  bench.server.answer(({ method, body }, response) => {
    if (method === 'POST' && body.includes('queued')) sendJson(response, 202, { id: ID, phase: 'Pending' })
  })
  const exitOf = async (command: string) => (await bench.kobeWith({ clock: systemClock }, ...command.split(' '))).code
  const fixOf = (pool: string) =>
    leaseCluster({ pool, endpoint: bench.server.url, token: 't', waitTimeoutMs: 100 }).catch(({ fix }) => fix)
  const startedAt = performance.now()
  const [waits, requests, fixes] = await Promise.all([
    Promise.all(
      ['wait pool ci', 'wait lease dev', `wait lease ${ID}`, 'receipt dev'].map((wait) =>
        exitOf(`${wait} --timeout 1s`),
      ),
    ),
    Promise.all(
      ['lease', 'lease ci', 'lease ci --name a --ensure'].map((lease) => exitOf(`${lease} --wait-timeout 1s`)),
    ),
    Promise.all(['ci', 'queued'].map(fixOf)),
  ])
  expect([waits, requests]).toEqual([
    [5, 5, 5, 5],
    [6, 6, 6],
  ])
  expect(fixes).toEqual([expect.stringContaining('may have been created'), expect.stringContaining(`release ${ID}`)])
  // Two attempts of 5 s; without the timeout, they would take 30 s or more.
  expect(performance.now() - startedAt).toBeLessThan(25_000)
}, 40_000)
