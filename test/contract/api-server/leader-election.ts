import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import { NAMESPACES } from '../../../src/api/builtin/core.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { runLeaderElection } from '../../../src/kube/election/leader-election.ts'
import type { HostKind, HostUnderTest } from '../../support/harness/host-under-test.ts'

/** Short enough to wait for an expiry. */
const SHORT = { leaseDurationMs: 4_000, renewDeadlineMs: 3_000, retryPeriodMs: 200 }
/** Long enough that a change within a test's deadline cannot be an expiry. */
const LONG = { leaseDurationMs: 60_000, renewDeadlineMs: 50_000, retryPeriodMs: 200 }

export function leaderElectionContract({ start }: HostKind): void {
  let host: HostUnderTest
  let leaders: Set<string>
  let together: string[]
  const stops: (() => Promise<void>)[] = []

  beforeAll(async () => {
    host = await start()
    await host.client().create(NAMESPACES, { metadata: { name: 'kobe-system' } })
  })
  afterEach(async () => {
    for (const stop of stops.splice(0)) await stop()
  })
  afterAll(() => host?.stop())

  function candidate(lease: string, identity: string, client: KubeClient, times = SHORT) {
    const stopping = new AbortController()
    const run = runLeaderElection(
      {
        client,
        namespace: 'kobe-system',
        name: lease,
        identity,
        clock: systemClock,
        ...times,
        onStarted(signal) {
          leaders.add(identity)
          if (leaders.size > 1) together.push([...leaders].join('+'))
          signal.addEventListener('abort', () => leaders.delete(identity))
        },
      },
      stopping.signal,
    )
    const stop = async (): Promise<void> => {
      stopping.abort()
      await run
    }
    stops.push(stop)
    return { stop, run }
  }
  const leader = (deadlineMs: number, expected: RegExp) =>
    expect.poll(() => [...leaders].join('+'), { timeout: deadlineMs, interval: 10 }).toMatch(expected)

  it('another replica takes over when the leader cannot renew, and two never lead at once', async () => {
    leaders = new Set()
    together = []
    const { client, proxy } = await host.cuttableClient()
    candidate('failover', 'a', client)
    await leader(10_000, /^a$/)
    candidate('failover', 'b', host.client())
    proxy.refuse(true)
    await leader(30_000, /^b$/)
    expect(together).toEqual([])
    const lease = await host.client().get(LEASES, { namespace: 'kobe-system', name: 'failover' })
    expect(lease.spec).toMatchObject({ leaseDurationSeconds: 4, leaseTransitions: 1 })
  })

  it('a released Lease is acquired at once, long before it expires', async () => {
    leaders = new Set()
    together = []
    const first = candidate('handover', 'a', host.client(), LONG)
    await leader(10_000, /^a$/)
    candidate('handover', 'b', host.client(), LONG)
    await first.stop()
    await leader(30_000, /^b$/)
    expect(together).toEqual([])
  })
}
