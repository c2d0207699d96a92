import { expect, test } from 'vitest'
import { createHttpWorld } from '../../../../test/support/harness/http-world.ts'

test('a wildcard covers a pool with containers only for the local administrator', async () => {
  await using world = await createHttpWorld()
  const embedded = { isolation: 'process', storage: 'memory', workloads: 'containers' } as const
  await world.pool('real', { spec: { backend: { type: 'embedded', embedded } } })
  const patterns = { all: '*', prefix: 'real*', named: 'real', 'local-admin': '*' }
  for (const [name, pattern] of Object.entries(patterns)) await world.policy(name, name, { pools: [pattern] })
  await world.synced()
  const lease = (token: string) =>
    world.call('POST', '/v1/leases', { pool: 'real' }, { authorization: `Bearer ${token}` })
  for (const token of ['all', 'prefix'])
    expect(await lease(token)).toMatchObject({ status: 403, body: { detail: expect.stringContaining('must name it') } })
  for (const token of ['named', 'local-admin']) expect((await lease(token)).status).toBe(202)
})
