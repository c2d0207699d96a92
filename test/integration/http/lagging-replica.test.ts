/** A client learns of its lease from one replica, and uses it through another whose watches lag. */

import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { TOKEN } from '../../support/harness/http-world.ts'
import { createConnectPki, startConnect } from './connect-fixture.ts'

beforeAll(createConnectPki)

/** The second replica has seen the lease as Pending, and nothing since. */
async function boundElsewhere() {
  const fixture = await startConnect()
  onTestFinished(fixture.close)
  const { world } = fixture
  const { id } = (await world.call('POST', '/v1/leases', { profile: 'p' })).body
  world.kube.replica = () => ({
    ...world.kube,
    watch: (type, options) => world.kube.watch({ ...type, plural: 'nothing' }, options),
  })
  const via = await fixture.replica()
  await world.bind(id)
  const { kubeconfig } = (await world.call('GET', `/v1/leases/${id}?wait=10s`)).body
  return { world, send: fixture.send, via, lease: { id, token: parse(kubeconfig).users[0].user.token } }
}

test('the kubeconfig works', async () => {
  const { send, via, lease } = await boundElsewhere()
  expect(await (await send(lease, '/api', { via })).text()).toBe('{}')
})

test('the lease can be extended', async () => {
  const { send, via, lease } = await boundElsewhere()
  const answer = await send(lease, `/v1/leases/${lease.id}`, {
    via,
    dropPath: true,
    method: 'PATCH',
    token: TOKEN,
    headers: { 'content-type': 'application/json' },
    body: Buffer.from(JSON.stringify({ extend_ttl: '10m' })),
  })
  expect(answer.response.statusCode, await answer.text()).toBe(200)
})

test('a token that another replica has just replaced works, and from then on the old one does not', async () => {
  const fixture = await startConnect()
  onTestFinished(fixture.close)
  const { world, send } = fixture
  const old = await fixture.boundLease()
  world.kube.replica = () => ({
    ...world.kube,
    watch: (type, options) => world.kube.watch({ ...type, plural: 'nothing' }, options),
  })
  const via = await fixture.replica()
  const { kubeconfig } = (await world.call('POST', `/v1/leases/${old.id}/token`)).body
  const statusOf = async (token: string) => (await send({ ...old, token }, '/api', { via })).response.statusCode
  expect([await statusOf(parse(kubeconfig).users[0].user.token), await statusOf(old.token)]).toEqual([200, 401])
})

test('an alias names a lease that the cache does not have yet', async () => {
  const { world, send, via, lease } = await boundElsewhere()
  const { id } = (await world.call('POST', '/v1/leases', { profile: 'p', alias: 'new' })).body
  const answer = await send(lease, '/v1/leases/new', { via, dropPath: true, token: TOKEN })
  expect(JSON.parse(await answer.text())).toMatchObject({ id })
})
