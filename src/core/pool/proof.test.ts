/** The held upgrade and the fallback, one pass at a time. `npm run explore -- pools` follows them through every order of events. */

import { describe, expect, test } from 'vitest'
import {
  aLeased,
  anInstance,
  aPool,
  aReady,
  HASH_A,
  HASH_B,
  observedPool,
  SECOND,
  storedTemplates,
  T0,
} from '../../../test/support/fixtures/builders.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { PoolSpec, PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import { candidatesOf } from '../lease/candidates.ts'
import type { PoolObserved, StoredTemplate, UsableTemplate } from './observed.ts'
import { planPool } from './plan-pool.ts'

const WEB = { workload: 'Deployment shop/web', addon: 'shop' }
const STARTED = { workloads: { notStarted: [] } }
const STARTING = { workloads: { notStarted: [WEB] }, since: T0 - SECOND }
const STUCK = { workloads: { notStarted: [{ ...WEB, pod: 'web-1', reason: 'ErrImagePull', message: 'not found' }] } }
const old = (n: number, over: object = STARTED) => aReady({ n, specHash: HASH_B, ...over })
const FIRST = { number: 1, source: 'Initial', specHash: HASH_B, template: HASH_B, outcome: 'Complete', worked: true }

interface Given extends Partial<PoolObserved> {
  readonly lastWorking?: StoredTemplate | undefined
  readonly spec?: Partial<PoolSpec>
  readonly status?: Partial<PoolStatus>
}

function plan(instances: ClusterInstance[], { spec, status: before, lastWorking, ...rest }: Given = {}) {
  const stored = {
    currentSpecHash: HASH_A,
    workingSpecHash: HASH_B,
    revision: 1,
    revisions: [FIRST],
    ...before,
  } as PoolStatus
  const pool = aPool({ addons: [{ name: 'shop', manifest: '' }], ...spec }, { status: stored })
  const { actions, status, requeueAfterMs } = planPool(
    observedPool({ pool, instances, templates: storedTemplates(lastWorking && { [HASH_B]: lastWorking }), ...rest }),
    T0,
  )
  const deeds = actions.flatMap((action) => {
    if (action.kind === 'StoreRecord') return []
    if (action.kind === 'CreateInstance') return action.specHash === HASH_A ? 'create new' : 'create old'
    return action.kind === 'RecycleInstance' ? `recycle ${action.name.split('-').at(-1)}` : action.kind
  })
  const offered = candidatesOf({ ...pool, status }, instances, { pending: [] }).map(({ index }) => index)
  return { deeds, status, offered, requeueAfterMs, notice: findCondition(status.conditions, 'Notice') }
}

