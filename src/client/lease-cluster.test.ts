import { existsSync, readFileSync, statSync } from 'node:fs'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { ClientClock } from '../../test/support/fakes/client-clock.ts'
import {
  type ScriptedAnswer,
  type ScriptedServer,
  sendJson,
  startScriptedServer,
} from '../../test/support/fakes/scripted-server.ts'
import { inTurn, json } from '../../test/support/harness/cli-bench.ts'
import { createApi } from './api.ts'
import { KobeError } from './errors.ts'
import { leaseCluster, leaseWith } from './lease-cluster.ts'
import type { LeaseClusterOptions } from './request-lease.ts'

const ID = 'lease-aabbccddeeff'
const PENDING = { id: ID, phase: 'Pending', profile: 'ci', queue_position: 2, reason: 'AllLeased' }
const inOneHour = new Date(Date.now() + 3_600_000).toISOString()
const BOUND = {
  id: ID,
  phase: 'Bound',
  profile: 'ci',
  cluster_name: 'c-1',
  kubeconfig: 'K',
  ttl: '1h',
  expires_at: inOneHour,
}

let server: ScriptedServer
let clock: ClientClock
let answers: Record<string, ScriptedAnswer>

beforeEach(async () => {
  clock = new ClientClock()
  answers = {
    [`POST /v1/leases`]: (_, response) => sendJson(response, 202, PENDING),
    [`GET /v1/leases/${ID}`]: (_, response) => sendJson(response, 200, BOUND),
    [`DELETE /v1/leases/${ID}`]: (_, response) => response.writeHead(204).end(),
    [`POST /v1/leases/${ID}/heartbeat`]: (_, response) => sendJson(response, 200, { id: ID, phase: 'Bound' }),
    [`PATCH /v1/leases/${ID}`]: (_, response) => sendJson(response, 200, { expires_at: inOneHour }),
  }
  server = await startScriptedServer((request, response) => {
    const answer = answers[`${request.method} ${request.path}`]
    return answer === undefined ? sendJson(response, 404, { error: 'Not found' }) : answer(request, response)
  })
})
afterEach(() => server.close())

const lease = (options: Partial<LeaseClusterOptions> = {}) =>
  leaseWith(createApi({ endpoint: server.url, source: 'the test' }, { clock }), { pool: 'ci', ...options })
const sent = (line: string) => server.requests.filter(({ method, path }) => `${method} ${path}` === line)

/** Resolves with the error; a success fails the test. */
async function failureOf(promise: Promise<unknown>): Promise<KobeError> {
  const error = await promise.then(
    () => undefined,
    (cause: unknown) => cause,
  )
  if (error instanceof KobeError) return error
  throw new Error('a KobeError was expected', { cause: error })
}

