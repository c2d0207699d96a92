import { describe, expect, it } from 'vitest'
import type { AccessRule } from '../../api/v1alpha1/access-policy.ts'
import { requireVerbs, verbsFor } from './cluster-access.ts'

const rule = (clusters?: AccessRule['clusters']): AccessRule => ({
  pools: ['*'],
  maxTtl: '1h',
  maxConcurrentLeases: 1,
  maxExtensions: 2,
  ...(clusters === undefined ? {} : { clusters }),
})

describe('a verb that is missing', () => {
  const principal = (clusters: AccessRule['clusters']) => ({
    identity: 'a',
    type: 'p',
    policyName: 'p',
    rule: rule(clusters),
  })

  it('is named, each of them', () => {
    const some = principal([{ names: ['prod'], verbs: ['view'] }])
    expect(() => requireVerbs(some, 'prod', 'view')).not.toThrow()
    expect(() => requireVerbs(some, 'prod', ...verbsFor('Rollout', true))).toThrowError(
      expect.objectContaining({
        reason: 'cluster_forbidden',
        status: 403,
        details: expect.objectContaining({ detail: expect.stringContaining('`rollout` and `set` on cluster prod') }),
      }),
    )
  })

  it('follows from the type of the operation', () => {
    expect(
      (['Rollout', 'Upgrade', 'Scale', 'Start', 'Stop', 'Destroy'] as const).map((type) => verbsFor(type)),
    ).toEqual([['rollout'], ['rollout', 'set'], ['rollout', 'set'], ['power'], ['power'], ['destroy']])
  })
})
