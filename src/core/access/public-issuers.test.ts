import { expect, test } from 'vitest'
import { examplePolicy } from '../../../test/support/fixtures/login-policies.ts'
import { principalOf, whyNoPrincipal } from './principal.ts'
import { openRules } from './public-issuers.ts'

const GITHUB = 'https://token.actions.githubusercontent.com'

test.each([
  [GITHUB, undefined, /^spec.rules\[1\] .* would admit every repository on GitHub, because it has no `match`/],
  [GITHUB, 'ref', /because `ref` does not say whose token it is/],
  [GITHUB, 'job_workflow_ref', /every repository/],
  [GITHUB, 'repository', /^$/],
  ['https://accounts.google.com', 'email_verified', /rules\[1\] .* would admit every Google account/],
  ['https://gitlab.example.com', undefined, /^$/],
])('a last rule for %s that matches on %s', (issuer, claim, expected) => {
  const policy = examplePolicy('github', { issuer })
  const { match: _, ...rule } = policy.spec.rules[0]!
  policy.spec.rules.push({ ...rule, ...(claim && { match: { claim, value: 'x' } }) })
  expect(openRules(policy).join('\n')).toMatch(expected)
})

test('the examples for public issuers are closed', () => {
  expect(openRules(examplePolicy('github', { issuer: GITHUB }))).toEqual([])
  expect(openRules(examplePolicy('gitlab', { issuer: 'https://gitlab.com' }))).toEqual([])
})

test('one of several claims must say whose token it is', () => {
  const policy = examplePolicy('github', { issuer: GITHUB })
  policy.spec.rules[0]!.match = { claims: { ref: ['main'], environment: ['test'] } }
  expect(openRules(policy)).toEqual([expect.stringContaining('`ref` with `environment` does not say')])
  policy.spec.rules[0]!.match = { claims: { ref: ['main'], repository_owner: ['my-org'] } }
  expect(openRules(policy)).toEqual([])
})

test.each([undefined, { claim: 'ref', value: 'pull' }])('a rule with the match %o admits no stranger', (match) => {
  const policy = examplePolicy('github', { issuer: GITHUB })
  const { match: _, ...limits } = policy.spec.rules[0]!
  const open = { ...limits, ...(match && { match }), pools: ['small'] }
  const tokenOf = (owner: string) => {
    const claims = { sub: 'job', repository: `${owner}/shop`, repository_owner: owner, ref: 'pull' }
    return { policy, method: 'oidc', claims } as const
  }
  policy.spec.rules = [open]
  expect(principalOf(tokenOf('my-org'))).toBeUndefined()
  expect(whyNoPrincipal(tokenOf('my-org'))).toContain('no rule matches on a claim that says whose token it is')
  policy.spec.rules = [open, { ...limits, match: { claim: 'repository_owner', value: 'my-org' }, pools: ['*'] }]
  expect(principalOf(tokenOf('stranger'))).toBeUndefined()
  expect(whyNoPrincipal(tokenOf('stranger'))).toContain('`repository_owner` is "stranger"')
  // The open rule still keeps the owner's jobs from the wider rule after it.
  expect(principalOf(tokenOf('my-org'))?.rule.pools).toEqual(['small'])
})
