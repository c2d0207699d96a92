import { expect, test } from 'vitest'
import { examplePolicy } from '../../../test/support/fixtures/login-policies.ts'
import { openRules } from './public-issuers.ts'

const GITHUB = 'https://token.actions.githubusercontent.com'

test.each([
  [GITHUB, undefined, /^spec.rules\[1\] admits every repository on GitHub, because it has no `match`/],
  [GITHUB, 'ref', /because `ref` does not say whose token it is/],
  [GITHUB, 'job_workflow_ref', /every repository/],
  [GITHUB, 'repository', /^$/],
  ['https://accounts.google.com', 'email_verified', /rules\[1\] admits every Google account/],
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
