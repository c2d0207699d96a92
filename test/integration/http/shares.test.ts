/** One identity takes all that it can of each shared limit, over real connections, and another is still served. */
import { once } from 'node:events'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { TOKEN } from '../../support/harness/http-world.ts'
import { type ConnectFixture, createConnectPki, type Lease, startConnect } from './connect-fixture.ts'

let fixture: ConnectFixture
const opened: ClientRequest[] = []
beforeAll(createConnectPki)
beforeEach(async () => {
  fixture = await startConnect({ leaseRequestsInFlight: 2, bodiesInFlight: 2, waits: 2, proxiedRequests: 2 })
  await fixture.world.policy('other', 'other')
  await fixture.world.synced()
  fixture.guest.handler = (_request, response) => response.flushHeaders()
})
afterEach(async () => {
  for (const one of opened.splice(0)) one.destroy()
  await fixture.close()
})

const OTHER = { authorization: 'Bearer other' }
const UNFINISHED = { 'content-type': 'application/json', 'content-length': '100' }

/** Sends the headers only, and resolves with the status. */
async function open(method: string, path: string, token: string, headers = {}): Promise<number | undefined> {
  const sent = request(`${fixture.running.httpsUrl}${path}`, {
    method,
    ca: fixture.ownCa,
    agent: false,
    headers: { authorization: `Bearer ${token}`, ...headers },
  })
  opened.push(sent.on('error', () => undefined))
  sent.flushHeaders()
  return await new Promise((resolve) => sent.once('response', ({ statusCode }: IncomingMessage) => resolve(statusCode)))
}

const thrice = (send: () => Promise<number | undefined>) => Promise.race([send(), send(), send()])

async function othersLease(): Promise<Lease> {
  const { id } = (await fixture.world.call('POST', '/v1/leases', { pool: 'p' }, OTHER)).body
  await fixture.world.bind(id)
  await fixture.world.synced()
  const { kubeconfig } = (await fixture.world.call('GET', `/v1/leases/${id}`, undefined, OTHER)).body
  return { id, token: /token: "?([^"\s]+)/.exec(kubeconfig)?.[1] ?? '' }
}

test('unfinished lease requests, whose places come free when their client hangs up', async () => {
  const { world } = fixture
  expect(await thrice(() => open('POST', '/v1/leases', TOKEN, UNFINISHED))).toBe(429)
  expect((await world.call('POST', '/v1/leases', { pool: 'p' }, OTHER)).status).toBe(202)
  for (const one of opened) one.destroy()
  await expect.poll(async () => (await world.call('POST', '/v1/leases', { pool: 'p' })).status).toBe(202)
})

test('other unfinished bodies, which do not stop a release', async () => {
  const { id } = await fixture.boundLease()
  expect(await thrice(() => open('PATCH', `/v1/leases/${id}`, TOKEN, UNFINISHED))).toBe(429)
  expect((await fixture.world.call('PATCH', `/v1/leases/${id}`, { extend_ttl: '1m' }, OTHER)).status).toBe(404)
  expect((await fixture.world.call('DELETE', `/v1/leases/${id}`)).status).toBe(204)
})

test('unfinished bodies without a credential', async () => {
  const form = { ...UNFINISHED, 'content-type': 'application/x-www-form-urlencoded' }
  const answered = thrice(() => open('POST', '/client/api', '', form))
  expect(await answered).toBe(429)
  expect(await open('POST', '/nowhere', '', UNFINISHED)).toBe(404)
  expect((await fixture.world.call('POST', '/v1/leases', { pool: 'p' })).status).toBe(202)
})

test('event streams and long polls', async () => {
  const [mine, theirs] = [await fixture.boundLease(), await othersLease()]
  for (const status of [200, 200, 429]) expect(await open('GET', `/v1/leases/${mine.id}/events`, TOKEN)).toBe(status)
  expect(await open('GET', `/v1/leases/${mine.id}?wait=60s`, TOKEN)).toBe(429)
  expect(await open('GET', `/v1/leases/${mine.id}`, TOKEN)).toBe(200)
  expect(await open('GET', `/v1/leases/${theirs.id}/events`, 'other')).toBe(200)
})

test('watches, over all leases of the identity', async () => {
  const [first, second, theirs] = [await fixture.boundLease(), await fixture.boundLease(), await othersLease()]
  const watch = ({ id, token }: Lease) => open('GET', `/connect/${id}/api/v1/pods?watch=1`, token)
  expect([await watch(first), await watch(second), await watch(first), await watch(theirs)]).toEqual([
    200, 200, 429, 200,
  ])
})

test('a stream is freed when its client hangs up', async () => {
  const { id } = await fixture.boundLease()
  const stream = () => open('GET', `/v1/leases/${id}/events`, TOKEN)
  await Promise.all([stream(), stream()])
  await Promise.all(opened.map((one) => once(one.destroy(), 'close').catch(() => undefined)))
  await expect.poll(stream).toBe(200)
})
