import { describe, expect, it } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { aLease, SECOND } from '../../../test/support/fixtures/builders.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { InformerListener } from '../../kube/cache/informer.ts'
import { followLeaseActivity } from './lease-activity.ts'

function world() {
  const clock = new FakeClock()
  const start = clock.now()
  let tell: InformerListener<ClusterLease> = () => undefined
  const cache = {
    on(listener: InformerListener<ClusterLease>) {
      tell = listener
      return () => undefined
    },
  }
  const activity = followLeaseActivity(cache, clock)
  return {
    clock,
    activity,
    changed: (object: ClusterLease) => tell({ type: 'MODIFIED', object }),
    /** Seconds from the start. */
    heard: (lease: ClusterLease) => (activity.heardAt(lease)! - start) / SECOND,
  }
}

const lease = (idleTimeout: string | undefined, lastHeartbeat = 0) =>
  aLease({
    lastHeartbeat: formatTimestamp(lastHeartbeat),
    ...(idleTimeout === undefined ? {} : { spec: { idleTimeout } }),
  })

describe('the activity of a lease', () => {
  it('is dated when it is observed, regardless of its stored timestamp', async () => {
    const { clock, changed, heard } = world()
    changed(lease('20s'))
    await clock.advance(5 * SECOND)
    expect(heard(lease('20s'))).toBe(0)
    changed(lease('20s', 1_000_000))
    await clock.advance(5 * SECOND)
    expect(heard(lease('20s', 1_000_000))).toBe(5)
  })

  it('does not age when the clock is set forward', async () => {
    const { clock, changed, heard } = world()
    changed(lease('20s'))
    await clock.advance(5 * SECOND)
    clock.stepWall(3_600 * SECOND)
    expect(heard(lease('20s'))).toBe(3_600)
  })

  it.each([
    ['set', undefined],
    ['changed', '1h'],
  ])('counts anew when the idle timeout is %s: nobody knew that it mattered', async (_, before) => {
    const { clock, changed, activity, heard } = world()
    changed(lease(before))
    await clock.advance(600 * SECOND)
    expect(activity.heardAt(lease(before)) === undefined).toBe(before === undefined)
    changed(lease('20s'))
    expect(heard(lease('20s'))).toBe(600)
  })

  it('restarts for every lease after an interruption', async () => {
    const { clock, changed, activity, heard } = world()
    changed(lease('20s'))
    activity.resumed()
    await clock.advance(30 * SECOND)
    expect(heard(lease('20s'))).toBe(0)
    activity.interrupted()
    await clock.advance(SECOND)
    activity.resumed()
    await clock.advance(SECOND)
    expect(heard(lease('20s'))).toBe(31)
  })
})
