/** Worlds whose first lease asks for a verified cleanup. With room for one member, a quarantine blocks the whole pool. */

import { scaling } from '../../support/fixtures/builders.ts'
import type { WorldConfig } from './config.ts'

const world = (name: string, { budget, ...rest }: Partial<WorldConfig>): WorldConfig => ({
  name,
  spec: { scaling: scaling({ minReady: 1, maxClusters: 1, queueTimeout: '1000h' }) },
  verified: true,
  cleanupFaults: ['lies'],
  budget: { claims: 1, releases: 1, ...budget },
  ...rest,
})

export const SMALL_CLEANUP_WORLD = world('small-cleanup', {
  cleanupFaults: ['stuck', 'throws', 'lies', 'blind', 'silent'],
})

export const CLEANUP_WORLDS: readonly WorldConfig[] = [
  world('cleanup-queue', { budget: { claims: 2 } }),
  world('cleanup-crash', { budget: { requests: 1, crashes: 1 } }),
  world('cleanup-lost-answer', { budget: { requests: 1, lostAnswers: 1 } }),
  world('cleanup-pause', { budget: { pauses: 1 }, pausing: ['instance', 'lease'] }),
  world('cleanup-lag', { budget: { lags: 1 }, lagging: ['instances', 'leases'] }),
  world('cleanup-deleted', { budget: { deletes: 1 }, deletes: ['pool', 'instance', 'lease'] }),
  world('cleanup-changed', { budget: { hands: 1 } }),
  world('cleanup-expired', { budget: { releases: 0, slow: 1 }, leasesExpire: true }),
]
