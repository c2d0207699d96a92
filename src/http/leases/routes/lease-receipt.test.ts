import { expect, test } from 'vitest'
import { createHttpWorld } from '../../../../test/support/harness/http-world.ts'
import { renderReceipt } from '../../../core/cleanup/receipt.ts'

test('a receipt is shown to its owner only, and acknowledged only when it is final', async () => {
  await using world = await createHttpWorld({ deps: { supportsVerifiedDestroy: () => true } })
  await world.pool('a')
  await world.policy('other', 'other')
  await world.synced()
  const plain = (await world.call('POST', '/v1/leases', { pool: 'a' })).body.id
  expect((await world.call('GET', `/v1/leases/${plain}/receipt`)).body.reason).toBe('receipt_not_found')

  const { id } = (await world.call('POST', '/v1/leases', { pool: 'a', cleanup_mode: 'VerifiedDestroy' })).body
  const path = `/v1/leases/${id}/receipt`
  const binding = (await world.bind(id)).status!.binding!
  const issue = (state: 'present' | 'absent') => {
    const subjects = [{ subject: 'process', state, how: state }]
    return world.setLeaseStatus(id, {
      teardownReceipt: renderReceipt({ binding, subjects, startedAt: undefined, retryCount: 0 }, 0),
    })
  }
  expect((await world.call('GET', path)).body.state).toBe('active')
  await world.call('DELETE', `/v1/leases/${id}`)
  expect((await world.call('GET', path)).body.state).toBe('destroying')
  const [waited] = await Promise.all([world.call('GET', `${path}?wait=60s`), issue('present')])
  expect(waited.body.state).toBe('quarantined')
  expect((await world.call('POST', `${path}/acknowledge`)).status).toBe(409)

  await issue('absent')
  const other = { authorization: 'Bearer other' }
  expect((await world.call('GET', path, undefined, other)).status).toBe(404)
  expect((await world.call('POST', `${path}/acknowledge`, undefined, other)).status).toBe(404)
  expect((await world.call('POST', `${path}/acknowledge`)).status).toBe(204)
  await world.synced()
  expect((await world.call('GET', path)).body).toMatchObject({ state: 'verified', acknowledged: true })
})

test('100 unacknowledged receipts stop further verified leases of their owner, until one is acknowledged', async () => {
  await using world = await createHttpWorld({ deps: { supportsVerifiedDestroy: () => true } })
  await world.pool('a')
  await world.policy('other', 'other')
  await world.synced()
  const ask = (headers = {}) =>
    world.call('POST', '/v1/leases', { pool: 'a', cleanup_mode: 'VerifiedDestroy' }, headers)
  let id = ''
  for (let count = 0; count < 100; count += 1) {
    id = (await ask()).body.id
    const binding = (await world.bind(id)).status!.binding!
    const subjects = [{ subject: 'process', state: 'absent', how: 'gone' }] as const
    const teardownReceipt = renderReceipt({ binding, subjects, startedAt: undefined, retryCount: 0 }, 0)
    await world.setLeaseStatus(id, { phase: 'Released', teardownReceipt })
  }
  await world.synced()
  expect(await ask()).toMatchObject({ status: 429, body: { reason: 'receipts_unacknowledged' } })
  expect((await ask({ authorization: 'Bearer other' })).status).toBe(202)
  expect((await world.call('POST', '/v1/leases', { pool: 'a' })).status).toBe(202)
  await world.call('POST', `/v1/leases/${id}/receipt/acknowledge`)
  expect((await ask()).status).toBe(202)
})
