import { PassThrough } from 'node:stream'
import { describe, expect, it } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { createMemoryKube } from '../../../test/support/fakes/memory-kube.ts'
import { startScriptedInformer } from '../../../test/support/fakes/scripted-informer.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { phaseOf } from '../../core/lease/lease-state.ts'
import { createLeaseStore } from '../leases/lease-store.ts'
import { waitForObject } from './wait.ts'

const NAMESPACE = 'ns'

const leaseOf = (resourceVersion: string, phase: 'Pending' | 'Bound' | 'Released'): ClusterLease =>
  ({
    metadata: { name: 'l', namespace: NAMESPACE, uid: 'u', resourceVersion },
    spec: {
      poolRef: 'p',
      ttl: '1h',
      requester: { type: 't', identity: 'i' },
      priority: 50,
      cleanupMode: 'Standard',
      allowStale: true,
    },
    status: { phase, queuePosition: 0, extensionsCount: 0, maxExtensions: 0 },
  }) as ClusterLease

async function setUp() {
  const clock = new FakeClock()
  const { cache, deliver, relistEmpty } = await startScriptedInformer(CLUSTER_LEASES)
  const show = (lease: ClusterLease, type: 'MODIFIED' | 'DELETED' = 'MODIFIED') => deliver(type, lease)
  const store = createLeaseStore({ cache, client: createMemoryKube(), clock, namespace: NAMESPACE })
  const abort = new AbortController()
  const response = new PassThrough()
  const wait = () =>
    waitForObject({ store, clock }, 'l', {
      done: (lease) => phaseOf(lease) !== 'Pending',
      ms: 60_000,
      signal: abort.signal,
      response,
    })
  return { clock, store, show, relistEmpty, abort, response, wait }
}

describe('waitForObject', () => {
  it.each<[string, (world: Awaited<ReturnType<typeof setUp>>) => unknown]>([
    ['the lease is no longer Pending', ({ show }) => show(leaseOf('2', 'Bound'))],
    ['the lease is gone', ({ show }) => show(leaseOf('2', 'Pending'), 'DELETED')],
    ['the time is over', ({ clock }) => clock.advance(60_000)],
    ['the client hangs up', ({ response }) => response.destroy()],
    ['the server closes', ({ abort }) => abort.abort()],
  ])('ends when %s, and leaves no timer behind', async (_case, act) => {
    const world = await setUp()
    await world.show(leaseOf('1', 'Pending'))
    const waiting = world.wait()
    expect(world.clock.pending).toBe(1)
    await act(world)
    await waiting
    expect(world.clock.pending).toBe(0)
  })

  it('ends at once when there is nothing to wait for', async () => {
    const world = await setUp()
    await world.wait()
    await world.show(leaseOf('1', 'Bound'))
    await world.wait()
    world.abort.abort()
    await world.wait()
    expect(world.clock.pending).toBe(0)
  })

  it('sleeps through changes that do not matter', async () => {
    const world = await setUp()
    await world.show(leaseOf('1', 'Pending'))
    let ended = false
    const waiting = world.wait().then(() => {
      ended = true
    })
    await world.show(leaseOf('2', 'Pending'))
    await world.clock.advance(1_000)
    expect(ended).toBe(false)
    await world.show(leaseOf('3', 'Bound'))
    await waiting
  })
})

describe('the lease store', () => {
  it('shows an own write until the cache has it or something newer', async () => {
    const { store, show, clock } = await setUp()
    await show(leaseOf('1', 'Pending'))
    store.wrote(leaseOf('5', 'Released'))
    expect(phaseOf(store.peek('l')!)).toBe('Released')
    await show(leaseOf('3', 'Bound'))
    expect(phaseOf(store.peek('l')!)).toBe('Released')
    await show(leaseOf('6', 'Bound'))
    expect(phaseOf(store.peek('l')!)).toBe('Bound')
    expect(clock.pending).toBe(0)
  })

  it('does not let a late response hide newer cached state', async () => {
    const { store, show } = await setUp()
    await show(leaseOf('9', 'Bound'))
    store.wrote(leaseOf('5', 'Pending'))
    expect(phaseOf(store.peek('l')!)).toBe('Bound')
  })

  it('forgets an own write with the lease, and when a new list lacks it', async () => {
    const { store, show, relistEmpty } = await setUp()
    store.wrote(leaseOf('5', 'Pending'))
    await show(leaseOf('7', 'Pending'), 'DELETED')
    expect(store.peek('l')).toBeUndefined()
    store.wrote(leaseOf('8', 'Pending'))
    expect(store.list()).toHaveLength(1)
    await relistEmpty()
    expect(store.list()).toEqual([])
  })
})
