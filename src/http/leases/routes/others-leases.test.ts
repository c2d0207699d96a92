import { afterEach, beforeEach, expect, test } from 'vitest'
import { FakeClock } from '../../../../test/support/fakes/fake-clock.ts'
import { createHttpWorld, type HttpWorld, NAMESPACE } from '../../../../test/support/harness/http-world.ts'
import { ACCESS_POLICIES, CLUSTER_LEASES } from '../../../api/v1alpha1/resources.ts'

const UNREADABLE = {
  type: 'Reconciling',
  status: 'True',
  reason: 'BootstrapUnreadable',
  message: 'the chart is too large',
  lastTransitionTime: '2026-01-01T00:00:00Z',
} as const

let world: HttpWorld
let clock: FakeClock
let id: string
const as = (token: string, method: string, url: string) =>
  world.call(method, url, undefined, { authorization: `Bearer ${token}` })

beforeEach(async () => {
  clock = new FakeClock(Date.now())
  world = await createHttpWorld({ deps: { clock } })
  await world.pool('a')
  await world.policy('admin', 'admin', { leases: ['view', 'release'] })
  await world.policy('auditor', 'auditor', { leases: ['view'] })
  await world.policy('blind', 'blind', { leases: ['release'] })
  await world.policy('elsewhere', 'elsewhere', { pools: ['b'], leases: ['view', 'release'] })
  await world.policy('user', 'user')
  await world.synced()
  id = (await world.call('POST', '/v1/leases', { pool: 'a', metadata: { note: 'private' } })).body.id
  await world.bind(id)
  await world.synced()
})
afterEach(() => world[Symbol.asyncDispose]())

test('`view` lists who holds what in the pools of the rule, and only on request', async () => {
  const { body } = await as('auditor', 'GET', '/v1/leases?all=true')
  expect(body).toMatchObject([{ id, phase: 'Bound', requester: 'ci', policy: 'ci' }])
  expect(JSON.stringify(body)).not.toContain('private')
  expect((await as('auditor', 'GET', '/v1/leases')).body).toEqual([])
  expect((await as('elsewhere', 'GET', '/v1/leases?all=true')).body).toEqual([])
  expect(await as('user', 'GET', '/v1/leases?all=true')).toMatchObject({
    status: 403,
    body: { reason: 'leases_forbidden' },
  })
})

test('the URL is shown to the holder and with `view`, but not to other users of the pool', async () => {
  const url = 'https://a.example.test'
  const patch = { type: 'merge', body: { status: { url } } } as const
  await world.kube.patch(CLUSTER_LEASES, { name: id, namespace: NAMESPACE }, patch, { subresource: 'status' })
  await world.synced()
  expect((await world.call('GET', `/v1/leases/${id}`)).body).toMatchObject({ url })
  expect((await as('auditor', 'GET', '/v1/leases?all=true')).body).toMatchObject([{ url }])
  const { body } = await as('user', 'GET', '/v1/pools/a/leases')
  expect(body).toEqual([expect.not.objectContaining({ url })])
})

test.each(['user', 'blind', 'elsewhere'])('%s cannot tell whether the lease exists', async (token) => {
  const foreign = await as(token, 'DELETE', `/v1/leases/${id}`)
  expect([foreign.status, foreign.body]).toEqual([404, (await as(token, 'DELETE', '/v1/leases/lease-0')).body])
  expect((await world.call('GET', `/v1/leases/${id}`)).body.phase).toBe('Bound')
})

test('`release` ends the lease once, tells its holder who did it, and is audited', async () => {
  expect((await as('auditor', 'DELETE', `/v1/leases/${id}`)).status).toBe(403)
  expect((await as('admin', 'DELETE', `/v1/leases/${id}?reason=a%1B%0Ab`)).status).toBe(422)
  expect((await as('admin', 'DELETE', `/v1/leases/${id}?reason=left+us`)).status).toBe(204)
  expect((await as('admin', 'DELETE', `/v1/leases/${id}?reason=again`)).status).toBe(204)

  const { body } = await world.call('GET', `/v1/leases/${id}`)
  expect(body).toMatchObject({ phase: 'Released', message: 'ended by administrator admin (policy admin): left us' })
  expect(body.conditions).toContainEqual(expect.objectContaining({ type: 'Bound', reason: 'Revoked' }))
  expect(world.logs.filter(({ message }) => message === 'lease.revoke')).toMatchObject([
    { fields: { lease: id, identity: 'admin', requester: 'ci/ci', reason: 'left us' } },
  ])
})