describe('an upgrade of a pool with addons', () => {
  test('names the cause of its failure once a member shows it', () => {
    const unstartedSince = formatTimestamp(T0 - 3_600 * SECOND)
    const vague = plan([aReady({ n: 2, ...STARTING })], { status: { revision: 2, trial: { unstartedSince } } }).status
    expect(vague.trial?.failure).toMatch(/has not started$/)
    const both = [aReady({ n: 2, ...STARTING }), aReady({ n: 3, ...STUCK })]
    expect(plan(both, { status: vague }).status.trial?.failure).toMatch(/pod web-1: not found$/)
  })

  test('is held by a workload that does not start, says why, and offers the old members first', () => {
    const { deeds, status, notice, offered } = plan([old(1), old(2), aReady({ n: 3, ...STUCK })])
    expect({ deeds, offered }).toEqual({ deeds: [], offered: [1, 2, 3] })
    expect(findCondition(status.conditions, 'Upgrading')?.reason).toBe('UpgradeHeld')
    expect(notice?.message).toContain(
      'pool-ci-small-3: addon shop: Deployment shop/web has not started: pod web-1: not found; the upgrade is waiting; if the workload need not start, set holdUpgrade: false on that addon',
    )
  })

  test.each([
    ['have not been checked', {}, undefined],
    ['are starting', STARTING, 'AddonsStarting'],
    ['take over a minute', { ...STARTING, since: T0 - 60 * SECOND }, 'AddonNotStarted'],
    ['cannot be read', { workloads: { notStarted: [], error: 'timed out' } }, 'AddonNotStarted'],
  ])('is held while the workloads %s', (_what, state, reason) => {
    const { deeds, notice } = plan([old(1), old(2), aReady({ n: 3, ...state })])
    expect([deeds, notice?.reason]).toEqual([[], reason])
  })

  test('goes on once they have started, also after that member is gone', () => {
    const { deeds, status, offered } = plan([old(1), old(2), aReady({ n: 3, ...STARTED })])
    expect([deeds[0], status.workingSpecHash, offered]).toEqual(['recycle 1', HASH_A, [3, 1, 2]])
    expect(plan([old(1), old(2), aReady({ n: 4 })], { status }).deeds[0]).toBe('recycle 1')
  })

  test('is not held by a workload that failed in every old member too, but still reports it', () => {
    const { deeds, notice } = plan([old(1, STUCK), old(2, STUCK), aReady({ n: 3, ...STUCK })])
    expect([deeds[0], notice?.reason]).toEqual(['recycle 1', 'AddonNotStarted'])
  })

  test.each([
    ['started it', STARTED],
    ['is still starting it', STARTING],
    ['has not been checked', {}],
  ])('is held if one old member %s', (_what, state) => {
    expect(plan([old(1, STUCK), old(2, state), aReady({ n: 3, ...STUCK })]).deeds).toEqual([])
  })

  test('is not held by an addon that opted out', () => {
    const addons = [{ name: 'shop', holdUpgrade: false }, { name: 'other' }]
    expect(plan([old(1), old(2), aReady({ n: 3, ...STUCK })], { spec: { addons } }).deeds[0]).toBe('recycle 1')
  })

  test.each([STUCK, {}])('takes the place of an unproven member to try the next template: %j', (state) => {
    const unproven = old(3, { ...state, specHash: 'cccccccccccccccc' })
    expect(plan([old(1), old(2), unproven]).deeds).toEqual(['recycle 3', 'create new'])
  })

  test('without a surge gives up one old member, and no second', () => {
    const spec = { size: 3, upgradePolicy: { maxSurge: 0, maxRecycling: 3, minReadyDuringUpgrade: 0 } }
    expect(plan([old(1), old(2), old(3)], { spec }).deeds).toEqual(['recycle 1', 'create new'])
    expect(plan([old(2), old(3), aReady({ n: 4, ...STUCK })], { spec }).deeds).toEqual([])
  })
})

test('the fields of an addon that are not installed get a notice', () => {
  const addons = [
    { name: 'shop', chart: { path: 'shop' }, manifest: 'a' },
    { name: 'b', manifest: 'a', url: 'https://b' },
  ]
  expect(plan([], { spec: { addons } }).notice).toMatchObject({
    reason: 'SpecIgnored',
    message:
      'the manifest of addon shop has no effect beside its chart: move it to an addon of its own; the url of addon b has no effect beside its manifest: move it to an addon of its own',
  })
})

