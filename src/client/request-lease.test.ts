/** What `kobe lease` does about a pool in back-off, and about a request whose answer is lost. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { type CliBench, inTurn, json, startCliBench } from '../../test/support/harness/cli-bench.ts'

const ID = 'lease-aabbccddeeff'
const pending = (reason: string) => json(200, { id: ID, profile: 'ci', phase: 'Pending', reason })
const BOUND = json(200, { id: ID, profile: 'ci', phase: 'Bound', kubeconfig: 'kind: Config' })
const failing = (failures: number, inSeconds: number, over: object = { failing: 'no disk' }) =>
  json(200, {
    name: 'ci',
    phase: 'Failing',
    ready: 0,
    backoff: { failures, lastFailure: 'no disk', nextAttemptAt: new Date(Date.now() + inSeconds * 1000).toISOString() },
    ...over,
  })

let bench: CliBench
beforeEach(async () => {
  bench = await startCliBench({
    'POST /v1/leases': json(202, { id: ID, profile: 'ci', phase: 'Pending' }),
    [`GET /v1/leases/${ID}`]: inTurn(pending('Backoff'), pending('Warming'), pending('Backoff'), BOUND),
    [`DELETE /v1/leases/${ID}`]: json(204, undefined),
  })
})
afterEach(() => bench[Symbol.asyncDispose]())

const lease = (...options: string[]) => bench.kobe('lease', 'ci', '--print', ...options)
const polls = () => bench.sent(`GET /v1/leases/${ID}`).length

describe('a pool in back-off', () => {
  test('is waited for if its next attempt falls within the timeout', async () => {
    bench.answers['GET /v1/pools/ci'] = failing(6, 20)
    expect(await lease('--wait-timeout=5m')).toMatchObject({ code: 0 })
    expect(bench.bodyOf('POST /v1/leases')).toMatchObject({ wait_seconds: expect.toSatisfy((left) => left > 290) })
  })

  test.each([
    ['with an error', { failing: 'no disk' }],
    ['by a timeout', {}],
  ])('ends the wait with 8 once that attempt has failed %s', async (_how, over) => {
    bench.answers['GET /v1/pools/ci'] = inTurn(failing(6, 20, over), failing(6, -1, over), failing(7, 120, over))
    expect(await lease('--wait-timeout=5m')).toMatchObject({ code: 8, stderr: expect.stringContaining('no disk') })
    expect([polls(), bench.sent(`DELETE /v1/leases/${ID}`).length]).toEqual([3, 1])
  })

  test.each([[[]], [['--wait-timeout=10s']]])('is not waited for with the options %j', async (options) => {
    bench.answers['GET /v1/pools/ci'] = failing(6, 60)
    expect([(await lease(...options)).code, polls()]).toEqual([8, 1])
  })

  test.each(['pool_exhausted', 'capacity_blocked'])('that refuses with %s is described in words', async (reason) => {
    bench.answers['POST /v1/leases'] = json(503, { error: 'no', detail: 'phase=Failing', reason })
    bench.answers['GET /v1/pools/ci'] = failing(6, 60)
    const { code, stderr } = await lease()
    expect(code).toBe(8)
    expect(stderr).toMatch(/why: 6 members in a row have failed, the last one no disk; the next attempt is in/)
  })
})

test('a request whose answers are all lost is released by its idempotency key', async () => {
  bench.server.answer((request, response) =>
    request.method === 'POST' ? request.cut() : response.writeHead(204).end(),
  )
  const { code, stderr } = await lease()
  expect([code, stderr]).toEqual([6, expect.stringContaining('which was released again')])
  const [first] = bench.server.requests
  const { idempotencyKey } = JSON.parse(first?.body ?? '')
  expect(bench.sent(`DELETE /v1/lease-requests/${idempotencyKey}`)).toHaveLength(1)
})
