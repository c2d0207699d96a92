import { describe, expect, it } from 'vitest'
import type { AccessRule } from '../../api/v1alpha1/access-policy.ts'
import { applyRule, maxTtlMs, mayOnCluster, mayUsePool } from './rule.ts'

const rule = (clusters?: AccessRule['clusters']): AccessRule => ({
  pools: ['*'],
  maxTtl: '1h',
  maxConcurrentLeases: 1,
  maxExtensions: 2,
  ...(clusters === undefined ? {} : { clusters }),
})

describe('what a rule grants on pools', () => {
  it('is one object for as long as the rule is, and still follows the backends of the pools', () => {
    const [stored, rootPools] = [rule(), new Set<string>()]
    const givesRoot = (pool: string) => rootPools.has(pool)
    const applied = applyRule(stored, 'ci', givesRoot)
    expect(applyRule(stored, 'ci', givesRoot)).toBe(applied)
    expect(applyRule(rule(), 'ci', givesRoot)).not.toBe(applied)
    expect(mayUsePool(applied, 'a')).toBe(true)
    rootPools.add('a')
    expect(mayUsePool(applied, 'a')).toBe(false)
  })

  it.each([
    [['*'], 'ci', true],
    [['ci'], 'ci', true],
    [['ci'], 'ci-2', false],
    [['web-*', 'ci-*'], 'ci-2', true],
    [[], 'ci', false],
  ])('by the patterns %j on %s: %s', (pools, name, granted) => {
    expect(mayUsePool({ ...rule(), pools }, name)).toBe(granted)
  })

  it('defaults to one hour if maxTtl cannot be parsed', () => {
    expect([maxTtlMs({ ...rule(), maxTtl: '30m' }), maxTtlMs({ ...rule(), maxTtl: '9000h' })]).toEqual([
      1_800_000, 3_600_000,
    ])
  })
})

describe('what a rule grants on clusters', () => {
  it('is nothing without cluster entries, whatever it grants on pools', () => {
    expect(mayOnCluster(rule(), 'view', 'prod')).toBe(false)
    expect(mayOnCluster(rule([]), 'view', 'prod')).toBe(false)
  })

  it.each([
    ['*', 'prod', true],
    ['prod', 'prod', true],
    ['prod', 'prod-2', false],
    ['test-*', 'test-1', true],
    ['test-*', 'prod', false],
    ['test-*', 'test', false],
  ])('by the pattern %s on %s: %s', (pattern, name, granted) => {
    expect(mayOnCluster(rule([{ names: [pattern], verbs: ['view'] }]), 'view', name)).toBe(granted)
  })

  it('adds up across entries, and no verb implies another', () => {
    const both = rule([
      { names: ['*'], verbs: ['view'] },
      { names: ['test-*'], verbs: ['rollout', 'set'] },
    ])
    expect(
      ['view', 'rollout', 'set', 'power', 'destroy', 'create'].map((verb) =>
        mayOnCluster(both, verb as 'view', 'test-1'),
      ),
    ).toEqual([true, true, true, false, false, false])
    expect(mayOnCluster(both, 'rollout', 'prod')).toBe(false)
  })
})
