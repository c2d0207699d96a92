import { expect, test } from 'vitest'
import { createHttpWorld } from '../../../../test/support/harness/http-world.ts'
import { CLUSTER_INSTANCES } from '../../../api/v1alpha1/resources.ts'
import { refOf } from '../../../kube/client/request-path.ts'

test('each verb is granted on its own, and only for the pools of the rule', async () => {
  await using world = await createHttpWorld()
  await world.policy('viewer', 'viewer', { pools: ['a'], quarantine: ['view'] })
  await world.policy('admin', 'admin', { pools: ['a'], quarantine: ['view', 'retry', 'release'] })
  for (const pool of ['a', 'b']) {
    await world.pool(pool)
    const body = { status: { phase: 'Quarantined' } }
    await world.kube.patch(
      CLUSTER_INSTANCES,
      refOf(await world.instance(pool, 1)),
      { type: 'merge', body },
      { subresource: 'status' },
    )
  }
  await world.instance('a', 2)
  await world.synced()
  const as = (token: string) => ({ authorization: `Bearer ${token}` })
  const release = async (token: string, member: string, reason = 'wiped') =>
    (await world.call('POST', `/v1/quarantine/${member}/release`, { reason }, as(token))).status

  expect((await world.call('GET', '/v1/quarantine')).status).toBe(403)
  expect((await world.call('GET', '/v1/quarantine', undefined, as('viewer'))).body).toMatchObject([
    { name: 'pool-a-1', pending: false },
  ])
  expect((await world.call('POST', '/v1/quarantine/pool-a-1/retry', undefined, as('viewer'))).status).toBe(403)
  expect((await world.call('POST', '/v1/quarantine/pool-a-1/retry', undefined, as('admin'))).status).toBe(409)
  expect(await release('viewer', 'pool-a-1')).toBe(403)
  expect(await release('admin', 'pool-b-1')).toBe(404)
  expect(await release('admin', 'pool-a-2')).toBe(404)
  expect(await release('admin', 'pool-a-1', ' ')).toBe(422)
  expect(await release('admin', 'pool-a-1')).toBe(202)
  expect(world.logs.filter(({ fields }) => fields['audit'] === 'quarantine.release')).toMatchObject([
    { fields: { audit: 'quarantine.release', policy: 'admin', cluster: 'pool-a-1', reason: 'wiped' } },
  ])
})
