import { expect, test } from 'vitest'
import { aLease } from '../../../test/support/fixtures/builders.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { systemClock } from '../../kube/clock.ts'
import { createIssuerIndex } from './issuer-index.ts'

test('asks each cluster once, and follows leases that begin and end', async () => {
  const leases = new Map<string, ClusterLease>()
  const listeners = new Set<(name: string) => void>()
  const put = (name: string, phase: 'Bound' | 'Released') => {
    const lease = aLease({ name })
    leases.set(name, {
      ...lease,
      metadata: { name, uid: name },
      status: { ...lease.status!, phase, expiresAt: '2999-01-01T00:00:00Z' },
    })
    for (const listener of listeners) listener(name)
  }
  let reads = 0
  const issuersOf = createIssuerIndex({
    store: {
      list: () => [...leases.values()],
      peek: (name) => leases.get(name),
      onAnyChange(listener) {
        listeners.add(listener)
        return () => listeners.delete(listener)
      },
    },
    clock: { ...systemClock, monotonic: () => 0 },
    async keyIds() {
      reads += 1
      return ['key']
    },
  })
  const names = async (keyId: string) => (await issuersOf(keyId)).leases.map(({ metadata }) => metadata.name)
  put('a', 'Bound')
  expect([await names('key'), await names('other'), reads]).toEqual([['a'], [], 1])
  put('b', 'Bound')
  expect(await names('key')).toEqual(['a', 'b'])
  put('a', 'Released')
  expect([await names('key'), reads]).toEqual([['b'], 3])
})
