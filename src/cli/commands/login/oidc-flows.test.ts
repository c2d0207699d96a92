/** What issuers demand beyond the standard. test/e2e/access/login has a real provider. */
import { createHash } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type CliBench, json, startCliBench } from '../../../../test/support/harness/cli-bench.ts'

let bench: CliBench
beforeEach(async () => {
  bench = await startCliBench({
    'GET /v1/pools': json(200, []),
    'GET /v1/status': json(200, { auth: { sessions: [{ identity: 'ada' }] } }),
  })
  const issuer = bench.server.url
  const endpoints = { device_authorization_endpoint: `${issuer}/device`, token_endpoint: `${issuer}/token` }
  const code = { device_code: 'd', user_code: 'u', verification_uri: issuer, expires_in: 60, interval: 0.01 }
  const iat = Math.floor(Date.now() / 1000)
  const parts = [{ alg: 'RS256' }, { iss: issuer, aud: 'kobe-cli', sub: 'ada', iat, exp: iat + 60 }, 'signature']
  const idToken = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  Object.assign(bench.answers, {
    'GET /.well-known/kunobi-auth': json(200, { issuer, clientId: 'kobe-cli', scopes: ['openid'] }),
    'GET /.well-known/openid-configuration': json(200, { issuer, ...endpoints }),
    'POST /device': json(200, code),
    'POST /token': json(200, { access_token: 'a', token_type: 'Bearer', id_token: idToken }),
  })
})
afterEach(() => bench[Symbol.asyncDispose]())

test('a device login sends a PKCE challenge and then its verifier, as Keycloak requires', async () => {
  expect(await bench.kobe('login', '--device')).toMatchObject({ code: 0, stdout: expect.stringContaining('as ada') })
  const formOf = (line: string) => Object.fromEntries(new URLSearchParams(bench.sent(line)[0]?.body))
  const { code_verifier: verifier = '' } = formOf('POST /token')
  expect(verifier).toMatch(/^[\w.~-]{43,128}$/)
  expect(formOf('POST /device')).toMatchObject({
    code_challenge_method: 'S256',
    code_challenge: createHash('sha256').update(verifier).digest('base64url'),
  })
})

test('an issuer that requires a client secret, as Google does, leads to a broker and not to another login', async () => {
  bench.answers['POST /token'] = json(400, { error: 'invalid_request', error_description: 'client_secret is missing.' })
  const stderr = expect.stringMatching(/client_secret is missing.*fix: .*broker such as Dex/s)
  expect(await bench.kobe('login', '--device')).toMatchObject({ code: 3, stderr })
})
