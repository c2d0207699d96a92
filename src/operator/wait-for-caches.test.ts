import { expect, it } from 'vitest'
import { systemClock } from '../kube/clock.ts'
import { waitForCaches } from './wait-for-caches.ts'

it('reports the caches that have not synced at the timeout', async () => {
  const caches = { pools: { hasSynced: () => true }, leases: { hasSynced: () => false } }
  const waiting = waitForCaches(new Promise(() => undefined), caches, { clock: systemClock, cacheTimeoutMs: 1 })
  await expect(waiting).rejects.toThrow('timed out waiting for the caches of leases:')
})
