import { expect, test } from 'vitest'
import { inTurn, json, startCliBench } from '../../../../test/support/harness/cli-bench.ts'

const ID = 'lease-aabbccddeeff'
const BOUND = { id: ID, phase: 'Bound', profile: 'ci', alias: 'dev' }

test.each([
  ['extend', ID],
  ['lease', 'ci', '--name', 'dev', '--ensure', '--no-wait'],
])('%s repeats an extension whose answer was lost, with the same key', async (...argv) => {
  await using bench = await startCliBench({
    'GET /v1/leases': json(200, [BOUND]),
    [`PATCH /v1/leases/${ID}`]: inTurn((request) => request.cut(), json(200, { expires_at: '2030-01-01T00:00:00Z' })),
  })
  expect((await bench.kobe(...argv, '--ttl', '1h')).code).toBe(0)
  const [first, ...others] = bench.sent(`PATCH /v1/leases/${ID}`).map(({ body }) => JSON.parse(body))
  expect(first).toEqual({ extend_ttl: '1h', idempotencyKey: expect.any(String) })
  expect(others).toEqual([first])
})
