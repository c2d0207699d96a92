import { describe, expect, test } from 'vitest'
import { aBinding, aLease, aLeased, aPool, aReady, MINUTE, T0 } from '../../../test/support/fixtures/builders.ts'
import type { ClusterInstance, InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import { isFree } from '../lease/candidates.ts'
import { holderOf, needsRepair } from './holder.ts'
import { recyclingStatus } from './instance-status.ts'
import type { LeaseOfInstance } from './observed.ts'
import { planInstance } from './plan-instance.ts'

const leased = aLeased({ n: 1 })
const settled = planInstance(observe(leased, boundTo(leased)), T0)

function boundTo(instance: ClusterInstance, name = 'lease-1', boundAt = '2026-01-05T12:00:00Z'): ClusterLease {
  return aLease({ name, phase: 'Bound', boundAt, binding: aBinding(instance, name) })
}

function observe(instance: ClusterInstance, ...leases: ClusterLease[]) {
  const holder = holderOf(instance, leases)
  const lease: LeaseOfInstance = holder === undefined ? { state: 'none' } : { state: 'found', lease: holder }
  const member = { state: 'Running' as const, message: '', at: T0 }
  return { instance, lease, pool: { state: 'found' as const, pool: aPool() }, evidence: { member }, watchingSince: T0 }
}

/** Simulates `kubectl edit --subresource=status`. An undefined value removes the field. */
const changed = (
  by: { [K in keyof InstanceStatus]?: InstanceStatus[K] | undefined },
  from = leased,
): ClusterInstance => ({
  ...from,
  status: Object.fromEntries(
    Object.entries({ ...from.status, ...by }).filter(([, value]) => value !== undefined),
  ) as InstanceStatus,
})

describe('a leased member whose status was edited is restored from its lease', () => {
  const other = { name: 'lease-2', uid: 'uid-lease-2' }
  test.each<[string, Parameters<typeof changed>[0]]>([
    ['free', { leaseRef: undefined, binding: undefined, phase: 'Ready' }],
    ['free in every respect', { ...aReady().status }],
    ['without leaseRef', { leaseRef: undefined }],
    ['without binding', { binding: undefined }],
    ['Leased by nobody', { leaseRef: undefined, binding: undefined }],
    ['leased by another', { leaseRef: other }],
    ['bound to another', { binding: aBinding(aReady({ n: 2 }), 'lease-2') }],
    ['new', { phase: 'Creating' }],
    ['failed', { phase: 'Failed' }],
  ])('%s', (_name, by) => {
    const instance = by.phase === 'Ready' && by.conditions ? aReady({ n: 1 }) : changed(by)
    const { status, actions, notes } = planInstance(observe(instance, boundTo(leased)), T0)
    expect(status).toMatchObject({
      phase: 'Leased',
      leaseRef: leased.status?.leaseRef,
      binding: leased.status?.binding,
    })
    expect(actions).toEqual([])
    expect(notes).toMatchObject([{ reason: 'StatusChanged', level: 'Warning' }])
  })

  test('and then left alone', () => {
    expect(settled.notes.map(({ reason }) => reason)).not.toContain('StatusChanged')
    expect(settled.status.phase).toBe('Leased')
  })

  test('of two leases bound to it, the one that it names keeps it, otherwise the earliest', () => {
    const [first, second] = [boundTo(leased, 'lease-1'), boundTo(leased, 'lease-2', '2026-01-05T11:00:00Z')]
    expect(holderOf(leased, [second, first])).toBe(first)
    expect(holderOf(aReady({ n: 1 }), [first, second])).toBe(second)
    expect(needsRepair(leased, second)).toBe(false)
  })

  test('one that is being destroyed waits until the lease has heard of it', () => {
    const going = changed({ phase: 'Recycling', leaseRef: undefined, binding: undefined })
    expect(planInstance(observe(going, boundTo(leased)), T0).actions).toEqual([])
    expect(planInstance(observe(going), T0).actions).toEqual([{ kind: 'DestroyMember' }])
  })
})

describe('a used member never becomes Ready again (I2)', () => {
  const cause = { reason: 'Released' as const, message: 'released' }
  const recycling = { ...leased, status: recyclingStatus(leased, cause, T0) }
  const free = { leaseRef: undefined, binding: undefined }
  const asLeased = { ...leased, status: planInstance(observe(changed(free), boundTo(leased)), T0).status }
  test.each<[string, ClusterInstance]>([
    ['made Ready while it is recycled', changed({ ...free, phase: 'Ready' }, recycling)],
    ['made new while it is recycled', changed({ ...free, phase: 'Creating' }, recycling)],
    ['made Ready after its lease has gone', changed({ ...free, phase: 'Ready' }, asLeased)],
  ])('%s', (_name, instance) => {
    expect(isFree(instance)).toBe(false)
    const { status } = planInstance(observe(instance), T0 + MINUTE)
    expect(status.phase).toBe('Recycling')
    expect(findCondition(status.conditions, 'Ready')?.reason).toBe('StatusChanged')
  })

  test('not even if only its ended lease shows the use', () => {
    const ended = aLease({ ...boundTo(leased).status, phase: 'Released' })
    expect(planInstance(observe(aReady({ n: 1 }), ended), T0).status.phase).toBe('Recycling')
    const cancelled = aLease({ phase: 'Released', binding: aBinding(leased) })
    expect(planInstance(observe(aReady({ n: 1 }), cancelled), T0).status.phase).toBe('Ready')
  })
})