describe('a leased cluster', () => {
  test('has a private kubeconfig file that its release removes, and is released only once', async () => {
    const cluster = await leaseCluster({ pool: 'ci', endpoint: server.url, token: 't', ttl: '1h', name: 'mine' })
    expect(readFileSync(cluster.kubeconfigPath, 'utf8')).toBe('K')
    expect(statSync(cluster.kubeconfigPath).mode & 0o777).toBe(0o600)
    expect(cluster).toMatchObject({ id: ID, pool: 'ci', clusterName: 'c-1', kubeconfig: 'K' })
    expect(JSON.parse(sent('POST /v1/leases')[0]?.body ?? '')).toMatchObject({
      profile: 'ci',
      ttl: '1h',
      alias: 'mine',
      idle_timeout: '2m',
      idempotencyKey: expect.stringMatching(/^kobe-[0-9a-f]{32}$/),
    })
    await Promise.all([cluster.release(), cluster[Symbol.asyncDispose]()])
    expect(existsSync(cluster.kubeconfigPath)).toBe(false)
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
  })

  test('a lease that is gone already is released', async () => {
    const cluster = await lease()
    answers[`DELETE /v1/leases/${ID}`] = (_, response) => sendJson(response, 404, { reason: 'lease_not_found' })
    await cluster.release()
  })

  test('sends heartbeats, and says once that they fail, until they succeed again', async () => {
    const troubles: KobeError[] = []
    let failing = 2
    answers[`POST /v1/leases/${ID}/heartbeat`] = (_, response) => {
      failing -= 1
      sendJson(response, failing < 0 ? 200 : 503, { id: ID, phase: 'Bound', error: 'later' })
    }
    const cluster = await lease({ idleTimeout: '1s', onTrouble: (error) => troubles.push(error) })
    await clock.advance(1_500)
    expect(sent(`POST /v1/leases/${ID}/heartbeat`)).toHaveLength(4)
    await cluster.release()
    expect(troubles.map(({ status }) => status)).toEqual([503])
  })

  test('says when the lease has ended, and sends nothing more', async () => {
    answers[`POST /v1/leases/${ID}/heartbeat`] = (_, response) =>
      sendJson(response, 409, { error: 'The lease has ended', reason: 'lease_ended' })
    const ended = Promise.withResolvers<KobeError>()
    const cluster = await lease({ idleTimeout: '1s', onEnded: ended.resolve })
    await clock.advance(10_000)
    expect((await ended.promise).reason).toBe('lease_ended')
    await cluster.release()
    expect(sent(`POST /v1/leases/${ID}/heartbeat`)).toHaveLength(1)
  })

  describe('at the end of its scope', () => {
    const VERSION = `GET /connect/${ID}/version`
    const LOST = { id: ID, phase: 'Released', reason: 'InstanceVanished', message: 'cluster c-1 is lost: evicted' }
    beforeEach(() => {
      const kubeconfig = `  server: "${server.url}/connect/${ID}"\n  token: "guest"\n`
      answers[`GET /v1/leases/${ID}`] = json(200, { ...BOUND, kubeconfig })
    })

    test('rejects with the cause of a loss that the operator notices a moment later, and is released', async () => {
      const cluster = await lease()
      answers[VERSION] = json(502, {})
      answers[`GET /v1/leases/${ID}`] = inTurn(json(200, BOUND), json(200, LOST))
      const error = await failureOf(Promise.resolve(cluster[Symbol.asyncDispose]()))
      expect(error).toMatchObject({ code: 'ended', why: LOST.message })
      expect(cluster.signal.reason).toBe(error)
      expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
      expect(existsSync(cluster.kubeconfigPath)).toBe(false)
    })

    test('passes if the cluster comes back, or if Kobe cannot be asked', async () => {
      const troubles: unknown[] = []
      const cluster = await lease({ onTrouble: ({ why }) => troubles.push(why) })
      answers[VERSION] = inTurn(json(502, {}), json(502, {}), json(200, {}))
      answers[`GET /v1/leases/${ID}`] = json(200, { ...BOUND, ready: false, message: 'OOMKilled' })
      await cluster.check()
      expect(troubles).toEqual(['OOMKilled'])
      expect(sent(VERSION).map(({ headers }) => headers.authorization)).toEqual(Array(3).fill('Bearer guest'))
      answers[VERSION] = answers[`GET /v1/leases/${ID}`] = json(503, {})
      await cluster[Symbol.asyncDispose]()
      expect(cluster.signal.aborted).toBe(false)
    })
  })

  test.each([
    [400, 'extension_budget_exhausted'],
    [403, 'pool_forbidden'],
  ])(
    'is extended by its TTL before it expires; a %i is reported once and the cluster stays',
    async (status, reason) => {
      const soon = new Date(Date.now() + 1_000).toISOString()
      answers[`GET /v1/leases/${ID}`] = (_, response) =>
        sendJson(response, 200, { ...BOUND, ttl: '5s', expires_at: soon })
      answers[`PATCH /v1/leases/${ID}`] = (_, response) => sendJson(response, status, { error: 'Refused', reason })
      const troubles: KobeError[] = []
      const cluster = await lease({ idleTimeout: '1s', onTrouble: (error) => troubles.push(error) })
      await clock.advance(1_000)
      expect(sent(`POST /v1/leases/${ID}/heartbeat`)).toHaveLength(2)
      await cluster.release()
      expect(sent(`PATCH /v1/leases/${ID}`).map(({ body }) => JSON.parse(body))).toEqual([
        { extend_ttl: '5s', idempotencyKey: `keep-alive ${soon}` },
      ])
      expect(troubles.map(({ reason }) => reason)).toEqual([reason])
    },
  )

  test('is not extended twice if the response to an extension is lost', async () => {
    let expires_at = new Date(Date.now() + 1_000).toISOString()
    answers[`GET /v1/leases/${ID}`] = json(200, { ...BOUND, expires_at })
    answers[`POST /v1/leases/${ID}/heartbeat`] = (_, response) => sendJson(response, 200, { expires_at })
    answers[`PATCH /v1/leases/${ID}`] = (request) => {
      expires_at = inOneHour
      request.cut()
    }
    const cluster = await lease()
    await clock.advance(4_000)
    await cluster.release()
    expect(sent(`PATCH /v1/leases/${ID}`)).toHaveLength(1)
    expect(cluster.expiresAt).toBe(inOneHour)
  })

  test('notices the end of its lease within 5 s, long before the first heartbeat', async () => {
    const ended = Promise.withResolvers<KobeError>()
    const cluster = await lease({ onEnded: ended.resolve })
    answers[`GET /v1/leases/${ID}`] = json(200, { ...BOUND, phase: 'Expired', message: 'its time is over' })
    await clock.advance(5_000)
    expect(await ended.promise).toMatchObject({ code: 'ended', why: 'its time is over' })
    expect(sent(`POST /v1/leases/${ID}/heartbeat`)).toHaveLength(0)
    await cluster.release()
  })
})

