import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { FakeClock } from '../../../../test/support/fakes/fake-clock.ts'
import { startIssuer, type TestIssuer } from '../../../../test/support/fakes/oidc-issuer.ts'
import { sendJson, startScriptedServer } from '../../../../test/support/fakes/scripted-server.ts'
import { examplePolicy } from '../../../../test/support/fixtures/login-policies.ts'
import { createHttpWorld } from '../../../../test/support/harness/http-world.ts'
import type { OidcAuth } from '../../../api/v1alpha1/access-policy.ts'
import { ACCESS_POLICIES } from '../../../api/v1alpha1/resources.ts'

const HOUR_MS = 3_600_000
const DEFAULTS: Partial<OidcAuth> = { algorithms: ['RS256'], authorizedParties: [] }
let issuer: TestIssuer
beforeAll(async () => {
  issuer = await startIssuer()
})
beforeEach(() => {
  issuer.state = 'up'
  issuer.requests.length = 0
})
afterAll(() => issuer[Symbol.asyncDispose]())

async function newWorld() {
  const clock = new FakeClock(Date.now())
  const world = await createHttpWorld({ deps: { clock } })
  onTestFinished(() => world[Symbol.asyncDispose]())
  return {
    world,
    clock,
    async add(name: string, oidc: Partial<OidcAuth> = {}, example: 'github' | 'people' = 'github', isOpen = false) {
      const policy = examplePolicy(example, { ...DEFAULTS, issuer: issuer.url, ...oidc })
      if (isOpen) delete policy.spec.rules[0]!.match
      await world.kube.create(ACCESS_POLICIES, { ...policy, metadata: { ...policy.metadata, name } })
      await world.synced()
    },
    /** `accepted`, or the audit line's code. */
    async outcome(token: Promise<string> | string) {
      const { status } = await world.call('GET', '/v1/pools', undefined, { authorization: `Bearer ${await token}` })
      return status === 200 ? 'accepted' : world.logs.findLast(({ fields }) => fields['refusal'])?.fields['refusal']
    },
  }
}
const lasting = () => issuer.sign({ exp: Math.floor(Date.now() / 1000) + 86_400 })

test('claims are checked against each policy of the issuer, and another issuer is never asked', async () => {
  const { add, outcome, clock } = await newWorld()
  const now = Math.floor(clock.now() / 1000)
  await add('a', { audience: ['first'] })
  await add('b', { authorizedParties: ['app'] })
  await add('c', {}, 'people')
  const person = { aud: 'kobe-cli', groups: ['staff', 'developers'], email: 'ada@example.com' }
  expect(await outcome(issuer.sign({ iss: `${issuer.url}/other` }))).toBe('no_matching_policy')
  expect(issuer.requests).toEqual([])
  for (const [claims, expected] of [
    [{ aud: ['other', 'kobe'], azp: 'app' }, 'accepted'],
    [{ azp: 'other' }, 'token_audience'],
    [{ aud: undefined }, 'token_audience'],
    [{ aud: 'first', exp: now - 10, nbf: now + 10 }, 'accepted'],
    [{ aud: 'first', repository_owner: 'other' }, 'no_matching_rule'],
    [{ aud: 'first', repository: undefined }, 'no_matching_rule'],
    [person, 'accepted'],
    [{ ...person, email_verified: false }, 'no_matching_rule'],
  ] as const)
    expect(await outcome(issuer.sign(claims)), JSON.stringify(claims)).toBe(expected)
  expect(await outcome(issuer.sign({ aud: 'first' }, { alg: 'PS256' }))).toBe('token_algorithm')
  expect(await outcome(issuer.sign({ aud: 'first' }, { kid: undefined }))).toBe('accepted')
  expect(issuer.requests).toEqual(['/.well-known/openid-configuration', '/jwks'])
})

test('a withdrawn key ends after five minutes, and known keys outlast an outage for twelve hours', async () => {
  const { add, outcome, clock, world } = await newWorld()
  await add('a', { jwksUrl: `${issuer.url}/jwks` })
  const old = await lasting()
  expect(await outcome(old)).toBe('accepted')
  issuer.rotate()
  await clock.advance(300_000)
  expect(await outcome(old)).toBe('token_key_unknown')
  expect(new Set(issuer.requests)).toEqual(new Set(['/jwks']))
  issuer.state = 'down'
  await clock.advance(11 * HOUR_MS)
  expect(await outcome(lasting())).toBe('accepted')
  await clock.advance(HOUR_MS)
  expect(await outcome(lasting())).toBe('issuer_unavailable')
  expect(world.logs.filter(({ level }) => level === 'warn' || level === 'error')).toHaveLength(1)
  issuer.state = 'up'
  expect(await outcome(lasting())).toBe('accepted')
})

test('a policy that would admit everybody, or admits nobody, is reported and offers no login', async () => {
  const { add, outcome, world } = await newWorld()
  await add('a', { audience: [], clientId: 'cli' })
  expect(await outcome(lasting())).toBe('no_matching_policy')
  // No token of these two issuers is sent, so nothing is fetched from them.
  await add('b', { issuer: 'http://login.invalid' })
  await add('c', { issuer: 'https://token.actions.githubusercontent.com' }, 'github', true)
  const { notes } = (await world.call('GET', '/v1/status')).body
  expect(notes).toEqual([
    { reason: 'SpecIgnored', message: expect.stringContaining('it needs `audience`') },
    { reason: 'SpecIgnored', message: expect.stringContaining('`issuer` must be an https URL') },
    { reason: 'OpenToEverybody', message: expect.stringContaining('c: spec.rules[0] applies only to callers') },
  ])
  expect(world.logs.filter(({ level }) => level === 'warn')).toHaveLength(3)
  expect((await world.call('GET', '/.well-known/kunobi-auth')).status).toBe(404)
})

