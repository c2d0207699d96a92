/** What a rule and a pool add to a lease, and the names under which other clients reach it. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { createHttpWorld, type HttpWorld, NAMESPACE, TOKEN } from '../../../../test/support/harness/http-world.ts'
import { CLUSTER_LEASES } from '../../../api/v1alpha1/resources.ts'
import { isUncollected } from '../../../core/lease/idle.ts'

let world: HttpWorld
const as = (token: string) => ({ authorization: `Bearer ${token}` })
const post = async (body: object, token = TOKEN) =>
  (await world.call('POST', '/v1/leases', { pool: 'a', ...body }, as(token))).body
const specOf = async (name: string) => (await world.kube.get(CLUSTER_LEASES, { name, namespace: NAMESPACE })).spec

beforeEach(async () => {
  world = await createHttpWorld()
  await world.pool('a', { spec: { maxTtl: '90m' } })
  await world.policy('tags', 'tags', { team: 'of-{sub}', priority: 100 })
  await world.synced()
})
afterEach(() => world[Symbol.asyncDispose]())

test("a lease has its rule's team and priority, and a caller cannot choose them", async () => {
  const lease = await post({}, 'tags')
  expect(lease.team).toBe('of-tags')
  await world.synced()
  const overview = await world.call('GET', '/v1/overview?collections=leases', undefined, as('tags'))
  expect(overview.body.leases).toMatchObject([{ team: 'of-tags' }])
  expect(await specOf(lease.id)).toMatchObject({ priority: 100, requester: { team: 'of-tags' } })
  const plain = await specOf((await post({ team: 'of-tags', priority: 100 })).id)
  expect([plain.requester.team, plain.priority ?? 50]).toEqual([undefined, 50])
})

test("the pool's maxTtl shortens a request, and limits extensions and a kept cluster", async () => {
  expect((await post({ ttl: '2h' })).effective_ttl).toBe('1h30m')
  const { id } = await post({ ttl: '1h' })
  const { status } = await world.bind(id, { ttlMs: 3_600_000 })
  expect((await world.call('PATCH', `/v1/leases/${id}`, { extend_ttl: '31m' })).body.reason).toBe('extension_too_long')
  const kept = await world.call('POST', `/v1/leases/${id}/keep`, { ttl: '3h' })
  expect(Date.parse(kept.body.expires_at) - Date.parse(status!.boundAt!)).toBe(90 * 60_000)
})

test("an alias names the caller's own active lease, and nobody else's", async () => {
  const { id } = await post({ alias: 'dev', ttl: '10m' })
  await world.bind(id, { ttlMs: 600_000 })
  await world.synced()
  for (const method of ['GET', 'DELETE'])
    expect((await world.call(method, '/v1/leases/dev', undefined, as('tags'))).status).toBe(404)
  expect((await world.call('GET', '/v1/leases/dev')).body).toMatchObject({ id, phase: 'Bound' })
  expect((await world.call('PATCH', '/v1/leases/dev', { extendTtl: '1m' })).status).toBe(200)
  expect((await world.call('DELETE', '/v1/leases/dev')).status).toBe(204)
  expect((await world.call('GET', `/v1/leases/${id}`)).body).toMatchObject({ phase: 'Released', extensions: 1 })
  expect((await world.call('GET', '/v1/leases/dev')).status).toBe(404)
})

test.each([{}, { extend_ttl: '1m', extendTtl: '2m' }])('the extension %j is refused', async (body) => {
  const { id } = await post({})
  await world.bind(id)
  expect((await world.call('PATCH', `/v1/leases/${id}`, body)).body).toMatchObject({
    reason: 'invalid_request',
    field: 'extend_ttl',
  })
})

async function uncollectedLease() {
  const { id } = await post({ awaited: true })
  const { status } = await world.bind(id)
  const mark = {
    type: 'Uncollected',
    status: 'True' as const,
    reason: 'Bound',
    message: '',
    lastTransitionTime: status!.boundAt!,
  }
  await world.setLeaseStatus(id, { conditions: [...(status?.conditions ?? []), mark] })
  await world.synced()
  const isMarked = async () => isUncollected(await world.kube.get(CLUSTER_LEASES, { name: id, namespace: NAMESPACE }))
  return { id, isMarked }
}

test.each([
  ['GET', ''],
  ['POST', '/heartbeat'],
])('a waiter has collected its cluster when %s of the lease%s is answered', async (method, path) => {
  const { id, isMarked } = await uncollectedLease()
  expect((await world.call(method, `/v1/leases/${id}${path}`)).status).toBe(200)
  expect(await isMarked()).toBe(false)
})

test('those who only look at a lease do not collect its cluster', async () => {
  await world.policy('viewer', 'viewer', { leases: ['view'] })
  const { id, isMarked } = await uncollectedLease()
  expect((await world.call('GET', `/v1/leases/${id}`, undefined, as('viewer'))).status).toBe(200)
  for (const path of ['/v1/leases', `/v1/leases/${id}/explain`])
    expect((await world.call('GET', path)).status).toBe(200)
  expect(await isMarked()).toBe(true)
})
