/** Two operator processes with the chart's rights, on a real API server, which is also a second issuer. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decodeJwt, UnsecuredJWT } from 'jose'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { AccessPolicy } from '../../../../src/api/v1alpha1/access-policy.ts'
import { startIssuer, type TestIssuer } from '../../../support/fakes/oidc-issuer.ts'
import { examplePolicy } from '../../../support/fixtures/login-policies.ts'
import { createSshKey, signWith, type TestKey } from '../../../support/fixtures/ssh-keys.ts'
import { deployChart, NAMESPACE, startReplica } from '../../../support/harness/helm.ts'
import { type RealPair, startRealPair } from '../../../support/harness/real-pair.ts'
import { needs } from '../../../support/needs.ts'
import { eventually, kubectl } from '../../../support/run.ts'

describe.runIf(needs('kubectl', 'kubernetes', 'openssh'))('logins on two replicas', () => {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-login-'))
  const issuers: TestIssuer[] = []
  let host: RealPair
  let replicas: Awaited<ReturnType<typeof startReplica>>[] = []
  let urls: string[]
  let github: TestIssuer
  let key: TestKey

  const ask = (...args: string[]) => kubectl(host.kubeconfigPath, ['-n', NAMESPACE, ...args])
  async function call(authorization: string, { on = 0, request = 'GET /v1/pools', body = '' } = {}) {
    const [method, path] = request.split(' ') as [string, string]
    const headers = { authorization, 'content-type': 'application/json' }
    const response = await fetch(`${urls[on]}${path}`, { method, headers, body: body || null })
    // biome-ignore lint/suspicious/noExplicitAny: tests look into answers of any shape
    return { on, status: response.status, headers: response.headers, body: (await response.json()) as any }
  }
  const whoIs = async (authorization: string, on = 0) =>
    (await call(authorization, { on, request: 'GET /v1/status' })).body.auth.sessions[0]?.identity
  const apply = (policy: AccessPolicy, name = policy.metadata.name) =>
    kubectl(host.kubeconfigPath, ['apply', '-f', '-'], {
      input: JSON.stringify({ ...policy, metadata: { ...policy.metadata, name } }),
    })
  /** Resolves when both replicas accept its tokens. */
  async function newIssuer(): Promise<TestIssuer> {
    const issuer = await startIssuer()
    await apply(examplePolicy('github', { issuer: issuer.url }), `github-${issuers.push(issuer)}`)
    const token = `Bearer ${await issuer.jobToken()}`
    for (const on of [0, 1]) await eventually('the policy applies', 30_000, () => whoIs(token, on))
    return issuer
  }
  async function expectRefusal(answer: Awaited<ReturnType<typeof call>>, refusal: string, error: string, status = 401) {
    expect(answer).toMatchObject({ status, body: { error } })
    const id = answer.headers.get('x-request-id')!
    const lines = () => replicas[answer.on]!.output().split('\n')
    const line = await eventually('it is audited', 30_000, async () => lines().find((one) => one.includes(id)))
    expect(JSON.parse(line)).toMatchObject({ audit: 'request.refused', refusal, detail: answer.body.detail })
  }

  beforeAll(async () => {
    // Without this flag the API server would publish its keys under the machine's own address.
    host = await startRealPair({ flags: ['--external-hostname=127.0.0.1'] })
    await deployChart(host.kubeconfigPath)
    key = await createSshKey(join(dir, 'ada'), 'ada@example.com')
    await apply(examplePolicy('ssh', { authorizedKeys: [key.publicKey] }))
    replicas = await Promise.all([startReplica(host), startReplica(host)])
    await Promise.all(replicas.map((replica) => replica.serving()))
    urls = replicas.map((replica) => /"http":"([^"]+)"/.exec(replica.output())![1]!)
    github = await newIssuer()
  }, 240_000)
  afterAll(async () => {
    await Promise.all([...replicas.map((one) => one.stop()), ...issuers.map((one) => one[Symbol.asyncDispose]())])
    await host?.stop()
    rmSync(dir, { recursive: true })
  })

  test("a token of GitHub's shape is its repository, and never reaches the log", async () => {
    const token = await github.jobToken()
    expect(await whoIs(`Bearer ${token}`)).toBe('my-org/shop')
    expect(replicas[0]!.output()).not.toContain(token.split('.')[2])
  })

  const now = () => Math.floor(Date.now() / 1000)
  test.each<[string, string, () => Promise<string>]>([
    ['token_audience', 'The token is for another audience', () => github.jobToken('vault')],
    ['token_expired', 'The token has expired', () => github.sign({ exp: now() - 60 })],
    ['token_not_yet_valid', 'The token is not valid yet', () => github.sign({ nbf: now() + 600 })],
    ['token_malformed', 'The token is malformed', () => github.sign({ exp: undefined })],
    [
      'token_algorithm',
      'The algorithm of the token is not accepted',
      async () => new UnsecuredJWT(decodeJwt(await github.jobToken())).encode(),
    ],
    [
      'token_signature',
      'The signature of the token is wrong',
      async () => (await github.jobToken()).replace(/[^.]+$/, (await github.sign()).split('.')[2]!),
    ],
    ['no_matching_rule', 'Unauthorized', () => github.sign({ repository_owner: 'my-org-fan' })],
  ])('%s', async (refusal, error, token) => {
    await expectRefusal(await call(`Bearer ${await token()}`), refusal, error)
  })

  test('after a rotation the new key is accepted at once, and the old one no longer', async () => {
    const issuer = await newIssuer()
    const old = `Bearer ${await issuer.jobToken()}`
    issuer.rotate()
    expect((await call(`Bearer ${await issuer.jobToken()}`)).status).toBe(200)
    await expectRefusal(await call(old), 'token_key_unknown', 'The issuer does not publish the key of the token')
  })

  test.each(['down', 'silent'] as const)(
    'while the provider is %s, a known key works and a new one gets 503',
    async (state) => {
      const issuer = await newIssuer()
      const known = `Bearer ${await issuer.jobToken()}`
      issuer.rotate()
      const unknown = `Bearer ${await issuer.jobToken()}`
      issuer.state = state
      const answer = await call(unknown)
      await expectRefusal(answer, 'issuer_unavailable', 'The issuer of the token cannot be reached', 503)
      expect(answer.headers.get('retry-after')).toBe('5')
      expect((await call(known)).status).toBe(200)
      issuer.state = 'up'
      await eventually('the new key is accepted', 60_000, async () => (await call(unknown)).status === 200)
    },
  )

  test('the API server is an issuer too, with a private CA and nested claims', async () => {
    const role = '--clusterrole=system:service-account-issuer-discovery'
    await ask('create', 'clusterrolebinding', 'discovery', role, '--group=system:unauthenticated')
    expect(JSON.parse(await ask('get', '--raw', '/.well-known/openid-configuration')).jwks_uri).toContain(host.url)
    const policy = examplePolicy('github', { issuer: host.url, certificateAuthority: host.caPem })
    policy.spec.identity = '{kubernetes.io.serviceaccount.name}'
    policy.spec.rules[0]!.match = { claim: 'kubernetes.io.namespace', value: NAMESPACE }
    await apply(policy, 'cluster')
    await ask('create', 'serviceaccount', 'builder')
    const token = async (...flags: string[]) => `Bearer ${(await ask('create', 'token', 'builder', ...flags)).trim()}`
    const forKobe = await token('--audience=kobe')
    expect(await eventually('the policy applies', 30_000, () => whoIs(forKobe, 1))).toBe('builder')
    await expectRefusal(await call(await token(), { on: 1 }), 'token_audience', 'The token is for another audience')
  })

  test('a signature that one replica has taken is refused by the other', async () => {
    const signature = await signWith(key, 'GET /v1/status')
    expect(await whoIs(signature, 0)).toBe('ada@example.com')
    const once = await signWith(key, 'GET /v1/pools')
    expect((await call(once)).status).toBe(200)
    await expectRefusal(await call(once, { on: 1 }), 'signature_replayed', 'The SSH signature was used before')
  })

  test('of signatures that reach both replicas at once, each is taken exactly once', async () => {
    const signatures = await Promise.all(Array.from({ length: 8 }, () => signWith(key, 'GET /v1/pools')))
    const pairs = await Promise.all(signatures.map((one) => Promise.all([0, 1].map((on) => call(one, { on })))))
    for (const pair of pairs) expect(pair.map(({ status }) => status).sort()).toEqual([200, 401])
  })

  test('the signature covers the body', async () => {
    const [request, body] = ['POST /v1/leases', '{"pool":"nowhere"}']
    const signature = await signWith(key, request, { body })
    const altered = await call(signature, { request, body: '{"pool":"another"}' })
    await expectRefusal(altered, 'signature_wrong', 'The SSH signature does not match the request')
    expect((await call(signature, { request, body })).body).toMatchObject({ reason: 'pool_not_found' })
  })

  // This comes last, because it uses up the audit lines of this address.
  test('a flood of unknown key IDs costs the issuer a bounded number of requests', async () => {
    const started = performance.now()
    const issuer = await newIssuer()
    const tokens = await Promise.all(
      Array.from({ length: 300 }, (_, index) => issuer.sign({}, { kid: `key-${index}` })),
    )
    issuer.requests.length = 0
    for (let from = 0; from < tokens.length; from += 10) {
      const answers = await Promise.all(tokens.slice(from, from + 10).map((token) => call(`Bearer ${token}`)))
      expect(answers.map(({ status }) => status)).toEqual(Array(10).fill(401))
    }
    const fetches = 3 + (performance.now() - started) / 10_000
    expect(issuer.requests.length).toBeLessThanOrEqual(2 * fetches)
    expect(await whoIs(`Bearer ${await issuer.jobToken()}`)).toBe('my-org/shop')
  })
})