describe('the request for a lease', () => {
  test('gives up soon on a server that resets every connection', async () => {
    server.answer((request) => request.cut())
    const fix = expect.stringMatching(/^a lease may have been created.* ends after 2m without use/)
    expect(await failureOf(lease())).toMatchObject({ code: 'unreachable', fix })
    expect(server.requests.map(({ method }) => method).join(' ')).toBe('POST POST POST POST POST DELETE DELETE')
  })

  test.each([502, 503, 504])(
    'outlasts a %i from an ingress at every step, with one idempotency key',
    async (status) => {
      for (const [line, answer] of Object.entries(answers)) {
        answers[line] = (request, response) =>
          sent(line).length === 1 ? response.writeHead(status).end('no upstream') : answer(request, response)
      }
      const retried: unknown[] = []
      await (await lease({ onRetry: (error) => retried.push(error.status) })).release()
      expect(retried).toEqual([status])
      const [first, second] = sent('POST /v1/leases')
      expect(second?.body).toBe(first?.body)
      expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(2)
    },
  )

  test('is repeated with the same key where the server asks for that', async () => {
    let refusals = 1
    answers['POST /v1/leases'] = (_, response) => {
      refusals -= 1
      if (refusals < 0) sendJson(response, 202, PENDING)
      else sendJson(response, 503, { error: 'busy', reason: 'admission_busy' }, { 'retry-after': '0.01' })
    }
    await (await lease()).release()
    const keys = sent('POST /v1/leases').map(({ body }) => JSON.parse(body).idempotencyKey)
    expect(keys).toHaveLength(2)
    expect(new Set(keys).size).toBe(1)
  })

  test('is repeated after a broken connection, since the key prevents a second lease', async () => {
    answers['POST /v1/leases'] = (request, response) =>
      request.index === 0 ? request.cut() : sendJson(response, 202, PENDING)
    await (await lease()).release()
    expect(sent('POST /v1/leases')).toHaveLength(2)
  })

  test.each([
    [429, 'quota_exhausted'],
    [403, 'pool_forbidden'],
    [422, 'cleanup_mode_unsupported'],
  ])('a %i %s is final', async (status, reason) => {
    answers['POST /v1/leases'] = (_, response) => sendJson(response, status, { error: 'no', reason })
    expect(await failureOf(lease())).toMatchObject({ code: 'refused', status, reason })
    expect(sent('POST /v1/leases')).toHaveLength(1)
  })
})

describe('waiting', () => {
  test('reports position and reason, and outlasts a restart of the server', async () => {
    const turns: ScriptedAnswer[] = [
      (_, response) => sendJson(response, 200, PENDING),
      (request) => request.cut(),
      (_, response) => sendJson(response, 503, { error: 'starting', reason: 'starting' }),
    ]
    answers[`GET /v1/leases/${ID}`] = (request, response) =>
      (turns.shift() ?? (() => sendJson(response, 200, BOUND)))(request, response)
    const places: unknown[] = []
    const cluster = await lease({ onWaiting: ({ queue_position, reason }) => places.push([queue_position, reason]) })
    expect(places).toEqual([[2, 'AllLeased']])
    await cluster.release()
  })

  test.each([
    ['its time is over', { waitTimeoutMs: 1 }, 'timeout'],
    ['the lease ends', {}, 'ended'],
  ] as const)('a request is given up when %s', async (_title, options, code) => {
    const phase = code === 'ended' ? 'Expired' : 'Pending'
    answers[`GET /v1/leases/${ID}`] = (_, response) => sendJson(response, 200, { ...PENDING, phase })
    expect((await failureOf(lease(options))).code).toBe(code)
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
  })

  test('polls once a second if the server does not long-poll', async () => {
    answers[`GET /v1/leases/${ID}`] = (_, response) => sendJson(response, 200, PENDING)
    await failureOf(lease({ waitTimeoutMs: 1_500 }))
    expect(sent(`GET /v1/leases/${ID}`)).toHaveLength(2)
  })

  test('a request is given up when its signal aborts', async () => {
    const abort = new AbortController()
    answers[`GET /v1/leases/${ID}`] = () => abort.abort(new Error('enough'))
    await expect(lease({ signal: abort.signal })).rejects.toThrow('enough')
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
  })

  test('an abort during the request waits for the response, which has the ID to release', async () => {
    const abort = new AbortController()
    answers['POST /v1/leases'] = (_, response) => {
      abort.abort(new Error('enough'))
      sendJson(response, 202, PENDING)
    }
    await expect(lease({ signal: abort.signal })).rejects.toThrow('enough')
    expect(sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
  })
})

test('an unknown option gives a warning, and the lease is made all the same', async () => {
  const warnings: string[] = []
  const collect = ({ message }: Error) => warnings.push(message)
  process.on('warning', collect)
  onTestFinished(() => {
    process.off('warning', collect)
  })
  const options = { pool: 'ci', endpoint: server.url, token: 't', waitTimeout: 5 }
  await using cluster = await leaseCluster(options)
  expect(cluster.id).toBe(ID)
  await expect
    .poll(() => warnings.filter((text) => text.startsWith('leaseCluster')), { timeout: 10_000 })
    .toEqual(['leaseCluster ignores the unknown option waitTimeout; did you mean waitTimeoutMs?'])
})
