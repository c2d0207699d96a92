import { expect, test } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { createMemoryKube } from '../../../test/support/fakes/memory-kube.ts'
import { aLease, aPool, aReady, T0 } from '../../../test/support/fixtures/builders.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { idleSecondsIn } from '../../core/usage/figures.ts'
import { binsOf } from '../../core/usage/history.ts'
import { toSeconds } from '../../core/usage/record.ts'
import { type UsageDeps, UsageLog } from './usage-log.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const POOL = aPool({ backend: { type: 'embedded' } })

/** Returns a cache with no objects, whose changes the test announces. */
function feed() {
  const listeners: ((change: object) => void)[] = []
  const tell = (object: object) => listeners.map((listener) => listener({ type: 'MODIFIED', object }))
  return { tell, on: listeners.push.bind(listeners), get: () => POOL, list: () => [POOL], byIndex: () => [] }
}

/** Starts a process that sees the pool, and a member that has been Ready since the beginning. */
function start(clock: FakeClock, client = createMemoryKube(), stopsMembers = true) {
  const caches = { pools: feed(), leases: feed(), instances: feed() }
  const log = { warn: ({ err }: { err: unknown }) => expect.unreachable(String(err)) }
  const usage = new UsageLog({ client, caches, clock, log, stopsMembers, backends: new Map() } as unknown as UsageDeps)
  caches.pools.tell(POOL)
  const member = (n: number, since: number) => caches.instances.tell(aReady({ n, since, createdAt: since }))
  member(1, T0)
  async function minutes() {
    const record = await usage.read(POOL)
    const { days } = record.history
    const sum = (all: number[]) => Math.round(all.reduce((total, seconds) => total + seconds, 0) / 60)
    return {
      held: sum(days.flatMap(({ heldSeconds }) => heldSeconds.map(([, seconds]) => seconds))),
      idle: sum(days.flatMap(({ idleSeconds }) => idleSeconds)),
      lastDay: sum([idleSecondsIn(record, record.since, toSeconds(clock.now()))]),
      requests: days.flatMap(binsOf).length,
    }
  }
  return { usage, client, minutes, member, lease: caches.leases.tell }
}

function lease(boundAt: number, endedAt?: number): ClusterLease {
  const { metadata, ...rest } = aLease()
  const status = {
    phase: endedAt === undefined ? 'Bound' : 'Expired',
    boundAt: formatTimestamp(boundAt),
    expiresAt: formatTimestamp(boundAt + HOUR),
    ...(endedAt && { endedAt: formatTimestamp(endedAt) }),
  }
  return { ...rest, metadata: { ...metadata, creationTimestamp: status.boundAt }, status } as ClusterLease
}

test.each([
  ['its members stop too', true, { held: 60, idle: 15, lastDay: 5 }],
  ['its members keep running', false, { held: 60, idle: 60 * 60 + 15, lastDay: 24 * 60 }],
])('Kobe is stopped for 60 hours during a lease of one hour, and %s', async (_how, stopsMembers, expected) => {
  const clock = new FakeClock(T0)
  const first = start(clock, undefined, stopsMembers)
  first.lease(lease(T0))
  await first.usage.save()
  await clock.skip(10 * MINUTE)
  await first.usage.saveAtEnd()
  await clock.skip(60 * HOUR)
  const second = start(clock, first.client, stopsMembers)
  second.lease(lease(T0))
  await second.usage.save()
  second.lease(lease(T0, clock.now()))
  await second.usage.save()
  await clock.skip(5 * MINUTE)
  expect(await second.minutes()).toMatchObject(expected)
})

test.each([48, -48, 24 * 365])('a clock that is off by %i hours for a minute spoils no record', async (hours) => {
  const clock = new FakeClock(T0)
  const { usage, minutes, member, lease: see } = start(clock)
  see(lease(T0))
  await clock.skip(10 * MINUTE)
  see(lease(T0, clock.now()))
  await usage.save()
  clock.stepWall(hours * HOUR)
  const stamped = clock.now()
  member(2, stamped)
  await usage.saveAtEnd()
  await clock.skip(MINUTE)
  await usage.saveAtEnd()
  clock.stepWall(-hours * HOUR)
  await usage.save()
  member(2, stamped)
  await clock.skip(20 * MINUTE)
  const { idle, lastDay, ...rest } = await minutes()
  expect(rest).toEqual({ held: 10, requests: 1 })
  // The first member has been idle for 31 minutes and the second for 21. The minute of the wrong clock may be lost.
  expect([idle, lastDay]).toEqual([expect.toBeOneOf([50, 51, 52]), expect.toBeOneOf([50, 51, 52])])
})
