import { afterAll, beforeAll, expect, test } from 'vitest'
import { makeCluster } from '../../../test/support/fixtures/http-clusters.ts'
import { heldNodes } from '../../../test/support/fixtures/node-builders.ts'
import { aTrigger } from '../../../test/support/fixtures/rotation-builders.ts'
import { createHttpWorld, type HttpWorld, QUIET_INSIGHT } from '../../../test/support/harness/http-world.ts'
import { CONFIG_MAPS } from '../../api/builtin/core.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import type { ClusterInsight } from '../../core/nodes/state/cluster-insight.ts'

/** An image called `refuse:<reason>` is refused for that reason. */
const insight: ClusterInsight = {
  ...QUIET_INSIGHT,
  async checkRotation(_, { image }) {
    const reason = image?.split('refuse:')[1]
    return { groups: ['workers'], refusal: reason === undefined ? undefined : { reason, message: 'no' } }
  },
}

let world: HttpWorld
beforeAll(async () => {
  world = await createHttpWorld({ deps: { insight } })
  for (const name of ['prod', 'retired']) await makeCluster(world, name)
  await makeCluster(world, 'held', {
    spec: { policy: { freeze: { reason: 'audit' } } },
    status: heldNodes([]).cluster.status!,
  })
  await world.policy('viewer', 'viewer-token', { clusters: [{ names: ['prod'], verbs: ['view'] }] })
  await world.policy('roller', 'roller-token', { clusters: [{ names: ['prod'], verbs: ['view', 'rollout'] }] })
  await world.synced()
})
afterAll(() => world[Symbol.asyncDispose]())

const rotate = (body: object) => world.call('POST', '/v1/clusters/prod/rotate', body)

test('a repeated rotate request returns the same operation', async () => {
  const first = await rotate({ image: 'v2', idempotencyKey: 'k' })
  expect(first).toMatchObject({ status: 202, body: { phase: 'Pending', strategy: 'Replace' } })
  expect((await rotate({ image: 'v2', idempotencyKey: 'k' })).body).toEqual(first.body)
  expect((await rotate({ image: 'v3', idempotencyKey: 'k' })).body).toMatchObject({ reason: 'idempotency_mismatch' })
})

test.each([
  [{ maxSurge: 'many' }, 'invalid_request'],
  [{ image: 'v2', zones: ['a'] }, 'invalid_request'],
  [{ image: 'v2', selector: { zone: 'a' } }, 'invalid_request'],
  [{ image: 'refuse:ClusterBusy' }, 'cluster_busy'],
  [{ image: 'refuse:MaintenanceUnfinished' }, 'maintenance_unfinished'],
  [{ image: 'refuse:SettingsRefused' }, 'settings_refused'],
  [{ image: 'refuse:NoData' }, 'cluster_unreachable'],
])('rotate %j is refused as %s', async (body, reason) => {
  expect((await rotate(body)).body).toMatchObject({ reason })
})

test.each([
  ['viewer', 'POST', 'prod/rotate', {}, 403],
  ['viewer', 'POST', 'prod/rotate/plan', { image: 'v2' }, 200],
  ['viewer', 'POST', 'prod/freeze', {}, 403],
  ['viewer', 'DELETE', 'prod/freeze', undefined, 403],
  ['roller', 'POST', 'held/freeze', {}, 404],
  ['roller', 'POST', 'prod/rotate', {}, 202],
  ['roller', 'POST', 'prod/rotate', { image: 'v2' }, 403],
  ['roller', 'POST', 'prod/rotate', { drainTimeout: '1s' }, 403],
  ['roller', 'DELETE', 'prod', undefined, 403],
] as const)('%s: %s %s %j answers %i', async (...[who, method, path, body, status]) => {
  expect(
    (await world.call(method, `/v1/clusters/${path}`, body, { authorization: `Bearer ${who}-token` })).status,
  ).toBe(status)
})

test('unfreezing all deletes the freezes of that cluster only, and respects policy.freeze', async () => {
  for (const [name, clusterName] of [
    ['one', 'prod'],
    ['two', 'prod'],
    ['other', 'held'],
  ] as const) {
    const {
      metadata: { uid: _uid, resourceVersion: _version, ...metadata },
      data = {},
    } = aTrigger('freeze', { clusterName }, { name })
    await world.kube.create(CONFIG_MAPS, { metadata, data })
  }
  expect((await world.call('DELETE', '/v1/clusters/prod/freeze?all=true')).status).toBe(200)
  expect((await world.call('DELETE', '/v1/clusters/held/freeze')).status).toBe(409)
  expect((await world.kube.replica().list(CONFIG_MAPS)).items.map(({ metadata }) => metadata.name)).toEqual(['other'])
})

test('a cluster is unregistered unless an operation holds it', async () => {
  expect((await world.call('DELETE', '/v1/clusters/held')).body).toMatchObject({ reason: 'cluster_busy' })
  expect((await world.call('DELETE', '/v1/clusters/retired')).status).toBe(200)
  const { items } = await world.kube.replica().list(MANAGED_CLUSTERS)
  expect(items.map(({ metadata }) => metadata.name).sort()).toEqual(['held', 'prod'])
})
