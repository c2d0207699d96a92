import { expect, test } from 'vitest'
import { findCondition } from '../../../src/api/v1alpha1/conditions.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { dropStatusField } from '../../support/fixtures/older-crd.ts'
import { startNodesWorld } from '../../support/harness/nodes-world.ts'

test('a CRD without status.healthChecks does not pause a rollout with health checks', async () => {
  await using world = await startNodesWorld({ size: { control: 1, workers: 2, etcd: 0 } })
  await dropStatusField(world.client, MANAGED_CLUSTERS, 'healthChecks')
  const body = { spec: { healthChecks: [{ name: 'api', type: 'controlPlane' }], pace: { consecutive: 1 } } }
  await world.client.patch(MANAGED_CLUSTERS, refOf(await world.cluster()), { type: 'merge', body })
  await world.startOperator()
  await world.until('the cluster is Running', async () => (await world.cluster()).status?.state === 'Running')
  await world.want('workers', { offering: 'large' })
  await world.begin('roll', { type: 'Rollout', selector: { names: ['worker-1'] } })
  await world.until('the rollout succeeds', async () => (await world.operation('roll')).status?.phase === 'Succeeded')
  const { status } = await world.cluster()
  expect(status?.healthChecks).toBeUndefined()
  expect(findCondition(status?.conditions, 'Stalled')).toBeUndefined()
  expect(world.log).toContainEqual(expect.stringContaining('has no status.healthChecks'))
})
