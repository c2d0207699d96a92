import { expect, test } from 'vitest'
import { createHttpWorld, NAMESPACE } from '../../../test/support/harness/http-world.ts'
import { SECRETS } from '../../api/builtin/core.ts'

const VALID = { url: 'https://cloud.test/client/api', clusterId: 'c1', secretRef: { name: 'keys' } }

test('a CloudStack cluster is registered only with a complete block, usable Secrets and rights on all clusters', async () => {
  await using world = await createHttpWorld({ deps: { providerTypes: ['cloudstack'] } })
  const data = { 'api-key': btoa('a'), 'secret-key': btoa('s') }
  await world.kube.create(SECRETS, { metadata: { name: 'keys', namespace: NAMESPACE }, data })
  await world.policy('team', 'team-token', { clusters: [{ names: ['prod'], verbs: ['create', 'rollout'] }] })
  await world.synced()
  const create = async (cloudstack?: object, headers = {}) => {
    const provider = { type: 'cloudstack', cloudstack }
    const body = { name: 'prod', inCluster: true, provider, nodeGroups: [{ name: 'workers', type: 'worker' }] }
    return (await world.call('POST', '/v1/clusters', body, headers)).body
  }
  expect((await create()).detail).toContain('url is required')
  expect((await create({ ...VALID, projectID: 'p' })).detail).toContain('projectID is not a known field')
  expect((await create({ ...VALID, ssh: { secretRef: { name: 'keys' } } })).detail).toContain('key ssh-privatekey')
  const newMachines = { templateId: 't', userDataSecretRef: { name: 'keys', key: 'secret-key' } }
  expect((await create({ ...VALID, newMachines })).detail).toContain('key is not a known field')
  expect((await create(VALID, { authorization: 'Bearer team-token' })).reason).toBe('cluster_forbidden')
  expect((await create(VALID)).state).toBe('Created')
})
