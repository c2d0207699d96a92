import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { AccessPolicy, AccessPolicyInput } from '../../api/v1alpha1/access-policy.ts'
import type { ClusterLease, Requester } from '../../api/v1alpha1/cluster-lease.ts'
import { withAccessPolicyDefaults, withClusterLeaseDefaults } from '../../api/v1alpha1/defaults.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { leaseGrant } from './lease-grant.ts'
import { principalOf, requesterOf } from './principal.ts'
import { maxTtlMs, mayUsePool } from './rule.ts'

type Rules = AccessPolicyInput['spec']['rules']
const HOUR = 3_600_000

const policyOf = (rules: Rules): AccessPolicy =>
  withAccessPolicyDefaults({
    metadata: { uid: 'uid-1', name: 'ci', namespace: 'kobe-system' },
    spec: { auth: { token: { secretRef: 'x' } }, rules },
  })

const leaseOf = (requester: Requester, annotations: Record<string, string> = {}, poolRef = 'web-1'): ClusterLease =>
  withClusterLeaseDefaults({
    metadata: { uid: 'uid-1', name: 'lease-1', annotations },
    spec: { poolRef, ttl: '8h', requester },
  })

const grant = (lease: ClusterLease, policy: AccessPolicy | undefined) =>
  leaseGrant(lease, (name) => (name === policy?.metadata.name ? policy : undefined))

describe('what a lease is granted', () => {
  const team = { match: { claim: 'team', value: 'web' }, pools: ['*'], maxTtl: '8h', maxConcurrentLeases: 9 }
  const sameValue = { match: { claim: 'user', value: 'web' }, pools: ['*'], maxTtl: '2h', maxConcurrentLeases: 3 }
  const anybody = { pools: ['web-*'], maxTtl: '1h', maxConcurrentLeases: 2 }
  const fromHttp = { [Annotation.admission]: 'e1' }
  const web: Requester = { type: 'ci:web', identity: 'ann', claims: [{ claim: 'team', value: 'web' }] }
  const { claims: _none, ...webOfBefore } = web

  test.each<[string, ClusterLease, Rules | undefined, number | string]>([
    ['what the rule of its requester says', leaseOf(web), [team, anybody], 8],
    ['its rule is gone: what the next one that fits says', leaseOf(web), [anybody], 1],
    ['the same for one from before claims were kept', leaseOf(webOfBefore, fromHttp), [anybody], 1],
    ['which finds its rule by the value that matched', leaseOf(webOfBefore, fromHttp), [team, anybody], 8],
    ['a rule for another claim of the same value is not its own', leaseOf(web), [sameValue, team], 8],
    ['a rule that is written before its own counts', leaseOf(web), [anybody, team], 1],
    ['no rule is left: nothing', leaseOf(web), [sameValue], 'AccessPolicy ci has no rule for the requester'],
    [
      'its rule lists the pool no more: nothing',
      leaseOf(web, {}, 'db-1'),
      [anybody],
      'AccessPolicy ci does not grant pool db-1 to the requester',
    ],
    ['the policy is gone: nothing', leaseOf(web), undefined, 'AccessPolicy ci of the requester is gone'],
    [
      'nor for one from before claims were kept',
      leaseOf(webOfBefore, fromHttp),
      undefined,
      'AccessPolicy ci of the requester is gone',
    ],
    [
      'made with kubectl under a name that no policy has: all',
      leaseOf({ type: 'kubectl', identity: 'me' }),
      [team],
      'unlimited',
    ],
    [
      'made with kubectl in the name of a policy: what that says',
      leaseOf({ type: 'ci', identity: 'me' }),
      [team, anybody],
      1,
    ],
    [
      'which may be nothing',
      leaseOf({ type: 'ci', identity: 'me' }),
      [team],
      'AccessPolicy ci has no rule for the requester',
    ],
  ])('%s', (_name, lease, rules, expected) => {
    const found = grant(lease, rules && policyOf(rules))
    const hours = found.kind === 'granted' ? (found.policy.maxTtlMs ?? 0) / HOUR : undefined
    expect(hours ?? (found.kind === 'refused' ? found.message : found.kind)).toBe(expected)
  })
})

/** There are few names, so that generated rules and claims often match. */
const CLAIMS = ['team', 'user'] as const
const value = fc.constantFrom('a', 'b', 'c')
const rules = fc.array(
  fc.record(
    {
      match: fc.record({ claim: fc.constantFrom(...CLAIMS), value }),
      pools: fc.uniqueArray(fc.constantFrom('*', 'web-*', 'web-1', 'db-1')),
      maxTtl: fc.constantFrom('30m', '1h', '8h'),
      maxConcurrentLeases: fc.nat(5),
      maxExtensions: fc.nat(5),
    },
    { requiredKeys: ['pools', 'maxTtl', 'maxConcurrentLeases', 'maxExtensions'] },
  ),
  { maxLength: 5 },
)
const claims = fc.record({ team: fc.oneof(value, fc.uniqueArray(value)), user: value }, { requiredKeys: [] })

describe('a lease', () => {
  test('is granted what its requester would be granted on a new request, however the policy has changed', async () => {
    // Both policies match on every claim name, because a lease records only the claims that a rule used when it was created.
    const askForBoth: Rules = CLAIMS.map((claim) => ({
      match: { claim, value: 'nobody' },
      pools: [],
      maxTtl: '1h',
      maxConcurrentLeases: 0,
    }))
    const judge = fc.property(rules, rules, claims, fc.constantFrom('web-1', 'db-1'), (before, after, held, pool) => {
      const asked = principalOf({ policy: policyOf([...before, ...askForBoth]), method: 'token', claims: held })
      fc.pre(asked !== undefined)
      const lease = leaseOf(requesterOf(asked!), {}, pool)
      for (const now of [[...before, ...askForBoth], after].map(policyOf)) {
        const again = principalOf({ policy: now, method: 'token', claims: held })
        const rule = again && mayUsePool(again.rule, pool) ? again.rule : undefined
        const found = grant(lease, now)
        if (rule === undefined) expect(found.kind).toBe('refused')
        else {
          const { maxExtensions, maxConcurrentLeases } = rule
          const policy = { maxTtlMs: maxTtlMs(rule), maxExtensions }
          expect(found).toEqual({ kind: 'granted', policy, maxConcurrentLeases })
        }
      }
    })
    await fc.assert(judge, { numRuns: 300, seed: 7 })
  })
})

test.each([
  ['web-*', 'refused'],
  ['web-1', 'granted'],
])('with %s, a pool that gives root is %s', (pattern, kind) => {
  const policy = policyOf([{ pools: [pattern], maxTtl: '1h', maxConcurrentLeases: 1 }])
  expect(
    leaseGrant(
      leaseOf({ type: 'ci', identity: 'ann' }),
      () => policy,
      () => true,
    ).kind,
  ).toBe(kind)
})
