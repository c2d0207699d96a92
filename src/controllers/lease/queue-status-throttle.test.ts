import { describe, expect, it } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { aBinding, aLease, aReady } from '../../../test/support/fixtures/builders.ts'
import type { LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { createQueueStatusThrottle } from './queue-status-throttle.ts'

const waiting = (queuePosition: number): LeaseStatus => ({
  phase: 'Pending',
  queuePosition,
  extensionsCount: 0,
  maxExtensions: 0,
  message: 'members are being created',
})
const leaseAt = (position: number) => ({ ...aLease(), status: waiting(position) })

describe('the status of a queued lease', () => {
  it.each<[string, number, LeaseStatus, number]>([
    ['is held back for longer the further back it is', 103, waiting(103), 10_000],
    ['is held back for half a minute at most', 10_000, waiting(10_000), 30_000],
    ['is written at once for the first three', 3, waiting(3), 0],
    ['is written at once when its position is worse', 50, waiting(60), 0],
    ['is held back when its position is better', 103, waiting(53), 5_000],
    ['never holds back a binding', 50, { ...waiting(50), binding: aBinding(aReady({ n: 1 })) }, 0],
    ['never holds back an end', 50, { ...waiting(50), phase: 'Released' }, 0],
  ])('%s', (_name, position, planned, ms) => {
    const clock = new FakeClock()
    const throttle = createQueueStatusThrottle(clock)
    const lease = leaseAt(position)
    expect(throttle.holdMs(lease, planned)).toBe(0)
    throttle.recordWrite(lease)
    expect(throttle.holdMs(lease, planned)).toBe(ms)
  })

  it('is written at a moment of its own when hundreds of requests came together', () => {
    const throttle = createQueueStatusThrottle(new FakeClock())
    const leases = Array.from({ length: 600 }, (_, index) => {
      const lease = leaseAt(400 + index)
      return { ...lease, metadata: { ...lease.metadata, uid: `uid-${index}` } }
    })
    for (const lease of leases) throttle.recordWrite(lease)
    const bySecond = Map.groupBy(leases, (lease) => Math.ceil(throttle.holdMs(lease, lease.status) / 1_000))
    expect([...bySecond.keys()].sort((left, right) => left - right)).toEqual(
      Array.from({ length: 30 }, (_, at) => at + 1),
    )
    expect(new Set([...bySecond.values()].map(({ length }) => length))).toEqual(new Set([20]))
  })

  it('is written after the pause, and at once if none was written before', async () => {
    const clock = new FakeClock()
    const throttle = createQueueStatusThrottle(clock)
    const lease = leaseAt(53)
    throttle.recordWrite(lease)
    await clock.advance(2_000)
    expect(throttle.holdMs(lease, waiting(53))).toBe(3_000)
    await clock.advance(3_000)
    expect(throttle.holdMs(lease, waiting(53))).toBe(0)
    throttle.recordWrite(lease)
    throttle.forget(lease.metadata.uid ?? '')
    expect(throttle.holdMs(lease, waiting(53))).toBe(0)
  })
})
