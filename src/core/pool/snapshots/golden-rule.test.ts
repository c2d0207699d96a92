import { describe, expect, test } from 'vitest'
import {
  aLease,
  aLeased,
  anInstance,
  aPool,
  aReady,
  CAPABILITIES,
  HASH_A,
  HASH_B,
  type InstanceOptions,
  MINUTE,
  observedPool,
  SNAPSHOTS_ON,
  scaling,
  T0,
} from '../../../../test/support/fixtures/builders.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ClusterInstance } from '../../../api/v1alpha1/cluster-instance.ts'
import type { PoolSpec, PoolStatus } from '../../../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { planPool } from '../plan-pool.ts'

const settings = SNAPSHOTS_ON
const HOUR = 60 * MINUTE
const coming = (over: InstanceOptions = {}) => anInstance({ createdAt: T0, golden: { settings }, ...over })
const saved = (over: InstanceOptions = {}, at = T0) =>
  anInstance({ phase: 'Snapshot', golden: { settings, savedAt: formatTimestamp(at) }, ...over })
const restore = { from: { name: 'pool-ci-small-1', uid: 'uid-1' }, settings }

interface Given {
  readonly spec?: Partial<PoolSpec>
  readonly status?: PoolStatus
  readonly leases?: number
  readonly request?: string
  readonly now?: number
}

function plan(instances: ClusterInstance[], { spec, status, leases = 0, request, now = T0 }: Given = {}) {
  const pool = aPool({ snapshot: settings, ...spec }, status && { status })
  if (request !== undefined) pool.metadata.annotations = { [Annotation.refreshSnapshot]: request }
  const observed = observedPool({
    pool,
    instances,
    leases: Array.from({ length: leases }, (_, at) => aLease({ name: `lease-${at}` })),
    capabilities: { ...CAPABILITIES, hasSnapshots: true },
  })
  const planned = planPool(observed, now)
  const actions = planned.actions.map((action) => {
    if (action.kind === 'RecycleInstance') return `recycle ${action.uid} ${action.cause}`
    const origin = 'origin' in action ? action.origin : undefined
    return origin?.golden ? 'golden' : (origin?.restore?.from.uid ?? 'fresh')
  })
  return { ...planned, actions, notice: planned.status.conditions?.find(({ type }) => type === 'Notice') }
}

describe('a member whose first status was not written', () => {
  const bare = (n: number) => {
    const { status: _lost, ...instance } = anInstance({ n, createdAt: T0 })
    return instance
  }
  const given = { spec: { size: 1 }, status: plan([]).status }

  test('is restored from the snapshot', () => {
    expect(plan([saved(), bare(2)], given).actions).toEqual(['uid-1'])
  })

  test('becomes the one golden member that the pool needs', () => {
    expect(plan([bare(1)], given).actions).toEqual(['golden'])
    expect(plan([bare(1), bare(2)], given).actions).toEqual(['golden', 'fresh'])
  })

  test('is made from scratch if a lease waits for it, or if there is no room for another', () => {
    expect(plan([bare(1)], { ...given, leases: 1 }).actions).toEqual(['fresh', 'golden'])
    expect(plan([bare(1)], { ...given, spec: { size: 1, maxClusters: 1 } }).actions).toEqual(['fresh'])
  })

  test('is told apart from a member that may have a cluster already', () => {
    const started = anInstance({ n: 2, createdAt: T0, specHashVersion: 99 })
    expect(plan([saved(), started], given).actions).toEqual(['fresh'])
    expect(plan([bare(1)], { spec: given.spec }).actions).toEqual(['fresh', 'golden'])
  })
})

describe('the golden member', () => {
  test('comes first, and the others are restored from it', () => {
    expect(plan([])).toMatchObject({ actions: ['golden'], status: { highestIndex: 1 } })
    expect(plan([coming()])).toMatchObject({
      actions: [],
      status: { creating: 0 },
      notice: { reason: 'SnapshotSaving' },
    })
    expect(plan([saved()])).toMatchObject({ actions: ['uid-1', 'uid-1'], status: { goldenBackup: 'pool-ci-small-1' } })
  })

  test('does not keep a lease waiting', () => {
    expect(plan([coming()], { leases: 1 }).actions).toEqual(['fresh'])
  })

  test('is not made without spare room, which the pool says', () => {
    const { actions, notice } = plan([], { spec: { maxClusters: 2 } })
    expect(actions).toEqual(['fresh', 'fresh'])
    expect(notice?.message).toBe(
      'there is no room for a golden member, so members are made from scratch; raise spec.maxClusters above 2',
    )
  })

  test('gives its place to a waiting lease, and takes none once it is shut down', () => {
    const given = { spec: { scaling: scaling({ minReady: 0, maxClusters: 2 }) }, leases: 1 }
    expect(plan([coming(), aLeased({ n: 2 })], given).actions).toEqual(['recycle uid-1 SnapshotNoRoom'])
    expect(plan([saved({ provisioned: true }), aLeased({ n: 2 })], given).actions).toEqual([])
    expect(plan([saved(), aLeased({ n: 2 })], given).actions).toEqual(['uid-1'])
  })

  test('that hangs is counted once and tried again later, while members are made from scratch', () => {
    const now = T0 + 11 * MINUTE
    const first = plan([coming()], { now })
    expect(first.actions).toEqual(['recycle uid-1 SnapshotFailed', 'fresh', 'fresh'])
    expect(first.status).toMatchObject({ consecutiveFailures: 0, snapshot: { failures: 1 } })
    expect(plan([coming()], { now, status: first.status }).status.snapshot?.failures).toBe(1)
    const members = [aReady({ n: 2 }), aReady({ n: 3 })]
    expect(plan(members, { now, status: first.status }).actions).toEqual([])
    expect(plan(members, { now: now + MINUTE, status: first.status }).actions).toEqual(['golden'])
  })

  test('holds back an upgrade until its snapshot is saved', () => {
    const outdated = [aReady({ n: 2, specHash: HASH_B }), aReady({ n: 3, specHash: HASH_B })]
    const spec = { upgradePolicy: { maxRecycling: 1, maxSurge: 0, minReadyDuringUpgrade: 0 } }
    expect(plan([coming(), ...outdated], { spec }).actions).toEqual([])
    expect(plan([saved(), ...outdated], { spec }).actions).toEqual(['recycle uid-2 DriftedReady', 'uid-1'])
  })
})

