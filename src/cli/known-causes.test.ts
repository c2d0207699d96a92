/** A hint follows the cause that Kobe knows, and a client keeps its word about waiting. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { inTurn, json, startCliBench } from '../../test/support/harness/cli-bench.ts'

const FIRST = 'lease-aaaaaaaaaaaa'
const SECOND = 'lease-bbbbbbbbbbbb'
const pending = (id: string) => ({ id, phase: 'Pending', profile: 'ci', reason: 'Warming' })
const NO_CONTENT = json(204, undefined)

test('a forbidden pool whose name is a command is still a matter of access', async () => {
  await using bench = await startCliBench({
    'POST /v1/leases': json(403, { error: 'Not allowed', reason: 'pool_forbidden', detail: 'Your policy allows: ci' }),
  })
  expect((await bench.kobe('lease', 'release')).stderr).toMatch(
    /Your policy allows: ci\n +fix: ask for an AccessPolicy.*`kobe release`/s,
  )
})

test.each([
  [[], 'lists no pools. Ask an administrator'],
  [['ci-*'], 'allows only ci-*. Ask an administrator'],
  [['*'], 'Apply a ClusterPool'],
])('no pools under a rule for %j', async (pools, hint) => {
  await using bench = await startCliBench({
    'GET /v1/pools': json(200, []),
    'GET /v1/status': json(200, { auth: { sessions: [{ pools }] } }),
  })
  expect((await bench.kobe('pools')).stderr).toContain(hint)
})

test('a timeout on a pool whose addon does not start advises to fix the addon', async () => {
  await using bench = await startCliBench({
    'POST /v1/leases': json(202, pending(FIRST)),
    [`GET /v1/leases/${FIRST}`]: json(200, pending(FIRST)),
    [`DELETE /v1/leases/${FIRST}`]: NO_CONTENT,
    'GET /v1/pools/ci': json(200, { name: 'ci', notice: { reason: 'AddonNotStarted', message: 'addon db' } }),
  })
  expect((await bench.kobe('with-lease', 'ci', '--wait-timeout=3s', '--', 'true')).stderr).toContain('fix the addon')
})

test.each([
  ['is withdrawn', NO_CONTENT, 'it stays in the queue'],
  ['cannot be withdrawn', json(403, { error: 'No' }), 'so it ends in a minute'],
])('after --wait-timeout, the promise to wait %s', async (_, answer, advice) => {
  await using bench = await startCliBench({
    'POST /v1/leases': json(202, pending(FIRST)),
    [`GET /v1/leases/${FIRST}`]: json(200, pending(FIRST)),
    [`DELETE /v1/leases/${FIRST}/waiter`]: answer,
  })
  expect(await bench.kobe('lease', 'ci', '--wait-timeout=3s')).toMatchObject({
    code: 5,
    stderr: expect.stringContaining(advice),
  })
  expect(bench.bodyOf('POST /v1/leases')['awaited']).toBe(true)
  expect(bench.sent(`DELETE /v1/leases/${FIRST}/waiter`)).toHaveLength(1)
})

test('--no-wait promises nothing', async () => {
  await using bench = await startCliBench({ 'POST /v1/leases': json(202, pending(FIRST)) })
  await bench.kobe('lease', 'ci', '--no-wait')
  expect(bench.bodyOf('POST /v1/leases')).not.toHaveProperty('awaited')
})

test.each([
  [6, 0, 2],
  [1, 4, 1],
])(
  'a request that is gone after a suspension of %i minutes exits with %i after %i requests',
  async (minutes, code, requests) => {
    vi.useFakeTimers({ toFake: ['Date'] })
    onTestFinished(() => {
      vi.useRealTimers()
    })
    await using bench = await startCliBench({
      'POST /v1/leases': inTurn(json(202, pending(FIRST)), json(202, pending(SECOND))),
      [`GET /v1/leases/${FIRST}`](request, response) {
        vi.setSystemTime(Date.now() + minutes * 60_000)
        return json(404, { error: 'Lease not found', reason: 'lease_not_found' })(request, response)
      },
      [`GET /v1/leases/${SECOND}`]: json(200, { ...pending(SECOND), phase: 'Bound', kubeconfig: 'K' }),
    })
    expect((await bench.kobe('lease', 'ci', '--print')).code).toBe(code)
    expect(bench.sent('POST /v1/leases')).toHaveLength(requests)
  },
)

test.each([
  [
    '--identity=bot',
    ['shared'],
    'Found 1 active lease of identity bot in pool shared.',
    'Other pools were not searched',
  ],
  ['--team=bost', ['shared'], 'Found no active lease of team bost in pool shared.', 'rule covers only shared'],
  ['--team=bots', ['*'], 'Found 1 active lease of team bots in pool shared.', 'all the pools that your'],
])('purge %s under a rule for %j says for whom and where it has looked', async (holder, pools, found, limit) => {
  await using bench = await startCliBench({
    'GET /v1/leases': json(200, [{ ...pending(FIRST), profile: 'shared', requester: 'bot', team: 'bots' }]),
    'GET /v1/status': json(200, { auth: { sessions: [{ pools }] }, pools: [{ name: 'shared' }] }),
    [`DELETE /v1/leases/${FIRST}`]: NO_CONTENT,
  })
  const { code, stderr } = await bench.kobe('purge', holder, '--yes')
  expect(code).toBe(0)
  for (const text of [found, limit]) expect(stderr).toContain(text)
  expect(stderr).not.toContain('Nothing to do')
  expect(JSON.parse((await bench.kobe('purge', holder, '--yes', '-o', 'json')).stdout).searchedPools).toEqual([
    'shared',
  ])
})
