/** Deleting a ManagedCluster whose cluster cannot be reached. */
import { expect, test } from 'vitest'
import { EVENTS } from '../../../src/api/builtin/core.ts'
import { ConditionType, findCondition } from '../../../src/api/v1alpha1/conditions.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { SkippingClock } from '../../support/fakes/skipping-clock.ts'
import { NAMESPACE, startNodesWorld } from '../../support/harness/nodes-world.ts'

test('the deletion says what it waits for, and in the end what it left behind', async () => {
  await using world = await startNodesWorld({ size: { control: 0, workers: 1, etcd: 0 } })
  const clock = new SkippingClock()
  await world.patchCluster({
    connection: { inCluster: null, kubeconfigSecretRef: { name: 'missing' } },
    provider: { type: 'reboot', simulated: null, reboot: { markerFile: '/var/run/reboot-required' } },
  })
  await world.startOperator(undefined, { clock })
  await world.until('the finalizer', async () => (await world.cluster()).metadata.finalizers?.length === 1)
  const ref = refOf(await world.cluster())
  await world.client.delete(MANAGED_CLUSTERS, ref)
  const waiting = await world.until('the explanation', async () => {
    const ready = findCondition((await world.cluster()).status?.conditions, ConditionType.Ready)
    return ready?.reason === 'Unregistering' && ready
  })
  expect(waiting.message).toMatch(/the nodes could not be read: .*; at \S+ the deletion goes ahead/)

  clock.skip(120_000)
  await world.until('the deletion', async () => !(await getIfPresent(world.client, MANAGED_CLUSTERS, ref)))
  await world.until('the warning', async () =>
    (await world.client.list(EVENTS, { namespace: NAMESPACE })).items.some(({ message }) =>
      message?.includes('delete DaemonSet kube-system/kobe-marker-demo'),
    ),
  )
})
