import { expect, test } from 'vitest'
import {
  aBinding,
  aLease,
  aLeased,
  aPool,
  type LeaseOptions,
  MINUTE,
  T0,
} from '../../../test/support/fixtures/builders.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import type { InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import type { InstanceObserved } from '../instance/observed.ts'
import { planInstance } from '../instance/plan-instance.ts'
import type { LeaseObserved } from './observed.ts'
import { planLease } from './plan-lease.ts'

const original = aLeased({ lease: 'source' })
const source = (over: LeaseOptions = {}) =>
  aLease({ name: 'source', phase: 'Bound', binding: aBinding(original, 'source'), ...over })
const fork = (over: LeaseOptions = {}) => aLease({ spec: { from: { name: 'source', uid: 'uid-source' } }, ...over })
const reserved = (status: Partial<InstanceStatus> = {}) => aLeased({ n: 2, since: T0, ...status })

const leasePlan = (over: Partial<LeaseObserved>) =>
  planLease(
    {
      lease: fork(),
      source: source(),
      supportsFork: true,
      pool: aPool(),
      pending: [fork()],
      instances: [],
      bound: { state: 'none' },
      probes: new Map(),
      lastServed: new Map(),
      supportsVerifiedDestroy: true,
      connectTokenExists: false,
      bindingId: 'new',
      ...over,
    },
    T0,
  )

const memberPlan = (over: Partial<InstanceObserved>, now = T0) =>
  planInstance(
    {
      instance: reserved(),
      pool: { state: 'found', pool: aPool() },
      lease: { state: 'found', lease: fork() },
      source: { lease: source(), instance: original },
      evidence: { member: { state: 'Running', message: 'up', at: T0 } },
      watchingSince: T0,
      ...over,
    },
    now,
  )

const namesake = { ...source(), metadata: { ...source().metadata, uid: 'another' } }

test.for([
  ["somebody else's lease", source({ requester: 'bob' }), 'the requester has no such lease'],
  ['a lease that is gone', undefined, 'it ended before the copy was taken'],
  ['a newer lease of the same name', namesake, 'it ended before the copy was taken'],
  ['an ended lease', source({ phase: 'Released' }), 'it ended before the copy was taken'],
  ['a lease of another pool', source({ spec: { poolRef: 'other' } }), 'a fork stays in its pool'],
  ['a verified lease, without that mode', source({ spec: { cleanupMode: 'VerifiedDestroy' } }), 'needs that mode too'],
] as const)('a fork of %s ends in the queue, and is not loaded', ([, lease, why]) => {
  expect(leasePlan({ source: lease }).status).toMatchObject({
    phase: 'Released',
    message: expect.stringContaining(why),
  })
  const { actions, status } = memberPlan({ source: { lease, instance: original } })
  expect([actions, status.fork?.failure]).toEqual([[], expect.stringContaining(why)])
})

test('a backend that cannot fork is named', () => {
  const { status } = leasePlan({ supportsFork: false, pool: aPool({ backend: { type: 'k3s' } }) })
  expect(status.message).toContain('backend k3s cannot copy a running cluster')
})

test('the lease gets no token and is not bound until its member is loaded', () => {
  const after = (status: Partial<InstanceStatus>) =>
    leasePlan({ bound: { state: 'found', instance: reserved(status) } })
  expect(after({})).toMatchObject({ actions: [], status: { phase: 'Pending' } })
  expect(after({ fork: { failure: 'disk full' } })).toMatchObject({
    actions: [],
    status: { phase: 'Released', message: 'lease source cannot be forked: disk full' },
  })
  expect(after({ fork: { loadedAt: formatTimestamp(T0) } })).toMatchObject({
    actions: [{ kind: 'CreateConnectToken' }],
    status: { phase: 'Bound' },
  })
})

test('a load that hangs fails after five minutes', () => {
  expect(memberPlan({}).actions).toEqual([{ kind: 'ForkMember', source: original }])
  expect(memberPlan({}, T0 + 5 * MINUTE).status.fork?.failure).toContain('not loaded within 300 s')
})

test.for(['Bound', 'Pending'] as const)('a cluster that was handed out is never loaded again (%s)', (phase) => {
  const lease = fork({ phase, boundAt: formatTimestamp(T0), binding: aBinding(reserved()) })
  expect(memberPlan({ lease: { state: 'found', lease } }).actions).toEqual([])
})

test('a fresh fork of an outdated cluster is refused', () => {
  const lease = fork({ spec: { from: { name: 'source', uid: 'uid-source' }, allowStale: false } })
  const pool = { ...aPool(), status: { currentSpecHash: 'another' } } as LeaseObserved['pool']
  expect(JSON.stringify(leasePlan({ lease, pool, instances: [original] }))).toContain('built from an earlier template')
  expect(JSON.stringify(leasePlan({ pool, instances: [original] }))).not.toContain('ForkFailed')
})

test('a queued fork ends once its team has all its clusters, because it keeps its source from being released', () => {
  const phaseWith = (isFull: boolean) =>
    leasePlan({ pool: aPool({ maxLeasedPerTeam: 1 }), team: { isFull, vacancy: undefined } }).status.phase
  expect([phaseWith(true), phaseWith(false)]).toEqual(['Released', 'Pending'])
})
