import { expect, test } from 'vitest'
import { findCondition } from '../../../src/api/v1alpha1/conditions.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { createCrdGuard } from '../../../src/controllers/crd-guard.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import type { EventRecorder } from '../../../src/kube/events/event-recorder.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { objectKey } from '../../../src/kube/object-key.ts'
import { StatusPrunedError } from '../../../src/kube/pruned-status.ts'
import { dropStatusField, upgradeCrds } from '../../support/fixtures/older-crd.ts'
import { startNodesWorld } from '../../support/harness/nodes-world.ts'

test.concurrent.for([
  { type: MANAGED_CLUSTERS, field: 'operation', isEdited: false },
  { type: MANAGED_CLUSTERS, field: 'operation', isEdited: true },
  { type: NODE_OPERATIONS, field: 'startedAt', isEdited: false },
])('$type.kind without status.$field, edited: $isEdited: a rollout waits for the upgrade', async (given) => {
  const { type, field, isEdited } = given
  await using world = await startNodesWorld({ size: { control: 1, workers: 2, etcd: 0 } })
  await world.startOperator()
  await world.until('the cluster is Running', async () => (await world.cluster()).status?.state === 'Running')
  await dropStatusField(world.client, type, field)
  await world.want('workers', { offering: 'large' })
  await world.begin('roll', { type: 'Rollout' })
  const stalled = async () => {
    const { status } = await (type === MANAGED_CLUSTERS ? world.cluster() : world.operation('roll'))
    return findCondition(status?.conditions, 'Stalled')
  }
  expect(await world.until('it is stalled', stalled)).toMatchObject({
    reason: 'CrdOutdated',
    message: expect.stringContaining(`status.${field}`),
  })
  // After any later write, the guard does not restore the dropped field.
  if (isEdited) await world.patchCluster({ nodeTimeout: '6m' })
  await upgradeCrds(world.client)
  expect((await world.ended('roll', 60_000)).status).toMatchObject({ phase: 'Succeeded' })
  expect((await world.cluster()).status?.lastError).toBeUndefined()
  expect(await stalled()).toBeUndefined()
})

test.concurrent('an object says that its CRD is outdated even if it was written to since', async () => {
  await using world = await startNodesWorld({ size: { control: 1, workers: 1, etcd: 0 } })
  const recorder = { record: () => undefined } as unknown as EventRecorder
  const guard = createCrdGuard({ client: world.client, clock: systemClock, log: silentLog, recorder })
  await dropStatusField(world.client, MANAGED_CLUSTERS, 'operation')
  const stored = await world.cluster()
  guard.report(new StatusPrunedError(MANAGED_CLUSTERS, { operation: { name: 'roll' } }, stored))
  await world.want('workers', { offering: 'large' })
  const reconcile = guard.suspend(async () => ({}))
  const stalled = await world.until('it is stalled', async () => {
    await reconcile(objectKey(stored), new AbortController().signal)
    return findCondition((await world.cluster()).status?.conditions, 'Stalled')
  })
  expect(stalled).toMatchObject({ reason: 'CrdOutdated' })
})
