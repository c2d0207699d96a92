/** Commands on a lease that the caller can see only in part, or not at all. */
import { expect, onTestFinished, test } from 'vitest'
import { inTurn, json, startCliBench } from '../../../../test/support/harness/cli-bench.ts'

const ID = 'lease-aabbccddeeff'
const GET = `GET /v1/leases/${ID}`
const NOT_FOUND = json(404, { error: 'Lease not found', reason: 'lease_not_found' })
const OF_ANOTHER = {
  id: ID,
  phase: 'Bound',
  profile: 'ci',
  cluster_name: 'c-1',
  kubeconfig_withheld: 'Only the holder may',
}

async function start(answers: Parameters<typeof startCliBench>[0]) {
  const bench = await startCliBench({ 'GET /v1/leases': json(200, []), ...answers })
  onTestFinished(() => bench[Symbol.asyncDispose]())
  return bench
}

test('a lease that was never seen has not ended', async () => {
  const { kobe } = await start({ [GET]: NOT_FOUND })
  expect(await kobe('wait', 'lease', ID, '--for', 'ended')).toMatchObject({
    code: 4,
    stdout: '',
    stderr: expect.stringContaining('not known to have ended'),
  })
})

test.each([
  ['still covers it', json(200, { name: 'ci' }), 0],
  ['has lost its pool', json(403, { error: 'Not allowed', reason: 'pool_forbidden' }), 3],
])("somebody else's lease disappears, and the caller's rule %s", async (_case, pool, code) => {
  const { kobe } = await start({ [GET]: inTurn(json(200, OF_ANOTHER), NOT_FOUND), 'GET /v1/pools/ci': pool })
  expect((await kobe('wait', 'lease', ID, '--for', 'ended')).code).toBe(code)
})

test("somebody else's lease can be waited for, but a command that needs its kubeconfig is refused at once", async () => {
  const { kobe } = await start({ [GET]: json(200, OF_ANOTHER) })
  expect((await kobe('wait', 'lease', ID)).code).toBe(0)
  const refused = { code: 3, stderr: expect.stringContaining('Only the holder may') }
  expect(await kobe('wait', 'lease', ID, '--kubeconfig', 'k.yaml')).toMatchObject(refused)
  expect(await kobe('save', ID, 'cluster.kobe')).toMatchObject(refused)
})

test('purge releases the other leases of an identity if one is in a forbidden pool, and fails', async () => {
  const leases = [ID, 'lease-2'].map((id) => ({ id, phase: 'Bound', profile: 'ci' }))
  const { kobe } = await start({
    'GET /v1/leases': json(200, leases),
    [`DELETE /v1/leases/${ID}`]: json(403, { error: 'Not allowed', reason: 'pool_forbidden' }),
    'DELETE /v1/leases/lease-2': (_, response) => response.writeHead(204).end(),
  })
  expect(await kobe('purge', '--yes')).toMatchObject({
    code: 3,
    stdout: 'lease-2 released\n',
    stderr: expect.stringContaining(`${ID} was not released`),
  })
})
