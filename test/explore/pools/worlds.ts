/** The worlds that `explore pools` explores, and a small subset for a quick test. */

import { scaling } from '../../support/fixtures/builders.ts'
import { SMALL_TEMPLATE_WORLDS, TEMPLATE_WORLDS } from './broken-templates.ts'
import { CLEANUP_WORLDS, SMALL_CLEANUP_WORLD } from './cleanup-worlds.ts'
import type { WorldConfig } from './config.ts'
import { REVISION_WORLDS, SMALL_REVISION_WORLDS } from './revisions.ts'
import { SCHEDULE_WORLDS, SMALL_SCHEDULE_WORLD } from './schedule.ts'
import { SMALL_SNAPSHOT_WORLDS, SNAPSHOT_WORLDS } from './snapshot-worlds.ts'

const policy = (maxSurge: number, minReadyDuringUpgrade: number, maxRecycling = 1) => ({
  maxSurge,
  minReadyDuringUpgrade,
  maxRecycling,
})

/** Worlds of a few hundred states, each of which covers one behaviour. */
export const SMALL_WORLDS: readonly WorldConfig[] = [
  { name: 'small-fill', spec: { size: 1 }, filled: false, budget: { crashes: 1, lostAnswers: 1 } },
  { name: 'small-fill-lag', spec: { size: 2 }, filled: false, budget: { lags: 1 } },
  { name: 'small-fail', spec: { size: 1 }, filled: false, budget: { failures: 1, slow: 1 } },
  { name: 'small-fail-crash', spec: { size: 1 }, filled: false, budget: { failures: 1, crashes: 1, pauses: 1 } },
  { name: 'small-full', spec: { size: 1 }, filled: false, budget: { failures: 1, slow: 2 } },
  { name: 'small-bad', spec: { size: 1, upgradePolicy: policy(1, 0) }, budget: { edits: 2 }, edits: ['bad', 'v2'] },
  { name: 'small-hang', spec: { size: 1, upgradePolicy: policy(1, 0) }, budget: { edits: 2 }, edits: ['hang', 'v2'] },
  { name: 'small-roll-one', spec: { size: 1, upgradePolicy: policy(1, 0) }, budget: { edits: 1 }, edits: ['v2'] },
  { name: 'small-roll', spec: { size: 2, upgradePolicy: policy(1, 2) }, budget: { edits: 1 }, edits: ['v2'] },
  { name: 'small-roll-dark', spec: { size: 2, upgradePolicy: policy(0, 0) }, budget: { edits: 1 }, edits: ['v2'] },
  {
    name: 'small-roll-back',
    spec: { size: 2, upgradePolicy: policy(1, 1) },
    budget: { edits: 2 },
    edits: ['v1', 'v2'],
  },
  { name: 'small-shrink', spec: { size: 2 }, budget: { edits: 1 }, edits: ['shrink'] },
  {
    name: 'small-roll-ceiling',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 2 }), upgradePolicy: policy(1, 0) },
    budget: { edits: 1, claims: 1, releases: 1 },
    edits: ['v2'],
  },
  {
    name: 'small-roll-leased',
    spec: { size: 1, upgradePolicy: policy(1, 0) },
    budget: { edits: 1, claims: 1, pauses: 1 },
    edits: ['v2'],
    pausing: ['lease'],
  },
  {
    // Only a verified lease records its choice before it reserves the member.
    name: 'roll-verified',
    spec: { size: 1, upgradePolicy: policy(1, 0) },
    budget: { edits: 1, claims: 1 },
    edits: ['v2'],
    verified: true,
  },
  SMALL_CLEANUP_WORLD,
  SMALL_SCHEDULE_WORLD,
  ...SMALL_SNAPSHOT_WORLDS,
  ...SMALL_TEMPLATE_WORLDS,
  ...SMALL_REVISION_WORLDS,
  { name: 'small-lease', spec: { size: 1 }, budget: { claims: 1, releases: 1 } },
  { name: 'small-lease-crash', spec: { size: 1 }, budget: { claims: 1, crashes: 1 } },
  { name: 'small-expire', spec: { size: 1 }, leasesExpire: true, budget: { claims: 1 } },
  { name: 'small-race', spec: { size: 1 }, budget: { claims: 2, pauses: 1 }, pausing: ['lease'] },
  {
    name: 'small-full-house',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 1, queueTimeout: '1000h' }) },
    budget: { claims: 2 },
  },
  { name: 'small-sick', spec: { size: 1 }, budget: { sickness: 1 } },
  { name: 'small-by-hand', spec: { size: 1 }, budget: { claims: 1, deletes: 1 } },
  { name: 'small-changed', spec: { size: 1 }, budget: { claims: 1, hands: 1 } },
  {
    name: 'small-pruned',
    spec: { size: 1 },
    filled: false,
    budget: { downgrades: 1 },
    pruned: ['clusterinstances.specHash', 'clusterinstances.createdWith', 'clusterpools.currentSpecHash'],
  },
  { name: 'small-pool-deleted', spec: { size: 1 }, budget: { claims: 1, deletes: 1 }, deletes: ['pool'] },
  {
    name: 'small-scaling',
    spec: { scaling: scaling({ minReady: 0, maxClusters: 2 }) },
    budget: { claims: 1, releases: 1 },
  },
]

