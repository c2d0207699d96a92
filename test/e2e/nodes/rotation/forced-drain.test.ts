import { expect, test } from 'vitest'
import { DISRUPTION_BUDGETS } from '../../../../src/api/builtin/policy.ts'
import { runApp } from '../../../support/fixtures/demo-workloads.ts'
import { startRotationWorld } from '../../../support/harness/rotation-world.ts'

test("a trigger's drainTimeout deletes a pod despite its budget, and the operation names both", async () => {
  await using world = await startRotationWorld({ size: { control: 0, workers: 2, etcd: 0 } })
  await world.startOperator()
  await runApp(world, 'ledger', {})
  await world.client.create(DISRUPTION_BUDGETS, {
    metadata: { name: 'ledger', namespace: 'default' },
    spec: { maxUnavailable: 0, selector: { matchLabels: { app: 'ledger' } } },
  })
  const { status } = await world.ended(await world.rotate('image', { image: 'v2', drainTimeout: '3s' }))
  expect(status?.message).toContain('Deleted despite a disruption budget: ')
  expect(status?.forcedPods).toContainEqual(
    expect.objectContaining({ name: 'default/ledger-0', budget: 'default/ledger' }),
  )
}, 240_000)