describe('a fallback', () => {
  const spec = { upgradePolicy: { maxSurge: 1, maxRecycling: 1, fallback: 'LastWorking' } } as const
  const lastWorking: UsableTemplate = {
    state: 'usable',
    hash: HASH_B,
    version: 1,
    spec: aPool().spec,
    bootstrapConfigs: [],
  }
  const given = { spec, lastWorking }
  const failing = {
    consecutiveFailures: 3,
    failures: [{ uid: 'gone', name: 'gone', reason: 'CreateFailed', at: formatTimestamp(T0 - 9 * SECOND) }],
    nextAttemptAt: formatTimestamp(T0 + 9 * SECOND),
    lastFailureReason: 'Bad_Name',
  }

  test('refills the pool from the old template, while one member tries the new one', () => {
    expect(plan([aLeased({ n: 1, specHash: HASH_B })], given).deeds).toEqual(['create new', 'create old', 'create old'])
  })

  test('is off with None', () => {
    const none = { upgradePolicy: { ...spec.upgradePolicy, fallback: 'None' } } as const
    expect(plan([], { lastWorking, spec: none, status: failing }).deeds).toEqual([])
  })

  describe('that the spec does not name', () => {
    const byDefault = (instances: ClusterInstance[], more: Given = {}) =>
      plan(instances, { lastWorking, ...more }).deeds
    const noSurge = { upgradePolicy: { maxSurge: 0, maxRecycling: 1, minReadyDuringUpgrade: 0 } }

    test('refills a pool that has a Ready member', () => {
      expect(byDefault([old(1)])).toEqual(['create new', 'create old'])
    })

    test('builds a pool without a Ready member from the new template', () => {
      expect(byDefault([aLeased({ n: 1, specHash: HASH_B })])).toEqual(['create new', 'create new'])
    })

    test('refills that pool once the new template has failed, or an addon shows a fault', () => {
      expect(byDefault([], { status: failing })).toEqual(['create old', 'create old'])
      expect(byDefault([anInstance({ n: 1, since: T0, ...STUCK })])).toEqual(['create old', 'create old'])
      expect(byDefault([anInstance({ n: 1, ...STARTING })])).toEqual(['create new'])
    })

    test('keeps the pace of a pool without addons, until a job takes a member', () => {
      const fast = { addons: [], upgradePolicy: { maxSurge: 0, maxRecycling: 2, minReadyDuringUpgrade: 0 } }
      expect(byDefault([old(1), old(2)], { spec: fast })).toEqual([
        'recycle 1',
        'recycle 2',
        'create new',
        'create new',
      ])
      const taken = aLeased({ n: 2, specHash: HASH_B, since: T0 })
      expect(byDefault([old(1), taken], { spec: { addons: [] } })).toEqual(['create new', 'create old'])
    })

    test('creates no extra member under maxSurge 0, also between two attempts', () => {
      expect(byDefault([old(1), old(2)], { spec: noSurge })).toEqual(['recycle 1', 'create new'])
      expect(byDefault([old(2), anInstance({ n: 3, since: T0, ...STUCK })], { spec: noSurge })).toEqual([])
      expect(byDefault([old(2)], { spec: noSurge, status: failing })).toEqual([])
      expect(byDefault([], { spec: noSurge, status: failing })).toEqual(['create old'])
    })
  })

  test('works in backoff, keeps its Creating members, and resets no failure', () => {
    const instances = [old(1, { since: T0 }), anInstance({ n: 2, specHash: HASH_B, since: T0 })]
    const { deeds, status, notice } = plan(instances, { ...given, spec: { ...spec, size: 3 }, status: failing })
    expect([deeds, status.consecutiveFailures]).toEqual([['create old'], 3])
    expect(notice?.message).toMatch(/^Bad_Name.*; meanwhile the pool is refilled from the last template that worked$/)
  })

  test('keeps an empty pool from being Failing, which would refuse leases', () => {
    expect(plan([], { ...given, status: failing }).status.phase).toBe('Backoff')
  })

  test.each<[string, Given]>([
    ['unreadable', { specHash: { state: 'unreadable', reason: 'BootstrapUnreadable', message: 'no such config' } }],
    ['unsupported', { unsupportedSettings: [{ path: 'spec.cluster.version', what: 'that version' }] }],
  ])('covers a template that is %s', (_what, broken) => {
    expect(plan([], { ...given, ...broken }).deeds).toEqual(['create old', 'create old'])
  })

  test('backs off and says so when the old template fails too', () => {
    const failed = anInstance({ n: 1, specHash: HASH_B, phase: 'Failed', message: 'no such chart' })
    const { deeds, status, notice } = plan([failed], { ...given, status: failing })
    expect([deeds, status.consecutiveFailures, status.fallback?.consecutiveFailures]).toEqual([['recycle 1'], 3, 1])
    expect(notice?.message).toContain('the last template that worked cannot be built: pool-ci-small-1: no such chart')
  })

  test.each<[Given['lastWorking'], string]>([
    [undefined, 'cannot be built: its template is not stored'],
    [{ state: 'unusable', message: 'its files changed' }, 'cannot be built: its files changed'],
  ])('says why it has no template', (stored, text) => {
    expect(plan([], { spec, lastWorking: stored, status: failing }).notice?.message).toContain(text)
  })

  test('ends when the new template works', () => {
    const { deeds, status } = plan([old(1), old(2), aReady({ n: 3, ...STARTED })], given)
    expect([deeds, status.fallback]).toEqual([['recycle 1', 'create new'], undefined])
  })
})
