import { expect, test } from 'vitest'
import { aPool, aReady, observedPool, T0 } from '../../../test/support/fixtures/builders.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { PoolSpec, PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import type { IsolationStatus } from '../../api/v1alpha1/pool-status.ts'
import { candidatesOf } from '../lease/candidates.ts'
import { planPool } from './plan-pool.ts'

const ENFORCED = { state: 'Enforced' } as const
const OPEN = { state: 'NotEnforced', message: 'Kobe has reached port 53' } as const
const UNKNOWN = { state: 'Unknown', message: 'no answer' } as const

function guest(vkobe: object = {}): ClusterInstance {
  const ready = aReady({ n: 1 })
  const createdWith = { ...ready.status?.createdWith, backend: { type: 'vkobe', vkobe } }
  return { ...ready, status: { ...ready.status, createdWith } } as ClusterInstance
}

interface Given {
  readonly stored?: IsolationStatus
  readonly seen?: IsolationStatus
  readonly spec?: Partial<PoolSpec>
  readonly allowsUnisolated?: boolean
  readonly instances?: ClusterInstance[]
}

function plan({ stored, seen, spec, allowsUnisolated = false, instances = [guest()] }: Given) {
  const pool = aPool({ size: 1, ...spec }, stored && { status: { isolation: stored } as PoolStatus })
  const observed = observedPool({ pool, instances, isolation: seen })
  const { status, actions } = planPool(
    { ...observed, capabilities: { ...observed.capabilities, allowsUnisolated } },
    T0,
  )
  const reasonOf = (type: 'Available' | 'Stalled') => findCondition(status.conditions, type)?.reason
  const leases = candidatesOf({ ...pool, status }, instances, { pending: [] }).length > 0
  expect(actions.map(({ kind }) => kind)).not.toContain('RecycleInstance')
  return { leases, available: reasonOf('Available'), stalled: reasonOf('Stalled'), isolation: status.isolation }
}

test.each<[string, Given]>([
  ['the host has blocked a connection', { seen: ENFORCED }],
  ['that was seen before a restart', { stored: ENFORCED }],
  ['a later check has no result', { stored: ENFORCED, seen: UNKNOWN }],
  ['the host was repaired', { stored: OPEN, seen: ENFORCED }],
  ['the pool accepts the host', { stored: OPEN, spec: { allowUnisolated: true } }],
  ['the operator accepts the host', { stored: OPEN, allowsUnisolated: true }],
  ['the pool wants no policies', { instances: [guest({ networkPolicy: false })] }],
])('a vkobe pool leases if %s', (_when, given) => {
  expect(plan(given)).toMatchObject({ leases: true, available: 'Ready', stalled: undefined })
})

test.each<[string, Given, string, string | undefined]>([
  ['before the first check', {}, 'CheckingIsolation', undefined],
  ['once the host is no longer accepted', { stored: { state: 'Accepted' } }, 'CheckingIsolation', undefined],
  ['if a check has no result', { seen: UNKNOWN }, 'NotIsolated', undefined],
  ['if a forbidden connection works', { seen: OPEN }, 'NotIsolated', 'NotIsolated'],
  ['if the host stops enforcing', { stored: ENFORCED, seen: OPEN }, 'NotIsolated', 'NotIsolated'],
])('a vkobe pool leases nothing %s', (_when, given, available, stalled) => {
  expect(plan(given)).toMatchObject({ leases: false, available, stalled })
})

test('a pool without a free member remembers only a success', () => {
  expect(plan({ stored: OPEN, instances: [] })).toMatchObject({ isolation: undefined, stalled: undefined })
  expect(plan({ stored: ENFORCED, instances: [] }).isolation).toEqual(ENFORCED)
})
