import { describe, expect, test } from 'vitest'
import { examplePolicy } from '../../../test/support/fixtures/login-policies.ts'
import type { AccessPolicyInput } from '../../api/v1alpha1/access-policy.ts'
import { withAccessPolicyDefaults } from '../../api/v1alpha1/defaults.ts'
import { type AuthMethod, type Principal, principalOf, requesterOf, whyNoPrincipal } from './principal.ts'

type Rules = AccessPolicyInput['spec']['rules']
type Claims = Readonly<Record<string, unknown>>

const rule = (maxTtl: string, claim?: string, value = ''): Rules[number] => ({
  pools: ['*'],
  maxTtl,
  maxConcurrentLeases: 1,
  ...(claim === undefined ? {} : { match: { claim, value } }),
})

function whois(rules: Rules, claims: Claims, identity = '{sub}', method: AuthMethod = 'token'): Principal | undefined {
  const spec = { auth: { token: { secretRef: 'x' } }, identity, rules }
  const policy = withAccessPolicyDefaults({ metadata: { uid: 'uid-1', name: 'ci', namespace: 'kobe-system' }, spec })
  return principalOf({ policy, method, claims })
}

describe("selecting the caller's rule", () => {
  const [team, anybody] = [rule('8h', 'team', 'web'), rule('1h')]

  test.each<[string, Rules, Claims, [type: string, maxTtl: string] | undefined]>([
    ['the first that matches, as they are written', [team, anybody], { team: 'web' }, ['ci:web', '8h']],
    ['one that matches everybody hides those behind it', [anybody, team], { team: 'web' }, ['ci', '1h']],
    ['one without `match` takes those that no other does', [team, anybody], { team: 'db' }, ['ci', '1h']],
    ['a claim may be a list', [team], { team: ['db', 'web'] }, ['ci:web', '8h']],
    [
      'numbers and flags are compared as they are written',
      [rule('2h', 'admin', 'true')],
      { admin: true },
      ['ci:true', '2h'],
    ],
    ['another claim of the same value is another claim', [team, anybody], { sub: 'web' }, ['ci', '1h']],
    ['none matches: nothing is granted', [team], { team: 'db' }, undefined],
    ['there is none: nothing is granted', [], { team: 'web' }, undefined],
    ['what every object has is no claim', [rule('1h', 'constructor', String(Object))], {}, undefined],
  ])('%s', (_name, rules, claims, expected) => {
    const found = whois(rules, { sub: 'x', ...claims })
    expect(found && [found.type, found.rule.maxTtl]).toEqual(expected)
  })
})

describe("deriving the caller's identity", () => {
  test.each<[string, AuthMethod, string, string | undefined]>([
    ['a template without its claim names the holder of a token all the same', 'token', '{email}', '_missing_email_'],
    ['of a ServiceAccount too: its policy has no other', 'serviceAccount', '{email}', '_missing_email_'],
    ['where many come through one policy it would make one person of them: refused', 'oidc', '{email}', undefined],
    ['and so for SSH keys', 'ssh', '{email}', undefined],
    ['with its claims there it is whoever they say', 'oidc', '{sub}', 'x'],
  ])('%s', (_name, method, template, identity) => {
    expect(whois([rule('1h')], { sub: 'x' }, template, method)?.identity).toBe(identity)
  })
})

describe('the claims stored on a lease', () => {
  const kept = (rules: Rules, claims: Claims) =>
    requesterOf(whois(rules, claims)!).claims?.map(({ claim, value }) => `${claim}=${value}`)

  test('are those that the rules refer to, matching ones first', () => {
    const rules = [rule('1h', 'group', 'b'), rule('1h', 'team', 'web'), rule('1h')]
    const claims = { email: 'a@example.com', group: ['a', 'b'], team: 'web' }
    expect(kept(rules, claims)).toEqual(['group=b', 'team=web', 'group=a'])
    expect(kept([rule('1h')], claims)).toEqual([])
  })

  test('never exceed the limit', () => {
    const groups = Array.from({ length: 50 }, (_, index) => `g${index}`)
    const found = kept([rule('1h', 'group', 'g40')], { group: ['x'.repeat(600), ...groups] })
    expect([found?.length, found?.[0], found?.[1]]).toEqual([16, 'group=g40', 'group=g0'])
  })
})

test('a token that lacks the claim of its team is refused, so that it cannot join the team of others who lack it', () => {
  const policy = examplePolicy('people', { issuer: 'https://login.example.com' })
  policy.spec.rules[0]!.team = '{department}'
  const tokenWith = (more: object) =>
    ({ policy, method: 'oidc', claims: { email: 'ada@example.com', groups: ['developers'], ...more } }) as const
  expect(principalOf(tokenWith({ department: 'payments' }))?.team).toBe('payments')
  expect(principalOf(tokenWith({}))).toBeUndefined()
  expect(whyNoPrincipal(tokenWith({}))).toBe('the claim `department` is missing')
})
