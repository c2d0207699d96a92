import { describe, expect, test } from 'vitest'
import { aLease, type LeaseOptions, MINUTE, T0 } from '../../../test/support/fixtures/builders.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { LeasePolicy } from '../access/lease-grant.ts'
import { idleDeadline } from './idle.ts'
import { planExtension, planKeep } from './plan-extension.ts'

const policy: LeasePolicy = { maxExtensions: 2, maxTtlMs: 4 * 60 * MINUTE }
const bound = (over: LeaseOptions = {}) =>
  aLease({ phase: 'Bound', boundAt: formatTimestamp(T0), expiresAt: formatTimestamp(T0 + 60 * MINUTE), ...over })

describe('planExtension', () => {
  test('moves the expiry and counts', () => {
    const plan = planExtension(bound(), policy, 30 * MINUTE, T0)
    expect(plan).toMatchObject({ allowed: true, expiresAt: T0 + 90 * MINUTE })
    expect(plan.allowed && plan.status).toMatchObject({
      expiresAt: formatTimestamp(T0 + 90 * MINUTE),
      extensionsCount: 1,
      maxExtensions: 2,
    })
  })

  test('allows an extension exactly up to the maximum TTL', () => {
    expect(planExtension(bound(), policy, 180 * MINUTE, T0).allowed).toBe(true)
  })

  test('has no upper limit without a maximum TTL', () => {
    expect(planExtension(bound(), { maxExtensions: 2 }, 1e9, T0).allowed).toBe(true)
  })

  test.each<[string, LeaseOptions, number, number, string, string]>([
    [
      'not bound',
      { phase: 'Pending' },
      1,
      T0,
      'NotBound',
      'Cannot extend TTL: lease is not in Bound phase (current: Pending)',
    ],
    ['used up', { extensionsCount: 2 }, 1, T0, 'MaxExtensions', 'Maximum extensions (2) reached'],
    [
      'too long',
      {},
      180 * MINUTE + 1,
      T0,
      'MaxTtl',
      'Extension would exceed maximum TTL (4h). Max expiry: 2026-01-05T16:00:00Z',
    ],
    ['no duration', {}, Number.NaN, T0, 'InvalidDuration', 'Invalid duration'],
    ['a negative one', {}, -1, T0, 'InvalidDuration', 'Invalid duration'],
    ['expired and not cleaned up yet', {}, 1, T0 + 60 * MINUTE, 'Expired', 'expired at 2026-01-05T13:00:00Z'],
    ['times that cannot be read', { expiresAt: 'soon' }, 1, T0, 'InvalidState', 'no readable'],
  ])('refuses: %s', (_name, over, extendMs, ...[now, refusal, message]) => {
    const plan = planExtension(bound(over), policy, extendMs, now)
    expect(plan).toMatchObject({ allowed: false, refusal })
    expect(!plan.allowed && plan.message).toContain(message)
  })
})

test.each([
  ['ends sooner', 5, 1, '00:15'],
  ['is extended', 80, 1, '01:30'],
  ['ends at maxTtl', 600, 1, '02:00'],
  ['keeps its expiry if no extension is left', 80, 0, '01:00'],
])('a kept lease %s, and is never idle', (_, minutes, maxExtensions, end) => {
  const time = (clock: string) => `2026-01-01T${clock}:00Z`
  const held = {
    spec: { idleTimeout: '1m' },
    status: { phase: 'Bound', boundAt: time('00:00'), expiresAt: time('01:00') },
  } as ClusterLease
  const status = planKeep(held, { maxTtlMs: 7_200_000, maxExtensions }, minutes * 60_000, Date.parse(time('00:10')))
  expect(status).toMatchObject({ expiresAt: time(end), extensionsCount: end > '01:00' ? 1 : 0 })
  expect(idleDeadline({ lease: { ...held, status }, heardAt: 0 })).toBeUndefined()
})
