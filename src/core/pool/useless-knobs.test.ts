import { describe, expect, test } from 'vitest'
import {
  aLeased,
  anInstance,
  aPool,
  aReady,
  HASH_B,
  observedPool,
  scaling,
  T0,
} from '../../../test/support/fixtures/builders.ts'
import type { PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { planPool } from './plan-pool.ts'

const warnings = (spec: Partial<PoolSpec>) =>
  planPool(observedPool({ pool: aPool(spec) }), T0)
    .notes.filter(({ level }) => level === 'Warning')
    .map(({ reason, message }) => `${reason}: ${message}`)
const policy = (maxSurge: number, minReadyDuringUpgrade?: number) => ({
  maxRecycling: 1,
  maxSurge,
  ...(minReadyDuringUpgrade === undefined ? {} : { minReadyDuringUpgrade }),
})

describe('settings under which no member can be replaced are accepted, and reported with their resolved values', () => {
  const never = 'FloorNeverSatisfied: No upgrade can ever replace a member:'
  test.each<[string, Partial<PoolSpec>, string[]]>([
    [
      'no surge and a floor at the size, which is the default',
      { size: 2, upgradePolicy: policy(0) },
      [
        `${never} maxSurge is 0 and minReadyDuringUpgrade (2) is not below the desired number of Ready members (2); raise maxSurge or lower minReadyDuringUpgrade`,
      ],
    ],
    [
      'no room for the surge under the ceiling',
      { scaling: scaling({ minReady: 2, maxClusters: 2 }) },
      [
        `${never} maxSurge is 1, of which 0 fit under the pool's limit of 2, and minReadyDuringUpgrade (2) is not below the desired number of Ready members (2); raise maxClusters or lower minReadyDuringUpgrade`,
      ],
    ],
    [
      'a floor above what surge can reach',
      { size: 1, upgradePolicy: policy(1, 2) },
      [
        `${never} maxSurge is 1 and minReadyDuringUpgrade (2) is not below the desired number of Ready members (1); raise maxSurge or lower minReadyDuringUpgrade`,
      ],
    ],
    ['the defaults say nothing', { size: 2 }, []],
    ['a floor below the size says nothing', { size: 2, upgradePolicy: policy(0, 1) }, []],
    ['a pool that scales to zero says nothing', { scaling: scaling({ minReady: 0 }), upgradePolicy: policy(0) }, []],
  ])('%s', (_name, spec, expected) => {
    expect(warnings(spec)).toEqual(expected)
  })

  test('it is Stalled only once there is a member to replace', () => {
    const pool = aPool({ size: 1, upgradePolicy: policy(0) })
    const stalled = (specHash?: string) =>
      planPool(observedPool({ pool, instances: [aReady({ n: 1, ...(specHash ? { specHash } : {}) })] }), T0)
        .status.conditions?.filter(({ type }) => type === 'Stalled')
        .map(({ reason }) => reason)
    expect(stalled()).toEqual([])
    expect(stalled(HASH_B)).toEqual(['FloorNeverSatisfied'])
  })
})

test('a snapshot that no backend restores is reported, and its pool is still filled', () => {
  const snapshot = { ...aPool().spec.snapshot, enabled: true } as NonNullable<PoolSpec['snapshot']>
  expect(warnings({ snapshot })).toEqual([
    'SpecIgnored: spec.snapshot has no effect: backend embedded has no snapshots, so every member is made from scratch',
  ])
  const plan = planPool(observedPool({ pool: aPool({ snapshot }) }), T0)
  expect(plan.actions.length).toBeGreaterThan(0)
})

test.each<[Partial<PoolSpec>, string]>([
  [
    { scaling: scaling({}), creatingTimeout: '1m' },
    'spec.creatingTimeout has no effect: use spec.scaling.creatingTimeout',
  ],
  [{ ttl: '400d' }, 'spec.ttl has no effect: a duration is at most 365 days'],
])('a duration without effect is reported: %j', (spec, message) => {
  expect(warnings(spec)).toEqual([`SpecIgnored: ${message}`])
})

test('a pool of fixed size replaces a member after its own creatingTimeout', () => {
  const observed = observedPool({
    pool: aPool({ size: 1, creatingTimeout: '1m' }),
    instances: [anInstance({ since: T0 })],
  })
  const failuresAt = (now: number) => planPool(observed, now).status.consecutiveFailures
  expect([failuresAt(T0 + 60_000), failuresAt(T0 + 61_000)]).toEqual([0, 1])
})

test('a pool whose limit was lowered says that it is over it, not that every member is leased', () => {
  const instances = [...[1, 2, 3, 4].map((n) => aLeased({ n })), aReady({ n: 5 }), aReady({ n: 6 })]
  const { status } = planPool(observedPool({ pool: aPool({ size: 2, maxClusters: 3 }), instances }), T0)
  expect(status.conditions?.find(({ type }) => type === 'Notice')?.message).toMatch(
    /^the pool is over its limit of 3, with 4 leased and 2 Ready/,
  )
})
