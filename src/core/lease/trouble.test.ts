import { describe, expect, test } from 'vitest'
import { aBinding, aLease, aLeased, aPool, aReady, MINUTE, T0 } from '../../../test/support/fixtures/builders.ts'
import { formatTimestamp as at } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { leasedStatus, recyclingStatus } from '../instance/instance-status.ts'
import type { MemberEvidence } from '../instance/observed.ts'
import { planInstance } from '../instance/plan-instance.ts'
import { boundStatus, leaseStatusChanged, NEW_LEASE_STATUS, releasedStatus } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { planLease } from './plan-lease.ts'
import { whyEnded, whyNotReady } from './trouble.ts'

const binding = aBinding(aLeased())
const member = { ...aLeased(), status: leasedStatus(aReady(), binding, T0) }
const spare = aReady({ n: 2 })

function observe(lease: ClusterLease, instance: ClusterInstance | undefined): LeaseObserved {
  return {
    lease,
    pool: aPool(),
    pending: [lease],
    instances: [spare],
    bound: instance === undefined ? { state: 'absent' } : { state: 'found', instance },
    probes: new Map([[spare.metadata.uid, { healthy: true, at: T0 + 10 * MINUTE }]]),
    lastServed: new Map(),
    supportsVerifiedDestroy: true,
    connectTokenExists: true,
    bindingId: 'another',
  }
}
const withStatus = (status: LeaseStatus): ClusterLease => ({ ...aLease(), status })
const bound = withStatus(boundStatus(observe(aLease(), member), binding, T0))

const leasePass = (lease: ClusterLease, instance: ClusterInstance | undefined, now = T0 + 10 * MINUTE) => {
  const plan = planLease(observe(lease, instance), now)
  return { ...plan, lease: { ...lease, status: plan.status } }
}

function memberPass(lease: ClusterLease, found: Omit<MemberEvidence, 'at'>, instance = member) {
  const evidence = { member: { ...found, at: T0 } }
  const observed = { instance, lease: { state: 'found', lease }, pool: { state: 'none' }, watchingSince: T0 } as const
  return { ...instance, status: planInstance({ ...observed, evidence }, T0).status }
}
const RUNNING = { state: 'Running', message: 'it answers' } as const

describe('a bound lease whose cluster is down', () => {
  test.each<[string, Omit<MemberEvidence, 'at'>]>([
    ['MemberUnreachable', { state: 'Provisioning', reason: 'MemberUnreachable', message: 'node a is not ready' }],
    ['Unschedulable', { state: 'Unschedulable', reason: 'Unschedulable', message: 'no room' }],
    ['UnhealthyMember', { state: 'Failed', message: 'its storage is corrupt' }],
    ['Restarting', { state: 'Provisioning', message: 'waiting for the server pod' }],
  ])('is not ready with reason %s, and ready again when the cluster is back', (reason, found) => {
    const broken = memberPass(bound, found)
    const { lease } = leasePass(bound, broken)
    const message = `cluster ${member.metadata.name} is not ready: ${found.message}`
    expect(lease.status).toMatchObject({ phase: 'Bound', message })
    expect(whyNotReady(lease)).toMatchObject({ reason, message })
    expect(leaseStatusChanged(lease, leasePass(lease, broken, T0 + 11 * MINUTE).status)).toBe(false)

    const back = leasePass(lease, memberPass(lease, RUNNING, broken)).lease
    expect(findCondition(back.status.conditions, 'Ready')?.status).toBe('True')
    expect(back.status.message).toBeUndefined()
  })

  test('ends with the cause when the data is lost, and stays readable for an hour', () => {
    const lost = memberPass(bound, { state: 'Failed', reason: 'DataLost', message: 'its pod was evicted' })
    const { lease } = leasePass(bound, lost, T0)
    expect(whyEnded(lease)?.message).toBe(`cluster ${member.metadata.name} is lost: its pod was evicted`)
    const kinds = (now: number) => leasePass(lease, undefined, now).actions.map(({ kind }) => kind)
    expect(kinds(T0 + 59 * MINUTE)).toEqual(['DeleteConnectToken'])
    expect(kinds(T0 + 60 * MINUTE)).toContain('DeleteLease')
  })
})

describe('a bound lease whose status was edited', () => {
  const extended = { ...bound.status!, expiresAt: at(T0 + 90 * MINUTE), extensionsCount: 1 }
  const { binding: _binding, clusterName: _name, ...unpaired } = extended
  const pending: [string, LeaseStatus, expiry: number][] = [
    ['Pending', { ...extended, phase: 'Pending' }, 90],
    ['Pending without its cluster', { ...unpaired, phase: 'Pending' }, 90],
    ['that of a new lease', NEW_LEASE_STATUS, 60],
  ]

  test.each([...pending, ['Bound without its cluster', unpaired, 90]])(
    'to %s keeps its member and its expiry, with a warning',
    (_name, status, minutes) => {
      const edited = withStatus(status)
      expect(memberPass(edited, RUNNING).status.phase).toBe('Leased')
      const plan = leasePass(edited, member)
      expect(plan.actions).toEqual([])
      expect(plan.status).toMatchObject({
        phase: 'Bound',
        binding,
        clusterName: member.metadata.name,
        boundAt: at(T0),
        expiresAt: at(T0 + minutes * MINUTE),
        extensionsCount: status.extensionsCount,
      })
      expect(plan.notes).toMatchObject([{ reason: 'StatusChanged', level: 'Warning' }])
    },
  )

  test('does not keep a member that carries the binding of another lease', () => {
    const foreign = { ...member, status: { ...member.status, binding: aBinding(member, 'lease-9') } }
    expect(memberPass(withStatus(NEW_LEASE_STATUS), RUNNING, foreign).status.phase).toBe('Recycling')
  })

  test.each(pending)('to %s ends rather than take another member when its own is going', (_name, status) => {
    const going = { ...member, status: recyclingStatus(member, { reason: 'DataLost', message: 'gone' }, T0) }
    const { lease, actions } = leasePass(withStatus(status), going)
    expect(actions).toEqual([])
    expect(whyEnded(lease)?.reason).toBe('InstanceVanished')
  })
})

test('a deleted lease says that it waits for the acknowledgement of its receipt', () => {
  const ended = withStatus({ ...releasedStatus(bound, T0), teardownReceipt: { outcome: 'verified' } as never })
  expect(leaseStatusChanged(ended, leasePass(ended, undefined).status)).toBe(false)
  const metadata = { ...ended.metadata, deletionTimestamp: at(T0), finalizers: [Finalizer.leaseCleanup] }
  const { lease, notes } = leasePass({ ...ended, metadata }, undefined)
  const cause = { reason: 'ReceiptUnacknowledged', message: expect.stringContaining(`receipt ${metadata.name} --ack`) }
  expect(findCondition(lease.status.conditions, 'Notice')).toMatchObject(cause)
  expect(notes).toEqual([{ ...cause, level: 'Warning' }])
  expect(lease.status.message).toMatch(/^released by its requester; deletion waits/)
  expect(leaseStatusChanged(lease, leasePass(lease, undefined).status)).toBe(false)
})