test('an idle event stream ends at the next keep-alive after its credential is gone', async () => {
  const stream = await world.app.inject({
    url: `/v1/leases/${id}/events`,
    headers: { authorization: 'Bearer token-of-ci' },
    payloadAsStream: true,
  })
  await world.kube.delete(ACCESS_POLICIES, { name: 'ci', namespace: NAMESPACE })
  await world.synced()
  await clock.advance(15_000)
  expect((await stream.stream().toArray()).join('')).toMatch(/: ping\n\n$/)
})

test.each([
  ['https://gitlab.example/a/b/-/jobs/7', true],
  ['https://me:secret@gitlab.example/a/b/-/jobs/7', false],
  ['javascript:alert(1)//-/jobs/7', false],
])('the job of the run %s is shown to others: %s', async (run, isShown) => {
  await world.call('POST', '/v1/leases', { pool: 'a', metadata: { run, job: 'test' } })
  await world.synced()
  const { leases } = (await as('auditor', 'GET', '/v1/overview?collections=leases')).body
  expect(leases.flatMap(({ job }: { job?: object }) => job ?? [])).toEqual(isShown ? [{ name: 'test', url: run }] : [])
})

test('`inspect` opens a cluster of its pools only after its holder has kept it, and grants nothing else', async () => {
  await world.policy('colleague', 'colleague', { leases: ['inspect'] })
  await world.policy('stranger', 'stranger', { pools: ['b'], leases: ['inspect'] })
  await world.synced()
  const url = `/v1/leases/${id}`
  expect((await as('colleague', 'GET', url)).status).toBe(404)
  expect((await world.call('POST', `${url}/keep`, { ttl: '5m' }, { authorization: 'Bearer colleague' })).status).toBe(
    404,
  )
  for (const ttl of ['', '0s', 'soon']) expect((await world.call('POST', `${url}/keep`, { ttl })).status).toBe(400)
  const kept = await world.call('POST', `${url}/keep`, { ttl: '5m' })
  expect((await world.call('POST', `${url}/keep`, { ttl: '9m' })).body).toEqual(kept.body)
  const { body } = await as('colleague', 'GET', url)
  expect(body).toMatchObject({ ...kept.body, kubeconfig: expect.any(String) })
  expect(body.metadata).toBeUndefined()
  for (const token of ['stranger', 'user']) expect((await as(token, 'GET', url)).status).toBe(404)
  const viewed = (await as('admin', 'GET', url)).body
  expect([viewed.kubeconfig, viewed.kubeconfig_withheld]).toEqual([undefined, expect.stringContaining('`inspect`')])
  expect((await as('colleague', 'DELETE', url)).status).toBe(403)
})

test.each([
  [{}, undefined],
  [
    { currentSpecHash: 'f'.repeat(16), lastFailureReason: 'a typo' },
    /earlier template of pool b, whose current one fails: a typo/,
  ],
  [
    {
      currentSpecHash: 'f'.repeat(16),
      trial: {
        specHash: 'f'.repeat(16),
        workload: { addon: 'db', workload: 'Deployment db/db', message: 'no Secret' },
      },
    },
    /whose current one fails: addon db: Deployment db\/db has not started: no Secret/,
  ],
  [{ conditions: [UNREADABLE] }, /current template of pool b is not known: the chart is too large/],
])('with the pool status %j, the holder is told whether the cluster is outdated', async (status, told) => {
  await world.pool('b', { status })
  await world.synced()
  const { body } = await world.call('POST', '/v1/leases', { pool: 'b' })
  await world.bind(body.id)
  await world.synced()
  expect((await world.call('GET', `/v1/leases/${body.id}`)).body.outdated).toEqual(told && expect.stringMatching(told))
})

test('a refusal at the quota names the kept leases', async () => {
  await world.call('POST', `/v1/leases/${id}/keep`, { ttl: '5m' })
  await world.synced()
  for (const _ of [2, 3]) await world.call('POST', '/v1/leases', { pool: 'a' })
  expect(await world.call('POST', '/v1/leases', { pool: 'a' })).toMatchObject({
    status: 429,
    body: { detail: `You have 3 active leases, 1 of them kept after a failure (${id}); release one first` },
  })
})
