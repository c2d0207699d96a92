import { afterEach, beforeEach, expect, test } from 'vitest'
import { createHttpWorld, type HttpWorld, NAMESPACE } from '../../../../test/support/harness/http-world.ts'
import { CLUSTER_LEASES, CLUSTER_POOLS } from '../../../api/v1alpha1/resources.ts'

let world: HttpWorld
let id: string
const post = (body: object, token?: string) =>
  world.call('POST', '/v1/leases', body, token === undefined ? undefined : { authorization: `Bearer ${token}` })

async function boundLease(pool: string): Promise<string> {
  const { body } = await post({ pool })
  await world.bind(body.id)
  return body.id
}

beforeEach(async () => {
  world = await createHttpWorld({ deps: { supportsFork: ({ metadata }) => metadata.name === 'a' } })
  await world.pool('a')
  await world.pool('b')
  await world.policy('admin', 'admin', { leases: ['view', 'release'] })
  await world.synced()
  id = await boundLease('a')
})
afterEach(() => world[Symbol.asyncDispose]())

test('a fork is a lease of the same pool, and its key stands for its source too', async () => {
  const { status, body } = await post({ from: id, idempotencyKey: 'k' })
  expect([status, body]).toMatchObject([202, { profile: 'a', from: id, phase: 'Pending' }])
  expect((await post({ from: id, idempotencyKey: 'k' })).body.id).toBe(body.id)
  expect((await post({ pool: 'a', idempotencyKey: 'k' })).body.reason).toBe('idempotency_mismatch')
})

test("not even an administrator forks another's lease, and a stranger does not learn that it exists", async () => {
  expect((await post({ from: id }, 'admin')).status).toBe(403)
  await world.policy('stranger', 'stranger')
  await world.synced()
  const foreign = await post({ from: id }, 'stranger')
  expect(foreign.status).toBe(404)
  for (const from of ['lease-0', '../x', '']) expect((await post({ from }, 'admin')).body).toEqual(foreign.body)
})

test('the holder cannot release a lease until its forks are bound or released', async () => {
  const [first, second] = [(await post({ from: id, alias: 'c' })).body.id, (await post({ from: id })).body.id]
  const release = (lease: string) => world.call('DELETE', `/v1/leases/${lease}`)
  const detail = expect.stringContaining(`${first} (c)`)
  expect(await release(id)).toMatchObject({ status: 409, body: { reason: 'fork_pending', detail } })
  await world.bind(first)
  expect((await release(id)).body.detail).toContain(`copied to ${second}.`)
  await release(second)
  expect((await release(id)).status).toBe(204)
})

test('an administrator ends a lease that has a pending fork', async () => {
  await post({ from: id })
  const answer = await world.call('DELETE', `/v1/leases/${id}`, undefined, { authorization: 'Bearer admin' })
  expect(answer.status).toBe(204)
})

test('a fork that cannot succeed is refused with the reason', async () => {
  const refusal = async (body: object) => {
    const answer = await post(body)
    expect([answer.status, answer.body.reason]).toEqual([422, 'fork_refused'])
    return answer.body.detail
  }
  expect(await refusal({ from: id, pool: 'b' })).toContain('a fork stays in its pool')
  const other = (await post({ pool: 'b' })).body.id
  expect(await refusal({ from: other })).toContain('it is Pending')
  await world.bind(other)
  expect(await refusal({ from: other })).toContain('cannot copy a running cluster')
})

test('a fork that has its member gets no estimate from the queue', async () => {
  const name = (await post({ from: id })).body.id
  await world.bind(name)
  const estimateWith = async (status: object) => {
    await world.kube.patch(
      CLUSTER_LEASES,
      { name, namespace: NAMESPACE },
      { type: 'merge', body: { status } },
      { subresource: 'status' },
    )
    await world.synced()
    return (await world.call('GET', `/v1/leases/${name}`)).body.estimate_seconds
  }
  expect(await estimateWith({ phase: 'Pending' })).toBeUndefined()
  // The pool's outlook is cached for a moment, and may be older than the first lease's binding.
  await expect.poll(() => estimateWith({ binding: null }), { timeout: 10_000 }).toBeGreaterThan(0)
})

test("a fork is refused at once while the caller's team has all its clusters", async () => {
  const limit = (maxLeasedPerTeam: number) =>
    world.kube.patch(
      CLUSTER_POOLS,
      { name: 'a', namespace: NAMESPACE },
      { type: 'merge', body: { spec: { maxLeasedPerTeam } } },
    )
  await limit(1)
  await world.synced()
  expect((await post({ from: id })).body).toMatchObject({
    reason: 'fork_refused',
    detail: expect.stringContaining('may hold 1 cluster of this pool'),
  })
  expect((await post({ pool: 'a' })).status).toBe(202)
  await limit(2)
  await world.synced()
  expect((await post({ from: id })).status).toBe(202)
})