export const WORLDS: readonly WorldConfig[] = [
  ...SMALL_WORLDS,
  {
    name: 'first-fill',
    spec: { size: 2 },
    filled: false,
    budget: { pauses: 1, crashes: 1, lostAnswers: 1, failures: 1 },
  },
  {
    name: 'one-member',
    spec: { size: 1, upgradePolicy: policy(1, 0) },
    budget: { edits: 2, crashes: 1, pauses: 1 },
    edits: ['v1', 'v2'],
  },
  {
    name: 'one-lagging',
    spec: { size: 1, upgradePolicy: policy(1, 0) },
    budget: { edits: 1, claims: 1, lags: 1 },
    edits: ['v2'],
  },
  {
    name: 'two-rolling',
    spec: { size: 2, upgradePolicy: policy(1, 1) },
    budget: { edits: 2, pauses: 1 },
    edits: ['v1', 'v2'],
  },
  {
    name: 'two-at-once',
    spec: { size: 2, upgradePolicy: policy(0, 0, 2) },
    budget: { edits: 1, pauses: 1 },
    edits: ['v2'],
  },
  {
    name: 'two-leased',
    spec: { size: 2, upgradePolicy: policy(1, 1) },
    budget: { edits: 1, claims: 1 },
    edits: ['v2'],
  },
  {
    name: 'roll-by-hand',
    spec: { size: 2, upgradePolicy: policy(0, 1) },
    budget: { edits: 1, deletes: 1, lags: 1 },
    edits: ['v2'],
    lagging: ['instances'],
    deletes: ['instance'],
  },
  { name: 'sick-and-leased', spec: { size: 1 }, budget: { claims: 1, sickness: 1, releases: 1 } },
  { name: 'claims-and-crashes', spec: { size: 1 }, budget: { claims: 2, crashes: 1 } },
  { name: 'claims-and-lost-answers', spec: { size: 1 }, budget: { claims: 2, lostAnswers: 1 } },
  { name: 'claims-and-lag', spec: { size: 1 }, budget: { claims: 2, lags: 1 }, lagging: ['instances', 'leases'] },
  { name: 'release-and-lag', spec: { size: 1 }, budget: { claims: 1, releases: 1, lags: 1, lostAnswers: 1 } },
  { name: 'leases-expire', spec: { size: 1 }, leasesExpire: true, budget: { claims: 2, crashes: 1 } },
  {
    name: 'bad-template',
    spec: { size: 1, upgradePolicy: policy(1, 0) },
    budget: { edits: 2, slow: 1 },
    edits: ['v1', 'v2', 'bad', 'hang', 'full'],
  },
  { name: 'bad-for-two', spec: { size: 2, upgradePolicy: policy(1, 1) }, budget: { edits: 2 }, edits: ['bad', 'v2'] },
  { name: 'failures', spec: { size: 2 }, filled: false, budget: { failures: 2, slow: 1 } },
  {
    name: 'sickness',
    spec: { size: 2, upgradePolicy: policy(1, 1) },
    budget: { sickness: 1, edits: 1 },
    edits: ['v2'],
  },
  {
    name: 'pause-and-resume',
    spec: { size: 2, upgradePolicy: policy(1, 1) },
    budget: { edits: 3 },
    edits: ['v2', 'pause', 'resume'],
  },
  { name: 'grow-and-shrink', spec: { size: 2 }, budget: { edits: 2 }, edits: ['grow', 'shrink', 'v2'] },
  { name: 'by-hand', spec: { size: 1 }, budget: { claims: 1, deletes: 2 }, deletes: ['pool', 'instance', 'lease'] },
  {
    name: 'pruned-binding',
    spec: { size: 1 },
    budget: { claims: 1, downgrades: 1 },
    pruned: ['clusterinstances.leaseRef', 'clusterinstances.binding', 'clusterleases.binding'],
  },
  {
    name: 'pruned-and-crashes',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 1, queueTimeout: '1000h' }) },
    budget: { claims: 1, releases: 1, downgrades: 1, crashes: 1 },
    pruned: [
      'clusterinstances.leaseRef',
      'clusterinstances.specHash',
      'clusterinstances.createdWith',
      'clusterleases.binding',
    ],
  },
  {
    name: 'changed-by-hand',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 1, queueTimeout: '1000h' }) },
    budget: { claims: 2, hands: 1, releases: 1 },
  },
  {
    name: 'changed-twice',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 1, queueTimeout: '1000h' }) },
    budget: { claims: 1, hands: 2, releases: 1 },
  },
  {
    name: 'changed-and-crashes',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 1, queueTimeout: '1000h' }) },
    budget: { claims: 1, hands: 1, releases: 1, crashes: 1 },
  },
  {
    name: 'changed-and-lagging',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 1, queueTimeout: '1000h' }) },
    budget: { claims: 1, hands: 1, releases: 1, lags: 1 },
  },
  {
    name: 'pool-deleted',
    spec: { size: 1 },
    budget: { claims: 1, deletes: 1, crashes: 1, lostAnswers: 1 },
    deletes: ['pool'],
  },
  {
    name: 'to-zero-and-back',
    spec: { scaling: scaling({ minReady: 0, maxClusters: 2 }) },
    budget: { claims: 2, releases: 1 },
  },
  {
    name: 'at-the-ceiling',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 2 }) },
    budget: { claims: 2, edits: 1 },
    edits: ['v2'],
  },
  {
    name: 'no-room-to-surge',
    spec: { scaling: scaling({ minReady: 2, maxClusters: 2 }) },
    budget: { edits: 1, claims: 1, releases: 1 },
    edits: ['v2'],
  },
  {
    name: 'scaling-rolls',
    spec: { scaling: scaling({ minReady: 1, maxClusters: 3 }), upgradePolicy: policy(2, 0, 2) },
    budget: { edits: 1, claims: 1 },
    edits: ['v2'],
  },
  {
    name: 'floor-never',
    spec: { size: 1, upgradePolicy: policy(0, 1) },
    budget: { edits: 1, claims: 1, releases: 1 },
    edits: ['v2'],
  },
  {
    name: 'fresh-only',
    spec: { size: 1, upgradePolicy: policy(1, 1) },
    freshOnly: true,
    budget: { claims: 1, edits: 1, releases: 1 },
    edits: ['v2'],
  },
  ...CLEANUP_WORLDS,
  ...SNAPSHOT_WORLDS,
  ...TEMPLATE_WORLDS,
  ...REVISION_WORLDS,
  ...SCHEDULE_WORLDS,
]

export function worldNamed(name: string): WorldConfig {
  const world = WORLDS.find((candidate) => candidate.name === name)
  if (world === undefined) throw new RangeError(`there is no world ${name}`)
  return world
}
