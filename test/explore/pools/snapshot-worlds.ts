/** Worlds whose pool restores its members from a snapshot. Their `failures` are saves and restores that fail or hang. */

import { SNAPSHOTS_ON, scaling } from '../../support/fixtures/builders.ts'
import type { WorldConfig } from './config.ts'

const world = (
  name: string,
  { spec, ...rest }: Omit<WorldConfig, 'name' | 'spec'> & Partial<WorldConfig>,
): WorldConfig => ({
  name,
  spec: { size: 1, snapshot: SNAPSHOTS_ON, ...spec },
  ...rest,
})

const tight = { scaling: scaling({ minReady: 1, maxClusters: 2, queueTimeout: '1000h' }) }

export const SMALL_SNAPSHOT_WORLDS: readonly WorldConfig[] = [
  world('small-snapshot-fail', { filled: false, budget: { failures: 1 } }),
]

export const SNAPSHOT_WORLDS: readonly WorldConfig[] = [
  world('snapshot-back', {
    spec: { size: 0, maxClusters: 1 },
    filled: false,
    budget: { edits: 2 },
    edits: ['v1', 'v2'],
  }),
  world('snapshot-fail-twice', { filled: false, budget: { failures: 2 } }),
  world('snapshot-crash', { filled: false, budget: { failures: 1, crashes: 1 } }),
  world('snapshot-lost-answer', { filled: false, budget: { lostAnswers: 1 } }),
  world('snapshot-roll', { budget: { edits: 1, failures: 1 }, edits: ['v2'] }),
  world('snapshot-roll-lag', { budget: { edits: 1, lags: 1 }, edits: ['v2'], lagging: ['pool', 'instances'] }),
  world('snapshot-gives-way', { spec: tight, filled: false, budget: { claims: 1, releases: 1 } }),
  world('snapshot-deleted', { filled: false, budget: { deletes: 1 }, deletes: ['pool', 'instance'] }),
]
