import { expect, test } from 'vitest'
import { anInstance, aPool, MINUTE, observedPool, SECOND, T0 } from '../../../test/support/fixtures/builders.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { recyclingStatus, withNotice } from '../instance/instance-status.ts'
import { planPool } from './plan-pool.ts'

function stuck(n: number) {
  const going = anInstance({ n })
  const recycling = { ...going, status: recyclingStatus(going, { reason: Reason.Released, message: '' }, T0) }
  return { ...going, status: withNotice(recycling, { reason: Reason.DestroyFailed, message: 'read-only disk' }, T0) }
}

function conditions(maxClusters: number, now: number) {
  const pool = aPool({ size: 1, maxClusters })
  const { status, requeueAfterMs } = planPool(observedPool({ pool, instances: [stuck(1), stuck(2)] }), now)
  const reasons = Object.fromEntries((status.conditions ?? []).map(({ type, reason }) => [type, reason]))
  return { reasons, requeueAfterMs }
}

test('a pool that is full of members that cannot be destroyed is blocked, and Stalled after a minute', () => {
  const early = conditions(2, T0 + 10 * SECOND)
  expect(early.reasons).toMatchObject({ Ready: 'RecyclingStuck', CapacityBlocked: 'RecyclingStuck' })
  expect(early.reasons).not.toHaveProperty('Stalled')
  expect(early.requeueAfterMs).toBeLessThan(MINUTE)
  const late = conditions(2, T0 + 2 * MINUTE)
  expect(late.reasons).toMatchObject({ Stalled: 'RecyclingStuck' })
})

test('such members block nothing while the pool has room', () => {
  const { reasons } = conditions(3, T0 + 2 * MINUTE)
  expect(reasons).toMatchObject({ Ready: 'Warming', CapacityBlocked: 'AtTarget' })
  expect(reasons).not.toHaveProperty('Stalled')
})