test("the login has the policy's scopes, and the relay passes on the issuer's refusal", async () => {
  const { add, world } = await newWorld()
  await add('a', { scopes: ['openid', 'groups'] }, 'people')
  const login = { issuer: issuer.url, clientId: 'kobe-cli', scopes: ['openid', 'groups'] }
  expect((await world.call('GET', '/.well-known/kunobi-auth')).body).toEqual(login)
  expect((await world.call('POST', '/oidc/token', { code: 'alone' })).status).toBe(422)
  expect((await world.call('POST', '/oidc/token', { refreshToken: 'unknown' })).body.reason).toBe('login_refused')
  expect((await world.call('POST', '/oidc/revoke', { refreshToken: 'unknown' })).body).toEqual({ revoked: true })
})

test.each([
  [{ groups: undefined }, 'the claim `groups` is missing'],
  [{ groups: ['/staff'] }, 'the claim `groups` is ["/staff"], which is not accepted'],
  [{ email_verified: false }, 'the claim `email` is not verified'],
])('a refusal of %j names the claim, and only the audit line names the policy', async (claims, cause) => {
  const { add, world } = await newWorld()
  await add('hidden-name', {}, 'people')
  const token = await issuer.sign({ aud: 'kobe-cli', groups: ['developers'], email: 'ada@example.com', ...claims })
  const { body } = await world.call('GET', '/v1/pools', undefined, { authorization: `Bearer ${token}` })
  expect(body.detail).toContain(`no rule matches it: ${cause}. `)
  expect(JSON.stringify(body)).not.toMatch(/hidden-name|developers/)
  const line = world.logs.findLast(({ fields }) => fields['refusal'])?.fields
  expect(line).toMatchObject({ policy: 'hidden-name', detail: expect.stringContaining(cause) })
})

test.each<[string, Partial<OidcAuth>, object]>([
  ['', {}, { clientId: 'kobe-cli', scopes: ['openid', 'profile', 'email', 'offline_access'] }],
  ['/realms/shop', {}, { clientId: 'kobe-cli', scopes: ['openid', 'profile', 'email'] }],
  ['/realms/shop', { pageClientId: 'page', pageScopes: ['openid'] }, { clientId: 'page', scopes: ['openid'] }],
])('the page logs in at the issuer "%s" with %j, and the CLI as ever', async (path, oidc, page) => {
  const clients: (string | null)[] = []
  await using server = await startScriptedServer(({ body }, response) => {
    if (body) clients.push(new URLSearchParams(body).get('client_id'))
    const endpoints = {
      authorization_endpoint: server.url,
      token_endpoint: server.url,
      revocation_endpoint: server.url,
    }
    sendJson(response, 200, { issuer: server.url + path, ...endpoints, id_token: 'token' })
  })
  const { add, world } = await newWorld()
  await add('a', { issuer: server.url + path, ...oidc }, 'people')
  const { body } = await world.call('GET', '/oidc/authorization')
  expect(body).toMatchObject(page)
  for (const route of ['token', 'revoke']) await world.call('POST', `/oidc/${route}`, { refreshToken: 'any' })
  expect(clients).toEqual([body.clientId, body.clientId])
  const cli = { clientId: 'kobe-cli', scopes: expect.arrayContaining(['offline_access']) }
  expect((await world.call('GET', '/.well-known/kunobi-auth')).body).toMatchObject(cli)
})

test('a key that is replaced under its ID is read at once, and wrong signatures cause few reads', async () => {
  const { add, outcome, clock } = await newWorld()
  await add('a', { jwksUrl: `${issuer.url}/jwks` })
  const old = await lasting()
  expect(await outcome(old)).toBe('accepted')
  issuer.rotate({ keepId: true })
  expect(await outcome(lasting())).toBe('accepted')
  for (let n = 0; n < 5; n++) expect(await outcome(old)).toBe('token_signature')
  expect(issuer.requests).toHaveLength(3)
  issuer.state = 'down'
  await clock.advance(60_000)
  expect(await outcome(old)).toBe('token_signature')
})

test('a rule with several claims needs one value of each, also when its lease is extended', async () => {
  const { world, outcome } = await newWorld()
  const policy = examplePolicy('github', { ...DEFAULTS, issuer: issuer.url })
  const groups = Array.from({ length: 20 }, (_, n) => `group-${n}`)
  policy.spec.rules[0]!.match = { claims: { groups, repository_owner: ['my-org'], ref: ['main', 'next'] } }
  await world.kube.create(ACCESS_POLICIES, policy)
  await world.pool('ci-a')
  await world.synced()
  for (const claims of [{ ref: 'topic' }, { ref: undefined }, { ref: 'main', repository_owner: 'other' }])
    expect(await outcome(issuer.sign({ groups, ...claims }))).toBe('no_matching_rule')
  const headers = { authorization: `Bearer ${await issuer.sign({ groups, ref: 'next' })}` }
  const { id } = (await world.call('POST', '/v1/leases', { pool: 'ci-a', ttl: '10m' }, headers)).body
  await world.bind(id)
  await world.synced()
  expect(await world.call('PATCH', `/v1/leases/${id}`, { extend_ttl: '1m' }, headers)).toMatchObject({ status: 200 })
})
