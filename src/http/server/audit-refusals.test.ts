import { expect, test } from 'vitest'
import { createHttpWorld, type HttpWorld } from '../../../test/support/harness/http-world.ts'

const TEAM = { authorization: 'Bearer team-token' }
const refusals = ({ logs }: HttpWorld) =>
  logs.map(({ fields }) => fields).filter((fields) => fields['audit'] === 'request.refused')

async function withProd(): Promise<HttpWorld> {
  const world = await createHttpWorld()
  await world.policy('team', 'team-token', { clusters: [{ names: ['prod'], verbs: ['view'] }] })
  const cluster = { inCluster: true, provider: { type: 'simulated' }, nodeGroups: [{ name: 'w', type: 'worker' }] }
  for (const name of ['prod', 'other']) await world.call('POST', '/v1/clusters', { name, ...cluster })
  await world.synced()
  return world
}

test('a wrong token, a missing verb and a hidden cluster are audited, and a plain mistake is not', async () => {
  await using world = await withProd()
  await world.call('GET', '/v1/pools', undefined, { authorization: 'Bearer wrong-token' })
  await world.call('POST', '/v1/clusters/prod/freeze', { reason: 'mine' }, TEAM)
  await world.call('GET', '/v1/clusters/other', undefined, TEAM)
  await world.call('GET', '/v1/clusters/missing')
  const team = { policy: 'team', identity: 'team', sourceIp: '127.0.0.1' }
  expect(refusals(world)).toMatchObject([
    { identity: undefined, sourceIp: '127.0.0.1', method: 'GET', path: '/v1/pools', reason: 'unauthorized' },
    { ...team, path: '/v1/clusters/prod/freeze', reason: 'cluster_forbidden' },
    { ...team, path: '/v1/clusters/other', reason: 'cluster_not_found' },
  ])
  expect(JSON.stringify(world.logs)).not.toContain('wrong-token')
})

test('a refusal of /client/api is audited without its query', async () => {
  await using world = await createHttpWorld()
  await world.app.inject('/client/api?command=listApis&apikey=my-key&signature=my-signature')
  expect(refusals(world)).toMatchObject([{ path: '/client/api', reason: 'unauthorized' }])
  expect(JSON.stringify(world.logs)).not.toMatch(/my-key|my-signature/)
})

test('a flood of refused requests writes a bounded log', async () => {
  await using world = await createHttpWorld()
  for (let count = 0; count < 100; count++)
    await world.app.inject({ method: 'DELETE', url: `/v1/leases/${'x'.repeat(400)}` })
  const written = world.logs.filter(({ level }) => level !== 'debug')
  expect(written).toHaveLength(20)
  expect(written[0]?.fields['path']).toHaveLength(256)
})