describe('a snapshot', () => {
  const spec = { size: 1 }

  test('of another template is removed and never used', () => {
    expect(plan([saved({ specHash: HASH_B })], { spec, leases: 1 }).actions).toEqual([
      'recycle uid-1 SnapshotObsolete',
      'golden',
      'fresh',
    ])
  })

  test('is renewed before its ttl, serves meanwhile, and is not used after it', () => {
    expect(plan([saved(), aReady({ n: 2 })], { spec }).requeueAfterMs).toBe(576 * HOUR)
    expect(plan([saved()], { spec, now: T0 + 576 * HOUR }).actions).toEqual(['golden', 'uid-1'])
    expect(plan([saved()], { spec, now: T0 + 720 * HOUR }).actions).toEqual([
      'recycle uid-1 SnapshotObsolete',
      'golden',
    ])
  })

  test('that was replaced stays until no member is reading it', () => {
    const reader = (over: object) => anInstance({ n: 2, createdAt: T0, restore: { ...restore, ...over } })
    expect(plan([saved(), reader({}), saved({ n: 3 })], { spec }).actions).toEqual([])
    expect(plan([saved(), reader({ restoredAt: formatTimestamp(T0) }), saved({ n: 3 })], { spec }).actions).toEqual([
      'recycle uid-1 SnapshotObsolete',
    ])
  })

  test('that cannot be restored is given up at once, also if the operator dies before removing it', () => {
    const failed = anInstance({ n: 2, phase: 'Failed', message: 'damaged', restore })
    const { actions, status, notice } = plan([saved(), failed], { spec })
    expect(actions).toEqual(['recycle uid-2 UnhealthyMember', 'recycle uid-1 SnapshotFailed', 'fresh'])
    expect(notice?.message).toBe(
      'members are made from scratch after 1 snapshot failure in a row: pool-ci-small-2: damaged',
    )
    expect(plan([saved()], { spec, status }).actions).toEqual(['recycle uid-1 SnapshotFailed', 'fresh'])
    const later = T0 + MINUTE
    const next = saved({ n: 4 }, later)
    const proof = aReady({ n: 5, restore: { ...restore, from: { name: 'pool-ci-small-4', uid: 'uid-4' } } })
    expect(plan([next], { spec, status, now: later }).status.snapshot?.consecutiveFailures).toBe(1)
    expect(plan([next, proof], { spec, status, now: later }).status.snapshot).toMatchObject({
      failures: 1,
      consecutiveFailures: 0,
    })
  })

  test('is made by hand once for each value of the annotation', () => {
    const manual = { size: 0, snapshot: { ...settings, refreshOn: 'Manual' as const } }
    expect(plan([], { spec: manual })).toMatchObject({ actions: [], notice: { reason: 'SnapshotNotRequested' } })
    const asked = plan([], { spec: manual, request: 'true' })
    expect(asked.actions).toEqual(['golden'])
    const { status } = plan([saved()], { spec: manual, request: 'true', status: asked.status })
    expect(plan([saved()], { spec: manual, request: 'true', status, now: T0 + 700 * HOUR }).actions).toEqual([])
    expect(plan([saved({ specHash: HASH_B })], { spec: manual, request: 'true', status }).actions).not.toContain(
      'golden',
    )
    expect(plan([saved()], { spec: manual, request: 'again', status }).actions).toEqual(['golden'])
  })

  test('goes when snapshots are switched off, and no member is replaced for switching', () => {
    const off = plan([saved(), aReady({ n: 2, restore })], {
      spec: { size: 1, snapshot: { ...settings, enabled: false } },
    })
    expect(off.actions).toEqual(['recycle uid-1 SnapshotObsolete'])
    expect(off.status.snapshot).toBeUndefined()
    expect(plan([aReady({ n: 2 })], { spec }).actions).toEqual(['golden'])
  })

  test('that is the slower way is reported with both times, which belong to one template', () => {
    const golden = saved({ readyAfterMillis: 8_000 })
    const timed = (readyAfterMillis: number) => plan([golden, aReady({ n: 2, restore, readyAfterMillis })], { spec })
    for (const millis of [700, 8_300, 13_000]) expect(timed(millis).notice).toBeUndefined()
    const { notice, status } = timed(33_000)
    expect(notice?.message).toContain('a restored member took 33 s, and one from scratch 8 s')
    expect(status.currentSpecHash).toBe(HASH_A)
    expect(plan([], { status }).status.snapshot).toMatchObject({ freshMillis: 8_000, restoredMillis: 33_000 })
    expect(plan([], { status: { ...status, currentSpecHash: HASH_B } }).status.snapshot).not.toHaveProperty(
      'freshMillis',
    )
  })
})
