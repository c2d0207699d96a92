import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { aLease, aLeased, aPool, aReady, HASH_A, HASH_B, SECOND, T0 } from '../../../test/support/fixtures/builders.ts'
import type { KubeObject } from '../../api/resource.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { candidatesOf } from '../../core/lease/candidates.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { silentLog } from '../../kube/log.ts'
import { createCaches } from '../../operator/caches.ts'
import { createCrdGuard } from '../crd-guard.ts'
import { Binder } from './binder.ts'
import { followLeaseActivity } from './lease-activity.ts'

const poolOn = (currentSpecHash: string) =>
  aPool({}, { status: { currentSpecHash } as NonNullable<ReturnType<typeof aPool>['status']> })
const waiting = (n: number) => aLease({ name: `lease-${n}`, createdAt: T0 + n * SECOND })

/** The caches are never started, so they hold only what is recorded in them. */
function createWorld() {
  const parts = { client: {} as KubeClient, clock: new FakeClock(), log: silentLog }
  const caches = createCaches({ ...parts, namespace: 'kobe-system' })
  const probes = new Map()
  const binder = new Binder({
    ...parts,
    caches,
    probes,
    activity: followLeaseActivity(caches.leases, parts.clock),
    crdGuard: createCrdGuard({ ...parts, recorder: {} as never }),
  })
  let version = 0
  const put = <T extends KubeObject>(cache: { record(object: T): void }, ...objects: T[]): void => {
    for (const one of objects) cache.record({ ...one, metadata: { ...one.metadata, resourceVersion: `${++version}` } })
    binder.invalidate(aPool().metadata.name)
  }
  put(caches.pools, poolOn(HASH_A))
  const memberOf = (lease: ClusterLease) => binder.queueOf(lease).memberFor(lease.metadata.uid)?.metadata.uid
  return { ...caches, binder, probes, put, memberOf, now: parts.clock.now() }
}

describe('the binder', () => {
  test('keeps a choice when a lease joins the queue ahead of it, and offers the member to nobody else', () => {
    const { put, leases, instances, memberOf, binder } = createWorld()
    put(instances, aReady({ n: 1 }))
    put(leases, waiting(2))
    expect(memberOf(waiting(2))).toBe('uid-1')
    put(leases, waiting(1), waiting(3))
    expect([1, 2, 3].map((n) => memberOf(waiting(n)))).toEqual([undefined, 'uid-1', undefined])
    expect([1, 3].map((n) => binder.queueOf(waiting(n)).position(`uid-lease-${n}`))).toEqual([1, 2])
  })

  test('assigns another member when the chosen one is lost or fails its probe, but not during a write', async () => {
    const { put, leases, instances, memberOf, binder, probes, now } = createWorld()
    put(instances, aReady({ n: 1 }), aReady({ n: 2 }), aReady({ n: 3 }))
    put(leases, waiting(1))
    expect(memberOf(waiting(1))).toBe('uid-1')
    put(instances, aLeased({ n: 1, lease: 'other' }))
    expect(memberOf(waiting(1))).toBe('uid-2')
    probes.set('uid-2', { healthy: false, at: now })
    expect(await binder.whileWriting(waiting(1), aReady({ n: 2 }), async () => memberOf(waiting(1)))).toBe('uid-2')
    expect(memberOf(waiting(1))).toBe('uid-3')
  })

  test('keeps the place of a lease whose member is lost during the write', async () => {
    const { put, leases, instances, binder } = createWorld()
    put(instances, aLeased({ n: 1, lease: 'other' }))
    put(leases, waiting(1), waiting(2))
    const position = async () => binder.queueOf(waiting(2)).position('uid-lease-2')
    expect(await binder.whileWriting(waiting(1), aReady({ n: 1 }), position)).toBe(2)
  })

  test('gives no second member to a lease that an earlier leader has reserved one for', () => {
    const { put, leases, instances, memberOf } = createWorld()
    put(instances, aLeased({ n: 1, lease: 'lease-1' }), aReady({ n: 2 }))
    put(leases, waiting(1), waiting(2))
    expect([1, 2].map((n) => memberOf(waiting(n)))).toEqual([undefined, 'uid-2'])
  })

  test('hands members out best first, after any changes of members and template', async () => {
    const aMember = fc
      .record({ n: fc.integer({ min: 1, max: 12 }), free: fc.boolean(), isA: fc.boolean(), second: fc.nat({ max: 3 }) })
      .map(({ n, free, isA, second }) => {
        const options = { n, createdAt: T0 + second * SECOND, specHash: isA ? HASH_A : HASH_B }
        return free ? aReady(options) : aLeased({ ...options, lease: 'other' })
      })
    const aStep = fc.tuple(
      fc.oneof(fc.array(aMember, { maxLength: 10 }), fc.array(aMember, { maxLength: 1 })),
      fc.constantFrom(HASH_A, HASH_B),
    )
    const property = fc.property(fc.array(aStep, { maxLength: 12 }), (steps) => {
      const { put, pools, leases, instances, memberOf, binder } = createWorld()
      const queue = Array.from({ length: 12 }, (_, n) => waiting(n))
      put(leases, ...queue)
      for (const [members, hash] of steps) {
        put(instances, ...members)
        if (pools.list()[0]?.status?.currentSpecHash !== hash) put(pools, poolOn(hash))
        const best = candidatesOf(poolOn(hash), instances.list(), { pending: [] }).map(({ uid }) => uid)
        expect(queue.flatMap((lease) => memberOf(lease) ?? [])).toEqual(best)
        for (const lease of queue) binder.forget(lease)
      }
    })
    await fc.assert(property, { seed: 11, numRuns: 100 })
  })
})
